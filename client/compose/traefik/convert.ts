import { httpLabelPrefix, isHttpLabel, parseRoutes, parseStoredRoutes } from "../../../model/http/route.ts";
import { findAuthRoute } from "../../../model/http/route-options.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { Compose, Service } from "../schema/compose-file.ts";
import { routeHeaderKeys, toSkeinLabels } from "../schema/skein-keys.ts";
import { readTraefikLabels, type Settings } from "./labels.ts";
import { type AuthTarget, convertMiddleware, type MiddlewareContext, type RouteKeys } from "./middlewares.ts";
import { type Router, readRouters } from "./routers.ts";

/** The routes that replace the Traefik labels of one service. */
export interface ConvertedService {
  /** The service's name in the file. */
  readonly key: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The parts of Traefik's labels that the routes lack. */
  readonly notes: readonly string[];
}

/** The hosts of a router that share a path. */
interface Candidate {
  readonly key: string;
  readonly router: Router;
  readonly hosts: readonly string[];
  readonly path: string;
}

const defaultPort = "80";

/**
 * Converts the Traefik routers of all services that have no route yet. A route that lacks a part of its router gets
 * `maintenance: true`, because that part may be what keeps the public out.
 */
export function convertTraefikLabels(stack: string, compose: Compose): readonly ConvertedService[] {
  const all = Object.entries(compose.services ?? {})
    .map(([key, service]) => ({ key, hasRoutes: hasRoutes(service), labels: readTraefikLabels(service) }))
    .filter(({ labels }) => !labels.isDisabled);
  const middlewares = new Map<string, Settings>(all.flatMap(({ labels }) => [...labels.middlewares]));
  const services = all
    .filter(({ hasRoutes, labels }) => !hasRoutes && labels.routers.size + labels.streamRouters.length > 0)
    .map(({ key, labels }) => ({ key, labels, routers: readRouters(labels, middlewares) }));
  const { candidates, displaced } = selectCandidates(services);
  const secureHosts = findSecureHosts(candidates);
  const findAuthTarget = (address: string): AuthTarget | undefined =>
    findAuthService(stack, candidates, address) ?? findRoutedAuthService(stack, compose, address);
  const lostRouters = services
    .flatMap(({ routers }) => routers)
    .filter((router) => router.middlewares.length > 0 && (isDropped(router) || displaced.has(router)));
  return services.map(({ key, labels, routers }) => {
    const dropped = routers.filter(isDropped);
    const duplicates = routers.filter((router) => displaced.has(router));
    const notes = [
      ...labels.streamRouters.map((name) => `router ${name}: routes do not support TCP and UDP, so publish a port`),
      ...dropped.map(({ name }) => `router ${name}: its rule is not a list of plain hosts and path prefixes`),
      ...duplicates.map(({ name }) => `router ${name}: another router has the same host and path`),
    ];
    // The remaining routes would get the requests of such a router, without its middlewares.
    const losesMiddlewares = [...dropped, ...duplicates].some((router) => router.middlewares.length > 0);
    const routes = candidates
      .filter((candidate) => candidate.key === key)
      .map((candidate) => {
        const { router, hosts, path } = candidate;
        const tls = hosts.some((host) => secureHosts.has(host)) ? {} : { tls: "off" };
        const { keys, gaps } = convertRoute(candidate, { middlewares, path, findAuthTarget });
        const foreignGaps = lostRouters
          .filter((lost) => !routers.includes(lost) && hosts.some((host) => mayMatch(lost, host)))
          .map(
            ({ name }) =>
              `router ${name} of another service is not converted: this route would get its requests without its middlewares`,
          );
        notes.push(...gaps, ...foreignGaps);
        if (router.isPortGuessed) notes.push(`router ${router.name}: the port is a guess, so check it`);
        const maintenance = gaps.length + foreignGaps.length > 0 || losesMiddlewares ? { maintenance: "true" } : {};
        return { name: router.name, keys: { ...keys, ...tls, ...maintenance } };
      });
    return { key, labels: toLabels(routes), notes: [...new Set(notes)] };
  });
}

function isDropped({ matches }: Router): boolean {
  return matches === undefined || matches.some(isInvalidMatch);
}

