import { listClaimConflicts, listHostClaims } from "../../../model/http/claims.ts";
import { getRouteLabel, parseRoutes, parseStoredRoutes } from "../../../model/http/route.ts";
import { findAuthRoute } from "../../../model/http/route-options.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { Compose, Service } from "../schema/compose-file.ts";
import { isRemovableOption, splitRouteKey, toSkeinLabels } from "../schema/skein-keys.ts";
import { addError, type Path, type SourceLocation } from "../source-location.ts";
import { parseRouteReference } from "./route-references.ts";
import { toServiceSpec } from "./service-spec.ts";

type Labels = Readonly<Record<string, string>>;
type SourceLocator = (path: Path) => SourceLocation;

/**
 * Placeholder values for the required route keys. With these values filled in, each remaining key can be validated on
 * its own.
 */
const placeholderValues = { host: "placeholder.invalid", port: "80" } as const;

/** Records an error at the line of each invalid key under `x-skein.http`. `locate` takes a path within the service. */
export function checkRoutes(service: Service, compose: Compose, locate: SourceLocator): void {
  const keys = service["x-skein"] ?? {};
  const labels = { ...toSkeinLabels(keys), ...service.deploy?.labels };
  const names = new Set<string>();
  for (const [key, value] of Object.entries(keys)) {
    const { name, setting } = splitRouteKey(key) ?? {};
    if (name === undefined) continue;
    names.add(name);
    const hostLabel = getRouteLabel(name, "host");
    const minimalLabels = {
      [hostLabel]: placeholderValues.host,
      [getRouteLabel(name, "port")]: placeholderValues.port,
    };
    const host = { [hostLabel]: labels[hostLabel] ?? placeholderValues.host };
    // Validate `redirect-from` together with the route's hosts, because the hosts determine which values are valid.
    const needsHost = setting === "redirect-from" && findRouteError({ ...minimalLabels, ...host }) === undefined;
    const forwardAuth = { [getRouteLabel(name, "forward-auth")]: "placeholder/" };
    const needsAuth = setting === "forward-auth-headers" && Object.keys(forwardAuth).some((label) => label in labels);
    const error =
      findReferenceError(key, value, compose) ??
      findRouteError({
        ...minimalLabels,
        ...(needsHost && host),
        ...(needsAuth && forwardAuth),
        [`skein.${key}`]: value,
      });
    if (error !== undefined) addError(locateKey(key, locate), error + suggestOff(key, value));
  }
  for (const name of names) {
    const location = locateKey(name === "" ? "http" : `http.${name}`, locate);
    if (labels[getRouteLabel(name, "host")] === undefined) addError(location, "requires host: the route's host name");
    if (labels[getRouteLabel(name, "port")] === undefined)
      addError(location, "port is required: set it to the port that the container listens on");
  }
}

/**
 * Records an error for each route that conflicts with an earlier route in the same file. The CLI must check this,
 * because the managers only warn about conflicts within a stack. The managers cannot reject such a conflict, because a
 * deploy updates the stack's services one at a time.
 */
export function checkRouteConflicts(stack: string, compose: Compose, locate: SourceLocator): void {
  const hostClaims = Object.keys(compose.services ?? {}).flatMap((key) => {
    const { Labels } = toServiceSpec(stack, key, compose, { secrets: [], configs: [] });
    return listHostClaims(parseStoredRoutes(Labels)).map((claim) => ({ ...claim, key }));
  });
  for (const { claim, reason } of listClaimConflicts(hostClaims, ({ key }) => `service ${key}`))
    addError(locateLabel(compose, claim, locate), reason);
}

/**
 * Records an error for each `forward-auth` that names a service of the file without a suitable route. The managers cannot
 * check this, because a deploy may update that service later.
 */
export function checkAuthRoutes(stack: string, compose: Compose, locate: SourceLocator): void {
  const services = Object.keys(compose.services ?? {}).map((key) => {
    const { Name, Labels } = toServiceSpec(stack, key, compose, { secrets: [], configs: [] });
    return { key, name: Name, routes: parseStoredRoutes(Labels) };
  });
  for (const { key, routes } of services) {
    for (const { name, options: { forwardAuth } = {} } of routes) {
      if (forwardAuth === undefined) continue;
      const target = services.find((service) => service.name === forwardAuth.serviceName);
      if (target === undefined || findAuthRoute(target.routes, forwardAuth) !== undefined) continue;
      addError(
        locateLabel(compose, { key, label: getRouteLabel(name, "forward-auth") }, locate),
        `service ${target.key} has no route without forward-auth for the path ${forwardAuth.path}: add such a route`,
      );
    }
  }
}

/** Returns the location of a service's route label, which is either under `deploy.labels` or under `x-skein`. */
function locateLabel(
  compose: Compose,
  { key, label }: { readonly key: string; readonly label: string },
  locate: SourceLocator,
): SourceLocation {
  const locateInService: SourceLocator = (path) => locate(["services", key, ...path]);
  return compose.services?.[key]?.deploy?.labels?.[label] === undefined
    ? locateKey(label.slice("skein.".length), locateInService)
    : locateInService(["deploy", "labels", label]);
}

function suggestOff(key: string, value: string): string {
  return value === "" && isRemovableOption(key) ? '. To deploy the route without this option, set it to "off"' : "";
}

function findReferenceError(key: string, value: string, compose: Compose): string | undefined {
  const reference = parseRouteReference(key, value);
  if (reference === undefined) return undefined;
  const { kind, name } = reference;
  if (Object.hasOwn(compose[`${kind}s`] ?? {}, name)) return undefined;
  return `undefined ${kind} ${JSON.stringify(name)}: declare it in the top-level ${kind}s section`;
}

function findRouteError(labels: Labels): string | undefined {
  try {
    parseRoutes(labels);
    return undefined;
  } catch (error) {
    if (!(error instanceof SkeinError)) throw error;
    return error.message;
  }
}

/**
 * Returns the location of a flattened key. The file may write the key as nested mappings, as one dotted key, or as a
 * mix of both.
 */
function locateKey(key: string, locate: SourceLocator): SourceLocation {
  const [first = "", ...rest] = key.split(".");
  const candidatePaths = [[first, ...rest], [key], [first, rest.join(".")], key.split(/\.(?=[^.]*$)/)];
  const locations = candidatePaths.map((path) => locate(["x-skein", ...path]));
  return (
    locations.find(({ source, path }) => source.locate(path).depth === path.length) ??
    locate(["x-skein", first, ...rest])
  );
}
