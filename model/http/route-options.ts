/** The options that change a route's requests and responses. */
export interface RouteOptions {
  readonly responseHeaders?: readonly Header[];
  readonly requestHeaders?: readonly Header[];
  /** Origins such as "https://app.example.com", or the single item "*". */
  readonly corsOrigins?: readonly string[];
  readonly compress?: true;
  readonly rateLimit?: RateLimit;
  readonly maxBodyBytes?: number;
  /** How long a task may send nothing before its request fails. */
  readonly timeoutMs?: number;
  readonly forwardAuth?: ForwardAuth;
  /** The name of a config with the page for the proxy's own responses with status 502, 503 and 504. */
  readonly errorPageConfigName?: string;
}

/** Names a service instead of a URL, because the proxy could otherwise be pointed at any address of its host. */
export interface ForwardAuth {
  readonly serviceName: string;
  /** May include a query string. */
  readonly path: string;
  /** The headers that are copied from the service's response to the request. */
  readonly headers: readonly string[];
}

/** An empty value deletes the header. */
export interface Header {
  readonly name: string;
  readonly value: string;
}

/** Applies to each client address on each node. */
interface RateLimit {
  readonly requests: number;
  readonly periodMs: number;
}

export const maxHeaders = 32;
/** The proxy reserves room for these headers in every buffer. */
const maxHeaderBytes = 4_096;
export const maxOrigins = 100;
const dayMs = 86_400_000;
const headerNamePattern = /^[a-z0-9][\w-]{0,63}$/i;
const originPattern = /^[a-z][a-z0-9+.-]{0,31}:\/\/([a-z0-9_.-]{1,253}|\[[0-9a-f:]{2,39}\])(:[1-9]\d{0,4})?$/;
const authPathPattern = /^(?=.{1,512}$)(\/(?!\.\.?([/?]|$))[\w.~@+=-]+)*\/?(\?[\w.~@+=&,:%/-]+)?$/;
/** These headers describe the connection or the encoding of the body, so a fixed value would corrupt messages. */
const framingHeaders =
  /^(connection|content-(encoding|length)|expect|http2-settings|keep-alive|proxy-connection|te|trailer|transfer-encoding|upgrade)$/;
const forwardingHeaders = /^(host|x-forwarded-(for|host|prefix|proto)|x-real-ip)$/;

export type Direction = "request" | "response";

/**
 * Returns the route of the authentication service that serves the path: the first of those with the longest prefix.
 * Returns undefined if there is no such route, or if that route requires forward authentication itself.
 */
export function findAuthRoute<Route extends { readonly path: string; readonly options?: RouteOptions }>(
  routes: readonly Route[],
  { path }: ForwardAuth,
): Route | undefined {
  const requested = `${path.replace(/\?.*/, "").toLowerCase()}/`;
  const [route] = routes
    .filter((candidate) => candidate.path === "/" || requested.startsWith(`${candidate.path.toLowerCase()}/`))
    .sort((left, right) => right.path.length - left.path.length);
  return route?.options?.forwardAuth === undefined ? route : undefined;
}

export function describeMissingAuthRoute({ serviceName, path }: ForwardAuth): string {
  return `service ${serviceName} does not exist, or has no route without forward-auth for the path ${path}: deploy that service with such a route`;
}

/** Whether labels could have declared these options. Only such options may reach a proxy's configuration. */
export function areOptionsValid(options: RouteOptions): boolean {
  const { responseHeaders = [], requestHeaders = [], corsOrigins, rateLimit, maxBodyBytes, timeoutMs } = options;
  return (
    findHeadersProblem(responseHeaders, "response") === undefined &&
    findHeadersProblem(requestHeaders, "request") === undefined &&
    (corsOrigins === undefined || areOrigins(corsOrigins)) &&
    (rateLimit === undefined || isRateLimit(rateLimit)) &&
    (maxBodyBytes === undefined || isBodySize(maxBodyBytes)) &&
    (timeoutMs === undefined || isDuration(timeoutMs)) &&
    (options.forwardAuth === undefined || isForwardAuth(options.forwardAuth))
  );
}

export function isForwardAuth({ path, headers }: ForwardAuth): boolean {
  return path.startsWith("/") && authPathPattern.test(path) && findIdentityHeadersProblem(headers) === undefined;
}

export function findIdentityHeadersProblem(names: readonly string[]): string | undefined {
  const headers = names.map((name) => ({ name, value: "" }));
  return findHeadersProblem(headers, "request");
}

export function findHeadersProblem(headers: readonly Header[], direction: Direction): string | undefined {
  const bytes = headers.reduce((sum, { name, value }) => sum + name.length + value.length, 0);
  if (headers.length > maxHeaders || bytes > maxHeaderBytes)
    return `use at most ${maxHeaders} headers, with at most ${maxHeaderBytes} characters in total`;
  const seen = new Set<string>();
  for (const { name, value } of headers) {
    if (!headerNamePattern.test(name))
      return `${JSON.stringify(name)} is not a header name: use up to 64 letters, digits, - and _`;
    const canonicalName = name.toLowerCase().replaceAll("_", "-");
    if (framingHeaders.test(canonicalName) || (direction === "request" && forwardingHeaders.test(canonicalName)))
      return `the proxy manages the header ${name}: remove it`;
    if (seen.has(canonicalName)) return `the header ${name} is listed twice: list it once`;
    seen.add(canonicalName);
    if (!/^[ -~]*$/.test(value)) return `the value of ${name} must contain only printable ASCII characters`;
  }
  return undefined;
}

export function areOrigins(origins: readonly string[]): boolean {
  if (origins.length === 1 && origins[0] === "*") return true;
  return origins.length > 0 && origins.length <= maxOrigins && origins.every((origin) => originPattern.test(origin));
}

export function isRateLimit({ requests, periodMs }: RateLimit): boolean {
  return Number.isInteger(requests) && requests > 0 && requests < 1e9 && isDuration(periodMs);
}

export function isBodySize(bytes: number): boolean {
  return Number.isSafeInteger(bytes) && bytes > 0;
}

function isDuration(ms: number): boolean {
  return Number.isInteger(ms) && ms >= 1_000 && ms <= dayMs;
}
