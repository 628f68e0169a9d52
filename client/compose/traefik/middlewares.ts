import { getLocalName, isTrue, type Settings, splitList } from "./labels.ts";
import { removeTrailingSlash } from "./rule.ts";

/** Route keys, such as "rate-limit", with their label values. */
export type RouteKeys = Readonly<Record<string, string>>;

/** The route keys that replace one middleware, and the reasons why they replace it only in part. */
export interface Conversion {
  readonly name: string;
  readonly keys: RouteKeys;
  readonly gaps: readonly string[];
}

export interface AuthTarget {
  /** The value of `forward-auth`. */
  readonly value: string;
  /** The middlewares of the service's router, if Traefik sends its checks directly to the service. */
  readonly bypassedMiddlewares: readonly string[];
}

export interface MiddlewareContext {
  /** The middlewares of all services, because a router can use any of them. */
  readonly middlewares: ReadonlyMap<string, Settings>;
  /** The route's path prefix. */
  readonly path: string;
  /** Returns undefined if no route of the file serves the URL. */
  readonly findAuthTarget: (address: string) => AuthTarget | undefined;
}

/** Reads the settings of a middleware, and tracks them so that no setting is dropped without a note. */
class SettingsReader {
  readonly unread: Map<string, string>;
  /** The ways in which the converted settings behave differently. */
  readonly differences: string[] = [];

  constructor(settings: Settings) {
    // A setting such as "compress=true" only selects the type.
    this.unread = new Map([...settings].flatMap(([path, value]) => (path.includes(".") ? [[path, value]] : [])));
  }

  take(path: string): string | undefined {
    const value = this.unread.get(path);
    this.unread.delete(path);
    return value;
  }

  takeAll(prefix: string): readonly Header[] {
    const paths = [...this.unread.keys()].filter((path) => path.startsWith(prefix));
    return paths.map((path) => [path.slice(prefix.length), this.take(path)]);
  }
}

type Header = readonly [name: string, value: string | undefined];
/** Returns a string if the middleware cannot be converted at all. */
type Converter = (settings: SettingsReader, context: MiddlewareContext) => RouteKeys | string;

const maxChainDepth = 4;
const unknownService = "AUTH_SERVICE";
const harmlessForChecks = ["buffering", "compress", "headers", "redirectscheme", "retry"];
const credentialHeaderPattern = /authorization|cookie|key|password|secret|token/i;

const converters: ReadonlyMap<string, Converter> = new Map<string, Converter>([
  ["basicauth", convertBasicAuth],
  ["digestauth", convertBasicAuth],
  ["buffering", convertBuffering],
  ["compress", () => ({ compress: "true" })],
  ["errors", () => "set error-page: config:NAME, which covers the statuses 502, 503 and 504"],
  ["forwardauth", convertForwardAuth],
  ["headers", convertHeaders],
  ["ipallowlist", (settings) => ({ allow: splitList(settings.take("ipallowlist.sourcerange")).join() })],
  ["ipwhitelist", (settings) => ({ allow: splitList(settings.take("ipwhitelist.sourcerange")).join() })],
  ["ratelimit", convertRateLimit],
  ["redirectregex", () => "to redirect other hosts to this route, set redirect-from"],
  ["redirectscheme", convertRedirectScheme],
  ["retry", (settings) => dropAll(settings, "retry.")],
  ["stripprefix", convertStripPrefix],
]);

/** Returns the names of the middlewares in a comma-separated list, with each chain replaced by its members. */
export function expandChains(list: string | undefined, all: ReadonlyMap<string, Settings>): readonly string[] {
  let names = splitList(list).map(getLocalName);
  for (let depth = 0; depth < maxChainDepth; depth += 1) {
    const members = names.flatMap((name) => splitList(all.get(name)?.get("chain.middlewares") ?? name));
    names = [...new Set(members.map(getLocalName))];
  }
  return names;
}

export function getMiddlewareType(settings: Settings | undefined): string | undefined {
  return [...(settings?.keys() ?? [])][0]?.split(".")[0];
}

