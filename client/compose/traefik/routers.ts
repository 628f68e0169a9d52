import { getLocalName, isTrue, type Settings, splitList, type TraefikLabels } from "./labels.ts";
import { expandChains, getMiddlewareType, type RouteKeys } from "./middlewares.ts";
import { parseRule, type RuleMatch } from "./rule.ts";

/** A Traefik router, in the terms of a route. */
export interface Router {
  readonly name: string;
  readonly rule: string;
  /** Undefined if the rule has no equivalent. */
  readonly matches: readonly RuleMatch[] | undefined;
  readonly middlewares: readonly string[];
  /** Whether the router accepts only plain HTTP. */
  readonly isPlain: boolean;
  readonly redirectsToHttps: boolean;
  /** The keys that describe the connection to the tasks. Lacks the port if the file names no port. */
  readonly keys: RouteKeys;
  /** Without a port in the labels, Traefik also considers the ports that the image exposes. */
  readonly isPortGuessed: boolean;
  /** The settings that have no equivalent. */
  readonly gaps: readonly string[];
}

/** Entry points are defined outside the labels, so only their customary names reveal their ports. */
const plainEntryPoint = /^(web|http|insecure|web-?insecure)$/i;
const secureEntryPoint = /^(web-?secured?|https|secure)$/i;
const knownRouterSettings =
  /^(rule|rulesyntax|entrypoints|middlewares|service|tls|tls\.(certresolver|domains).*|observability\..*)$/;
const knownServiceSettings = /^loadbalancer\.(server\.(port|scheme)|sticky.*|healthcheck\..*|passhostheader)$/;

export function readRouters(labels: TraefikLabels, middlewares: ReadonlyMap<string, Settings>): readonly Router[] {
  return [...labels.routers].map(([name, settings]): Router => {
    const names = expandChains(settings.get("middlewares"), middlewares);
    const entryPoints = splitList(settings.get("entrypoints"));
    const hasTls = isTrue(settings.get("tls")) || [...settings.keys()].some((path) => path.startsWith("tls."));
    const target = readTarget(settings.get("service"), labels.services);
    return {
      name,
      rule: settings.get("rule") ?? "",
      matches: parseRule(settings.get("rule") ?? ""),
      middlewares: names,
      isPlain: !hasTls && entryPoints.length > 0 && entryPoints.every((entry) => plainEntryPoint.test(entry)),
      redirectsToHttps: names.some((each) => getMiddlewareType(middlewares.get(each)) === "redirectscheme"),
      keys: { ...(labels.exposedPort !== undefined && { port: labels.exposedPort }), ...target.keys },
      isPortGuessed: target.keys["port"] === undefined,
      gaps: [
        ...entryPoints
          .filter((entry) => !plainEntryPoint.test(entry) && !secureEntryPoint.test(entry))
          .map((entry) => `the entry point ${entry} may be private, but routes use the ports 80 and 443`),
        ...listUnknown(settings, knownRouterSettings),
        ...target.gaps,
      ],
    };
  });
}

function readTarget(reference: string | undefined, all: ReadonlyMap<string, Settings>): Pick<Router, "keys" | "gaps"> {
  if (reference === undefined && all.size === 0) return { keys: {}, gaps: [] };
  const onlyService = all.size === 1 ? [...all.values()][0] : undefined;
  const settings = reference === undefined ? onlyService : all.get(getLocalName(reference));
  if (settings === undefined) return { keys: {}, gaps: ["these labels do not define the router's service"] };
  const port = settings.get("loadbalancer.server.port");
  const scheme = settings.get("loadbalancer.server.scheme") ?? "http";
  const isSticky = [...settings].some(
    ([path, value]) => path.startsWith("loadbalancer.sticky.cookie.") || (path.includes(".sticky") && isTrue(value)),
  );
  return {
    keys: {
      ...(port !== undefined && { port }),
      ...(scheme === "h2c" && { protocol: "http2" }),
      ...(isSticky && { sticky: "true" }),
    },
    gaps: [
      ...(scheme === "http" || scheme === "h2c" ? [] : ["routes connect to tasks without TLS"]),
      ...listUnknown(settings, knownServiceSettings),
    ],
  };
}

function listUnknown(settings: Settings, known: RegExp): readonly string[] {
  return [...settings.keys()].filter((path) => !known.test(path)).map((path) => `${path} is not converted`);
}
