import { invalid } from "../../base/error.ts";
import { isIpAddress, isIpv4Block, isIpv6Block } from "../../base/ip/address.ts";
import type { Labels } from "../cluster/meta.ts";
import { optionKeys, parseBoolean, parseRouteOptions, type RouteOptions } from "./route-options.ts";

/**
 * The labels of a service's first route have the form "skein.http.KEY". Each additional route has a name, and uses
 * "skein.http.NAME.KEY". A route inherits only its access restrictions (`inherited-access.ts`).
 */
export const httpLabelPrefix = "skein.http.";

export const routeKeys = [
  "host",
  "port",
  "path",
  "strip-path",
  "protocol",
  "tls",
  "redirect-from",
  "sticky",
  "allow",
  "auth",
  "maintenance",
  ...optionKeys,
] as const;
type RouteKey = (typeof routeKeys)[number];

/** The keys that restrict who can reach a route. */
export const accessKeys = ["allow", "auth", "forward-auth"] as const;
export type AccessKey = (typeof accessKeys)[number];

/** Whether the value of an access key restricts the route. `inherit` means the same as an absent label. */
export function isRestriction(value: string | undefined): value is string {
  return value !== undefined && value !== "off" && value !== "inherit";
}

export type RouteTls =
  | { readonly kind: "auto" | "internal" | "off" }
  /** The secret contains the certificate chain and the private key in PEM format. */
  | { readonly kind: "secret"; readonly secretName: string };

/** An HTTP route, as declared in a service's labels. */
export interface HttpRoute {
  /** "" for the unnamed route. */
  readonly name: string;
  /** Lowercase ASCII hostnames. The wildcard in "*.example.com" matches exactly one DNS label. */
  readonly hosts: readonly string[];
  /** The container port. */
  readonly port: number;
  /** "/" or a prefix without a trailing slash. */
  readonly path: string;
  readonly stripPath: boolean;
  readonly isHttp2: boolean;
  readonly tls: RouteTls;
  /** Hostnames that redirect to the first entry of `hosts`. They use the same kind of certificate as the route. */
  readonly redirectFrom: readonly string[];
  readonly isSticky: boolean;
  /** CIDR blocks. If absent, every client is allowed. */
  readonly allow?: readonly string[];
  /** The name of a secret with "user:hash" lines. */
  readonly authSecretName?: string;
  /**
   * Present while the route is in maintenance mode. `configName` is the name of a config that contains a custom page.
   */
  readonly maintenance?: { readonly configName?: string };
  readonly options?: RouteOptions;
}

const maxRoutes = 32;
const maxListLength = 100;
const hostPattern = /^(?=.{1,253}$)(\*\.)?(?!-)[a-z0-9-]{1,63}(?<!-)(\.(?!-)[a-z0-9-]{1,63}(?<!-))*$/;
const objectNamePattern = /^[a-zA-Z0-9][\w.-]{0,63}$/;

/**
 * Returns the service's routes, sorted by name. Throws INVALID with a message that names the invalid label and explains
 * the fix.
 */
export function parseRoutes(labels: Labels): readonly HttpRoute[] {
  const names = new Set(Object.keys(labels).filter(isHttpLabel).map(parseRouteName));
  if (names.size > maxRoutes) throw invalid(`a service can have at most ${maxRoutes} routes (skein.http.* labels)`);
  // Routes often have the same hosts, which are then parsed, stored and indexed only once.
  const hostLists = new Map<string, readonly string[] | undefined>();
  const parseSharedHosts = (text: string): readonly string[] | undefined =>
    hostLists.get(text) ?? hostLists.set(text, parseHosts(text)).get(text);
  return [...names].sort().map((name) => parseRoute(name, labels, parseSharedHosts));
}

/**
 * Like `parseRoutes`, but returns an empty list if the labels are invalid. A different Skein version may have stored
 * such labels. The result is cached, so the labels must not be modified later.
 */
export function parseStoredRoutes(labels: Labels): readonly HttpRoute[] {
  let routes = storedRoutes.get(labels);
  try {
    routes ??= parseRoutes(labels);
  } catch {
    routes = [];
  }
  storedRoutes.set(labels, routes);
  return routes;
}

const storedRoutes = new WeakMap<Labels, readonly HttpRoute[]>();

export function isHttpLabel(label: string): boolean {
  return label.startsWith(httpLabelPrefix);
}

export function getRouteLabel(name: string, key: RouteKey): string {
  return `${httpLabelPrefix}${name === "" ? "" : `${name}.`}${key}`;
}

/** Returns an ID for the route that is unique across the cluster. */
export function getRouteId(serviceId: string, { name }: Pick<HttpRoute, "name">): string {
  return `${serviceId}/${name}`;
}

/** Returns all hosts of the route, including the hosts that only redirect. */
export function getAllHosts({ hosts, redirectFrom }: HttpRoute): readonly string[] {
  return [...hosts, ...redirectFrom];
}

function parseRouteName(label: string): string {
  const [, name = "", key = ""] =
    /^(?:([a-z0-9][a-z0-9_-]{0,31})\.)?([^.]*)$/.exec(label.slice(httpLabelPrefix.length)) ?? [];
  if (routeKeys.some((known) => known === key)) return name;
  throw invalid(
    `label ${label} is unknown; use skein.http.KEY or skein.http.NAME.KEY, where KEY is one of ${routeKeys.join(", ")}`,
  );
}

