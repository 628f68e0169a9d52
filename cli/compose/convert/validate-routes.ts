import { SkeinError } from "../../../base/error.ts";
import { getRouteLabel, parseRoutes } from "../../../model/http/route.ts";
import type { Compose, Service } from "../schema/compose-file.ts";
import { splitRouteKey, toSkeinLabels } from "../schema/skein-keys.ts";
import { addError, type Path, type SourceLocation } from "../source-location.ts";
import { parseRouteReference } from "./route-references.ts";

type Labels = Readonly<Record<string, string>>;
/** Returns the location of a path within the service. */
type Locate = (path: Path) => SourceLocation;

/** Valid values for the required keys, so that every other key can be validated on its own. */
const requiredKeys = { host: "placeholder.invalid", port: "80" } as const;

/** Records an error at the line of each invalid key under `x-skein.http`. */
export function checkRoutes(service: Service, compose: Compose, locate: Locate): void {
  const keys = service["x-skein"] ?? {};
  const labels = { ...toSkeinLabels(keys), ...service.deploy?.labels };
  const names = new Set<string>();
  for (const [key, value] of Object.entries(keys)) {
    const { name, setting } = splitRouteKey(key) ?? {};
    if (name === undefined) continue;
    names.add(name);
    const hostLabel = getRouteLabel(name, "host");
    const minimal = { [hostLabel]: requiredKeys.host, [getRouteLabel(name, "port")]: requiredKeys.port };
    const host = { [hostLabel]: labels[hostLabel] ?? requiredKeys.host };
    // Whether a redirect is valid depends on the route's hosts.
    const needsHost = setting === "redirect-from" && findRouteError({ ...minimal, ...host }) === undefined;
    const error =
      findReferenceError(key, value, compose) ??
      findRouteError({ ...minimal, ...(needsHost && host), [`skein.${key}`]: value });
    if (error !== undefined) addError(locateKey(key, locate), error);
  }
  for (const name of names) {
    const location = locateKey(name === "" ? "http" : `http.${name}`, locate);
    if (labels[getRouteLabel(name, "host")] === undefined) addError(location, "requires host: the route's host name");
    if (labels[getRouteLabel(name, "port")] === undefined)
      addError(location, "requires port: the port that the container listens on");
  }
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

/** A flattened key may be written as nested mappings, with dots, or as a mix of both. */
function locateKey(key: string, locate: Locate): SourceLocation {
  const [first = "", ...rest] = key.split(".");
  const spellings = [[first, ...rest], [key], [first, rest.join(".")], key.split(/\.(?=[^.]*$)/)];
  const locations = spellings.map((path) => locate(["x-skein", ...path]));
  return (
    locations.find(({ source, path }) => source.locate(path).depth === path.length) ??
    locate(["x-skein", first, ...rest])
  );
}