/** Only a rule that names other hosts, and nothing less specific, certainly does not match the host. */
function mayMatch({ rule }: Router, host: string): boolean {
  return rule.toLowerCase().includes(host) || !/Host\(/i.test(rule) || /HostRegexp|!|\|\|/i.test(rule);
}

function getLabels(service: Service): Readonly<Record<string, string>> {
  return { ...toSkeinLabels(service["x-skein"]), ...service.deploy?.labels };
}

function hasRoutes(service: Service): boolean {
  return Object.keys(getLabels(service)).some(isHttpLabel);
}

/** Finds an authentication service that already has its routes, as in a file that is converted step by step. */
function findRoutedAuthService(stack: string, { services = {} }: Compose, address: string): AuthTarget | undefined {
  const url = URL.parse(address);
  if (url === null) return undefined;
  const { hostname, port, pathname, search } = url;
  const [key] =
    Object.entries(services).find(([name, service]) => {
      const route = findAuthRoute(parseStoredRoutes(getLabels(service)), {
        serviceName: "",
        path: pathname,
        headers: [],
      });
      const isNamed = [name, `${stack}_${name}`].includes(hostname) && (port || defaultPort) === String(route?.port);
      return isNamed || route?.hosts.includes(hostname) === true;
    }) ?? [];
  return key === undefined ? undefined : { value: `${key}${pathname}${search}`, bypassedMiddlewares: [] };
}

/** Gives each combination of host and path to one router, and lists the other routers that would behave differently. */
function selectCandidates(services: readonly { readonly key: string; readonly routers: readonly Router[] }[]): {
  readonly candidates: readonly Candidate[];
  readonly displaced: ReadonlySet<Router>;
} {
  const routers = services
    .flatMap(({ key, routers }) => routers.map((router) => ({ key, router })))
    .sort((left, right) => Number(left.router.isPlain) - Number(right.router.isPlain));
  const owners = new Map<string, Router>();
  const displaced = new Set<Router>();
  const candidates = routers.flatMap(({ key, router }) => {
    const matches = (router.matches?.some(isInvalidMatch) ? [] : (router.matches ?? [])).filter(({ host, path }) => {
      const owner = owners.get(host + path.toLowerCase());
      if (owner === undefined) owners.set(host + path.toLowerCase(), router);
      // A route with TLS redirects HTTP anyway, so it replaces the usual pair of routers.
      else if (owner !== router && (owner.isPlain || !router.isPlain)) displaced.add(router);
      return owner === undefined;
    });
    const byPath = [...Map.groupBy(matches, ({ path }) => path)];
    return byPath.map(([path, group]) => ({ key, router, path, hosts: group.map(({ host }) => host) }));
  });
  return { candidates, displaced };
}

/** All routes of a host must agree on TLS, so TLS spreads to every route that shares a host with a secure route. */
function findSecureHosts(candidates: readonly Candidate[]): ReadonlySet<string> {
  const secureHosts = new Set(
    candidates.flatMap(({ router, hosts }) => (router.isPlain && !router.redirectsToHttps ? [] : hosts)),
  );
  // The loop also visits the hosts that it adds.
  for (const host of secureHosts)
    for (const { hosts } of candidates) if (hosts.includes(host)) for (const other of hosts) secureHosts.add(other);
  return secureHosts;
}

/** The address names either a service and its port, or the host of a router. */
function findAuthService(stack: string, candidates: readonly Candidate[], address: string): AuthTarget | undefined {
  const url = URL.parse(address);
  if (url === null) return undefined;
  const { hostname, port, pathname, search } = url;
  const reachable = candidates.filter(
    ({ key, hosts, router }) =>
      hosts.includes(hostname) ||
      ([key, `${stack}_${key}`].includes(hostname) && (port || defaultPort) === (router.keys["port"] ?? defaultPort)),
  );
  const target = findAuthRoute(reachable, { serviceName: "", path: pathname, headers: [] });
  if (target === undefined) return undefined;
  const bypassedMiddlewares = target.hosts.includes(hostname) ? [] : target.router.middlewares;
  return { value: `${target.key}${pathname}${search}`, bypassedMiddlewares };
}

function convertRoute(
  { router, hosts, path }: Candidate,
  context: MiddlewareContext,
): { readonly keys: RouteKeys; readonly gaps: readonly string[] } {
  let keys: RouteKeys = { host: hosts.join(), port: defaultPort, ...(path !== "/" && { path }) };
  const gaps = router.gaps.map((gap) => `router ${router.name}: ${gap}`);
  const add = (source: string, added: RouteKeys): void => {
    const merged = { ...keys, ...added };
    for (const key of routeHeaderKeys) if (key in keys && key in added) merged[key] = `${keys[key]}\n${added[key]}`;
    const repeated = Object.keys(added).find((key) => key !== "port" && key in keys && !routeHeaderKeys.includes(key));
    const problem = repeated === undefined ? findProblem(merged) : `a route has only one ${repeated}`;
    if (problem === undefined) keys = merged;
    else gaps.push(`${source}: ${problem}`);
  };
  add(`router ${router.name}`, router.keys);
  for (const name of router.middlewares) {
    const conversion = convertMiddleware(name, context);
    add(`middleware ${name}`, conversion.keys);
    gaps.push(...conversion.gaps.map((gap) => `middleware ${name}: ${gap}`));
  }
  return { keys, gaps };
}

function isInvalidMatch({ host, path }: { readonly host: string; readonly path: string }): boolean {
  return findProblem({ host, path, port: defaultPort }) !== undefined;
}

function findProblem(keys: RouteKeys): string | undefined {
  try {
    parseRoutes(toLabels([{ name: "", keys }]));
    return undefined;
  } catch (error) {
    if (!(error instanceof SkeinError)) throw error;
    return error.message.replace(`label ${httpLabelPrefix}`, "");
  }
}

/** The first route is unnamed. The others are named after their routers. */
function toLabels(routes: readonly { readonly name: string; readonly keys: RouteKeys }[]): Record<string, string> {
  const usedNames = new Set<string>();
  const entries = routes.flatMap(({ name, keys }, index) => {
    const base = name
      .toLowerCase()
      .replace(/^[^a-z0-9]|[^\w-]/g, "x")
      .slice(0, 28);
    let unique = base;
    for (let count = 2; usedNames.has(unique); count += 1) unique = `${base}-${count}`;
    usedNames.add(unique);
    const prefix = `${httpLabelPrefix}${index === 0 ? "" : `${unique}.`}`;
    return Object.entries(keys).map(([key, value]) => [`${prefix}${key}`, value] as const);
  });
  return Object.fromEntries(entries);
}