export function convertMiddleware(name: string, context: MiddlewareContext): Conversion {
  const settings = context.middlewares.get(name);
  if (settings === undefined) return { name, keys: {}, gaps: ["it is not defined in this file"] };
  const type = getMiddlewareType(settings) ?? "";
  const reader = new SettingsReader(settings);
  const keys = converters.get(type)?.(reader, context) ?? `routes have no equivalent of ${type}`;
  if (typeof keys === "string") return { name, keys: {}, gaps: [keys] };
  const unconverted = [...reader.unread.keys()].map((path) => `${path} is not converted`);
  return { name, keys, gaps: [...reader.differences, ...unconverted] };
}

/** Accepts settings that only tune something which routes do on their own. */
function dropAll(settings: SettingsReader, prefix: string): RouteKeys {
  settings.takeAll(prefix);
  return {};
}

/** The hint must not print password hashes. A deploy rejects the route until the user has defined the secret. */
function convertBasicAuth(settings: SettingsReader): RouteKeys {
  for (const type of ["basicauth", "digestauth"])
    for (const key of ["users", "usersfile", "realm"]) settings.take(`${type}.${key}`);
  settings.differences.push('define the secret http_users, with a line from "htpasswd -nB USER" for each user');
  return { auth: "secret:http_users" };
}

function convertRedirectScheme(settings: SettingsReader): RouteKeys | string {
  if (settings.take("redirectscheme.scheme") !== "https") return "routes redirect only to HTTPS";
  return dropAll(settings, "redirectscheme.");
}

function convertBuffering(settings: SettingsReader): RouteKeys {
  const bytes = settings.take("buffering.maxrequestbodybytes") ?? "0";
  return { ...dropAll(settings, "buffering.mem"), ...(bytes !== "0" && { "max-body": bytes }) };
}

/** Traefik's token bucket becomes a window with the same average rate, which is long enough to hold the burst. */
function convertRateLimit(settings: SettingsReader): RouteKeys | string {
  const average = Number(settings.take("ratelimit.average") ?? 0);
  const burst = Number(settings.take("ratelimit.burst") ?? 1);
  const [, count, unit = "s"] = /^(\d+)([smh])?$/.exec(settings.take("ratelimit.period") ?? "1s") ?? [];
  if (average === 0) return {};
  if (count === undefined) return "set rate-limit to a number of requests per period, such as 100/10s";
  const periods = Math.max(1, Math.ceil(burst / average));
  return { "rate-limit": `${average * periods}/${Number(count) * periods}${unit}` };
}

function convertStripPrefix(settings: SettingsReader, { path }: MiddlewareContext): RouteKeys | string {
  settings.take("stripprefix.forceslash");
  const prefixes = splitList(settings.take("stripprefix.prefixes")).map(removeTrailingSlash);
  // Traefik removes the first prefix that matches.
  const prefix = prefixes.find((candidate) => path.startsWith(candidate) || candidate.startsWith(path));
  if (prefix === undefined) return {};
  return prefix === path ? { "strip-path": "true" } : "strip-path can only remove the route's whole path";
}

function convertForwardAuth(
  settings: SettingsReader,
  { findAuthTarget, middlewares }: MiddlewareContext,
): RouteKeys | string {
  const address = settings.take("forwardauth.address") ?? "";
  const target = findAuthTarget(address);
  if (target === undefined)
    settings.differences.push(`give the authentication service a route, and replace ${unknownService} with its name`);
  // A deploy rejects the placeholder, so the route cannot become public by accident.
  const value = target?.value ?? `${unknownService}${URL.parse(address)?.pathname || "/"}`;
  for (const name of target?.bypassedMiddlewares ?? []) {
    if (harmlessForChecks.includes(getMiddlewareType(middlewares.get(name)) ?? "")) continue;
    settings.differences.push(
      `the middleware ${name} of the authentication service will also apply to the check of every request, so give that service a separate route for the path of the checks`,
    );
  }
  // The proxy always sets the X-Forwarded headers itself.
  settings.take("forwardauth.trustforwardheader");
  // This limit protects Traefik's memory, and does not decide who gets access.
  settings.take("forwardauth.maxresponsebodysize");
  // The proxy passes on all cookies of the authentication service.
  settings.take("forwardauth.addauthcookiestoresponse");
  const headers = splitList(settings.take("forwardauth.authresponseheaders")).join();
  return { "forward-auth": value, ...(headers !== "" && { "forward-auth-headers": headers }) };
}