function parseRoute(name: string, labels: Labels, parseHostList: typeof parseHosts): HttpRoute {
  const fail = (key: RouteKey, problem: string): never => {
    throw invalid(`label ${getRouteLabel(name, key)}: ${problem}`);
  };
  const readLabel = <Value>(
    key: RouteKey,
    expected: string,
    parse: (text: string) => Value | undefined,
  ): Value | undefined => {
    const text = labels[getRouteLabel(name, key)];
    if (accessKeys.some((each) => each === key) && !isRestriction(text)) return undefined;
    const value = text === undefined ? undefined : parse(text);
    if (text !== undefined && value === undefined) fail(key, `${JSON.stringify(text)} is not ${expected}`);
    return value;
  };
  const readFlag = (key: RouteKey): boolean => readLabel(key, "true or false", parseBoolean) ?? false;
  for (const key of ["host", "redirect-from", "allow"] as const) {
    const items = labels[getRouteLabel(name, key)]?.split(",", maxListLength + 1) ?? [];
    if (items.length > maxListLength)
      fail(
        key,
        `the list has more than ${maxListLength} items; shorten it${key === "allow" ? "" : ", or add another route"}`,
      );
  }
  const hosts = readLabel("host", "a list of host names such as shop.example.com,*.example.org", parseHostList);
  if (hosts === undefined)
    throw invalid(`label ${getRouteLabel(name, "host")} is missing: set it to the route's host name`);
  const port = readLabel("port", "a port number from 1 to 65535", parsePort);
  if (port === undefined)
    throw invalid(`label ${getRouteLabel(name, "port")} is missing: set it to the port that the container listens on`);
  const redirectFrom = readLabel("redirect-from", "a list of host names such as www.example.com", parseHostList) ?? [];
  if (
    redirectFrom.length > 0 &&
    (hosts[0]?.startsWith("*") === true || redirectFrom.some((host) => hosts.includes(host)))
  ) {
    throw invalid(
      `label ${getRouteLabel(name, "redirect-from")}: these hosts redirect to the first host of the route, so that host must not be a wildcard, and none of the route's hosts may be listed here`,
    );
  }
  const allow = readLabel("allow", "a list of addresses or subnets such as 203.0.113.7,10.0.0.0/8", (text) =>
    parseList(text, (block) => isIpv4Block(block) || isIpv6Block(block)),
  );
  const authSecretName = readLabel("auth", "secret:NAME", (text) => parseReference("secret", text));
  const maintenance =
    readLabel(
      "maintenance",
      "true, false or config:NAME",
      (text) => parseBoolean(text) ?? parseReference("config", text),
    ) ?? false;
  const options = parseRouteOptions({ read: readLabel, fail });
  return {
    name,
    hosts,
    port,
    path: readLabel("path", "a path prefix such as /api, made of letters, digits and . _ ~ @ + = -", parsePath) ?? "/",
    stripPath: readFlag("strip-path"),
    isHttp2: readLabel("protocol", "one of http, http2, grpc", (text) => protocols.get(text)) ?? false,
    tls: readLabel("tls", "one of auto, internal, off, secret:NAME", parseTls) ?? { kind: "auto" },
    redirectFrom,
    isSticky: readFlag("sticky"),
    ...(allow !== undefined && { allow }),
    ...(authSecretName !== undefined && { authSecretName }),
    ...(maintenance !== false && { maintenance: maintenance === true ? {} : { configName: maintenance } }),
    ...(options !== undefined && { options }),
  };
}

const protocols: ReadonlyMap<string, boolean> = new Map([
  ["http", false],
  ["http2", true],
  ["grpc", true],
]);

function parsePort(text: string): number | undefined {
  return /^[1-9]\d{0,4}$/.test(text) && Number(text) < 65_536 ? Number(text) : undefined;
}

function parseHosts(text: string): readonly string[] | undefined {
  const lowercaseText = text.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
  return parseList(lowercaseText, (host) => hostPattern.test(host) && !isIpAddress(host));
}

function parseList(text: string, isValid: (item: string) => boolean): readonly string[] | undefined {
  const items = text.split(",").map((item) => item.trim());
  return items.every(isValid) ? [...new Set(items)] : undefined;
}

function parsePath(text: string): string | undefined {
  const isValid = /^(?=.{1,256}$)(\/[\w.~@+=-]+)*\/?$/.test(text) && !/\/\.\.?(\/|$)/.test(text);
  return isValid ? text.replace(/(?<=.)\/$/, "") : undefined;
}

function parseTls(text: string): RouteTls | undefined {
  if (text === "auto" || text === "internal" || text === "off") return { kind: text };
  const secretName = parseReference("secret", text);
  return secretName === undefined ? undefined : { kind: "secret", secretName };
}

function parseReference(kind: "secret" | "config", text: string): string | undefined {
  const name = text.slice(kind.length + 1);
  return text.startsWith(`${kind}:`) && objectNamePattern.test(name) ? name : undefined;
}
