import type { Labels } from "../cluster/meta.ts";
import { parseDeclared, type ValueOf } from "../labels/table/read.ts";
import { type RouteKey, routeSettings } from "../labels/table/route.ts";
import type { RouteTls } from "../labels/table/route-values.ts";
import { invalid } from "../shared/error.ts";
import type { RouteOptions } from "./route-options.ts";

/**
 * The labels of a service's first route have the form "skein.http.KEY". Each additional route has a name, and uses
 * "skein.http.NAME.KEY". A route inherits only its access restrictions (`inherited-access.ts`).
 */
export const httpLabelPrefix = "skein.http.";

export const routeKeys = Object.keys(routeSettings) as readonly RouteKey[]; // The cast restores the type of the keys.

/** The keys that restrict who can reach a route. */
export const accessKeys = ["allow", "auth", "forward-auth"] as const;
export type AccessKey = (typeof accessKeys)[number];

/** Whether the value of an access key restricts the route. `inherit` means the same as an absent label. */
export function isRestriction(value: string | undefined): value is string {
  return value !== undefined && value !== "off" && value !== "inherit";
}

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

/**
 * Returns the service's routes, sorted by name. Throws INVALID with a message that names the invalid label and explains
 * the fix.
 */
export function parseRoutes(labels: Labels): readonly HttpRoute[] {
  const names = new Set(Object.keys(labels).filter(isHttpLabel).map(parseRouteName));
  if (names.size > maxRoutes) throw invalid(`a service can have at most ${maxRoutes} routes (skein.http.* labels)`);
  // Routes often have the same hosts, which are then parsed, stored and indexed only once.
  const hostLists = new Map<string, readonly string[]>();
  return [...names].sort().map((name) => parseRoute(name, labels, hostLists));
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

type SettingReader = <Key extends RouteKey>(key: Key) => ValueOf<(typeof routeSettings)[Key]>;

function parseRoute(name: string, labels: Labels, hostLists: Map<string, readonly string[]>): HttpRoute {
  const getSubject = (key: RouteKey): string => `label ${getRouteLabel(name, key)}`;
  const read: SettingReader = (key) => {
    const text = labels[getRouteLabel(name, key)];
    const isAbsent = accessKeys.some((each) => each === key) && !isRestriction(text);
    return parseDeclared(routeSettings[key], isAbsent ? undefined : text, getSubject(key));
  };
  for (const key of ["host", "redirect-from", "allow"] as const) {
    const items = labels[getRouteLabel(name, key)]?.split(",", maxListLength + 1) ?? [];
    if (items.length > maxListLength)
      throw invalid(
        `${getSubject(key)}: the list has more than ${maxListLength} items; shorten it${key === "allow" ? "" : ", or add another route"}`,
      );
  }
  const hostText = labels[getRouteLabel(name, "host")] ?? "";
  const hosts = hostLists.get(hostText) ?? read("host");
  if (hosts === undefined) throw invalid(`${getSubject("host")} is missing: set it to the route's host name`);
  hostLists.set(hostText, hosts);
  const port = read("port");
  if (port === undefined)
    throw invalid(`${getSubject("port")} is missing: set it to the port that the container listens on`);
  const redirectFrom = read("redirect-from") ?? [];
  if (
    redirectFrom.length > 0 &&
    (hosts[0]?.startsWith("*") === true || redirectFrom.some((host) => hosts.includes(host)))
  ) {
    throw invalid(
      `${getSubject("redirect-from")}: these hosts redirect to the first host of the route, so that host must not be a wildcard, and none of the route's hosts may be listed here`,
    );
  }
  const [allow, authSecretName, maintenance] = [read("allow"), read("auth"), read("maintenance")];
  const options = readOptions(read, getSubject("forward-auth-headers"));
  return {
    name,
    hosts,
    port,
    path: read("path"),
    stripPath: read("strip-path"),
    isHttp2: read("protocol") !== "http",
    tls: read("tls"),
    redirectFrom,
    isSticky: read("sticky"),
    ...(allow !== undefined && { allow }),
    ...(authSecretName !== undefined && { authSecretName }),
    ...(maintenance !== false && { maintenance: maintenance === true ? {} : { configName: maintenance } }),
    ...(options !== undefined && { options }),
  };
}

/** Returns undefined if the route has no options. */
function readOptions(read: SettingReader, headersSubject: string): RouteOptions | undefined {
  const [headers, authService] = [read("forward-auth-headers"), read("forward-auth")];
  if (headers !== undefined && authService === undefined)
    throw invalid(`${headersSubject}: the route has no forward-auth: set that key too`);
  const options = Object.entries({
    responseHeaders: read("response-headers"),
    requestHeaders: read("request-headers"),
    corsOrigins: read("cors"),
    compress: read("compress") || undefined,
    rateLimit: read("rate-limit"),
    maxBodyBytes: read("max-body"),
    timeoutMs: read("timeout"),
    forwardAuth: authService && { ...authService, headers: headers ?? [] },
    errorPageConfigName: read("error-page"),
  } satisfies { [Key in keyof RouteOptions]-?: unknown }).filter(([, value]) => value !== undefined);
  return options.length === 0 ? undefined : Object.fromEntries(options);
}