function convertHeaders(settings: SettingsReader): RouteKeys | string {
  const take = (key: string): string | undefined => settings.take(`headers.${key}`) || undefined;
  const ifTrue = (key: string, value: string): string | undefined => (isTrue(take(key)) ? value : undefined);
  const requestHeaders = settings.takeAll("headers.customrequestheaders.");
  // The hint often ends up in the log of a CI job.
  const [credential] = requestHeaders.find(([name, value]) => value && credentialHeaderPattern.test(name)) ?? [];
  if (credential !== undefined) return `${credential} may be a credential, which all viewers of the route could read`;
  const seconds = take("stsseconds") ?? "0";
  const hsts = [
    `max-age=${seconds}`,
    ifTrue("stsincludesubdomains", "includeSubDomains"),
    ifTrue("stspreload", "preload"),
  ];
  const [frameOptions, xssFilter] = [ifTrue("framedeny", "DENY"), ifTrue("browserxssfilter", "1; mode=block")];
  // Routes redirect to HTTPS and set Vary anyway.
  for (const key of ["forcestsheader", "sslredirect", "addvaryheader", "accesscontrolmaxage"]) take(key);
  const keys = {
    cors: convertCors(settings),
    "request-headers": formatHeaders(
      requestHeaders.filter(([name, value]) => `${name}: ${value}`.toLowerCase() !== "x-forwarded-proto: https"),
    ),
    "response-headers": formatHeaders([
      ["Strict-Transport-Security", seconds === "0" ? undefined : hsts.filter(Boolean).join("; ")],
      ["X-Frame-Options", take("customframeoptionsvalue") ?? frameOptions],
      ["X-Content-Type-Options", ifTrue("contenttypenosniff", "nosniff")],
      ["X-XSS-Protection", take("custombrowserxssvalue") ?? xssFilter],
      ["Content-Security-Policy", take("contentsecuritypolicy")],
      ["Content-Security-Policy-Report-Only", take("contentsecuritypolicyreportonly")],
      ["Referrer-Policy", take("referrerpolicy")],
      ["Permissions-Policy", take("permissionspolicy")],
      ["Access-Control-Expose-Headers", take("accesscontrolexposeheaders")],
      ...settings.takeAll("headers.customresponseheaders."),
    ]),
  };
  return Object.fromEntries(Object.entries(keys).filter(([, value]) => value !== ""));
}

const writeMethods = ["PUT", "PATCH", "DELETE"];

/** `cors` allows every method and header, and also cookies unless the origin is "*". */
function convertCors(settings: SettingsReader): string {
  const take = (key: string): readonly string[] => splitList(settings.take(`headers.accesscontrolallow${key}`));
  const [origins, methods, headers, [credentials]] = [
    take("originlist").join(),
    take("methods"),
    take("headers"),
    take("credentials"),
  ];
  const additions = [
    ...(origins === "*" || isTrue(credentials) ? [] : ["the visitors' cookies"]),
    ...(methods.includes("*") || writeMethods.every((method) => methods.includes(method)) ? [] : ["every method"]),
    ...(headers.includes("*") ? [] : ["every request header"]),
  ];
  if (origins !== "" && additions.length > 0)
    settings.differences.push(`unlike these labels, cors lets the origins use ${additions.join(", and ")}`);
  return origins;
}

function formatHeaders(headers: readonly Header[]): string {
  return headers
    .flatMap(([name, value]) => (value === undefined ? [] : [`${name}: ${value.replace(/\s*\n\s*/g, " ")}`.trimEnd()]))
    .join("\n");
}
