import { compareStrings } from "../../text/strings.ts";
import { resolve } from "../path.ts";
import type { Compose, Service } from "../schema/compose-file.ts";
import type { FileObject } from "../schema/secret-config.ts";
import { getCanonicalPath } from "../schema/shorthand-keys.ts";
import { listKeysWithin } from "../schema/skein-keys.ts";
import type { Path } from "../source-location.ts";
import { isMapping, withoutValueAt } from "../tree.ts";

/**
 * Merges two files. Scalars in `right` override those in `left`. Mappings are merged by key, and lists are merged by
 * matching up their items.
 */
export function mergeCompose(left: Compose, right: Compose): Compose {
  return {
    ...left,
    ...right,
    services: mergeServices(left.services ?? {}, right.services ?? {}),
    networks: deepMerge(left.networks ?? {}, right.networks ?? {}),
    volumes: deepMerge(left.volumes ?? {}, right.volumes ?? {}),
    secrets: mergeFileObjects(left.secrets ?? {}, right.secrets ?? {}),
    configs: mergeFileObjects(left.configs ?? {}, right.configs ?? {}),
  };
}

type FileObjects = Readonly<Record<string, FileObject>>;

/** If `right` names another variable that is not set, the object must not keep the value of the earlier variable. */
function mergeFileObjects(left: FileObjects, right: FileObjects): FileObjects {
  const kept = Object.entries(left).map(([name, object]) => {
    const { value: _, ...withoutValue } = object;
    const { environment = object.environment } = right[name] ?? {};
    return [name, environment === object.environment ? object : withoutValue] as const;
  });
  return deepMerge(Object.fromEntries(kept), right);
}

type Services = Readonly<Record<string, Service>>;

function mergeServices(left: Services, right: Services): Services {
  const mergedServices = Object.entries(right).map(([name, service]) => {
    const base = left[name];
    return [name, base === undefined ? service : mergeService(base, service)] as const;
  });
  return { ...left, ...Object.fromEntries(mergedServices) };
}

/** As in docker stack deploy, a variable in a later file's env_file overrides the same variable in an earlier file. */
export function dropOverriddenVariables(earlier: Compose, later: Compose): Compose {
  const services = Object.entries(earlier.services ?? {}).map(([name, { environment = {}, ...service }]) => {
    const overrides = later.services?.[name]?.env_file ?? {};
    const kept = Object.entries(environment).filter(([key]) => !Object.hasOwn(overrides, key));
    return [name, { ...service, ...(kept.length > 0 && { environment: Object.fromEntries(kept) }) }] as const;
  });
  return { ...earlier, services: Object.fromEntries(services) };
}

/** Merges `right` over `left`. */
export function mergeService(left: Service, right: Service): Service {
  return omitUndefined({
    ...deepMerge(left, right),
    command: right.command ?? left.command,
    entrypoint: right.entrypoint ?? left.entrypoint,
    ports: mergeByKey(left.ports, right.ports, (port) =>
      port.published === undefined ? `${port.target}/${port.protocol}` : `${port.published}/${port.protocol ?? "tcp"}`,
    )?.toSorted((item, other) => (item.published ?? 0) - (other.published ?? 0)),
    volumes: mergeByKey(left.volumes, right.volumes, (volume) => volume.target ?? "")?.toSorted((item, other) =>
      compareStrings(item.target ?? "", other.target ?? ""),
    ),
    tmpfs: mergeByKey(left.tmpfs, right.tmpfs, (volume) => volume.target ?? ""),
    devices: mergeByKey(
      left.devices,
      right.devices,
      (device) => device.split(":").findLast((part) => part.startsWith("/")) ?? "",
    ),
    secrets: mergeFileReferences(left.secrets, right.secrets, "/run/secrets"),
    configs: mergeFileReferences(left.configs, right.configs, "/"),
    ulimits: left.ulimits === undefined ? right.ulimits : { ...left.ulimits, ...right.ulimits },
    logging: mergeLogging(left.logging, right.logging),
    healthcheck: left.healthcheck === undefined ? right.healthcheck : { ...left.healthcheck, ...right.healthcheck },
  });
}

/** A later item replaces an item with the same target, as in docker compose, or source, as in docker stack deploy. */
function mergeFileReferences(
  left: Service["secrets"],
  right: Service["secrets"],
  directory: string,
): Service["secrets"] {
  const sources = new Set(right?.map(({ source }) => source));
  const kept = left?.filter(({ source }) => !sources.has(source));
  return mergeByKey(kept, right, ({ source = "", target = source }) => resolve(directory, target))?.toSorted(
    compareBySource,
  );
}

function compareBySource(left: { readonly source?: string }, right: { readonly source?: string }): number {
  return compareStrings(left.source ?? "", right.source ?? "");
}

/** Drops the previous driver's options when the driver changes. */
function mergeLogging(left: Service["logging"], right: Service["logging"]): Service["logging"] {
  if (left === undefined || right === undefined) return right ?? left;
  const isDriverChanged = left.driver !== undefined && right.driver !== undefined && left.driver !== right.driver;
  return isDriverChanged ? right : deepMerge(left, right);
}

function mergeByKey<Item>(
  left: readonly Item[] | undefined,
  right: readonly Item[] | undefined,
  getKey: (item: Item) => string,
): readonly Item[] | undefined {
  if (left === undefined || right === undefined) return right ?? left;
  return [...new Map([...left, ...right].map((item) => [getKey(item), item])).values()];
}

/** Merges mappings recursively, appends lists and replaces everything else. */
function deepMerge<Value extends object>(left: Value, right: Value): Value {
  const entries = Object.entries(right).map(([key, item]: [string, unknown]) => {
    // The cast is safe, because any object can be indexed by a string.
    const before: unknown = Object.hasOwn(left, key) ? (left as Record<string, unknown>)[key] : undefined;
    if (Array.isArray(before) && Array.isArray(item)) return [key, [...(before as unknown[]), ...(item as unknown[])]];
    if (isMapping(before) && isMapping(item)) return [key, deepMerge(before, item)];
    return [key, item ?? before];
  });
  // The cast is safe, because merging preserves the keys and their types.
  return { ...left, ...Object.fromEntries(entries) } as Value;
}

function omitUndefined<Fields extends object>(
  fields: { readonly [Key in keyof Fields]: Fields[Key] | undefined },
): Fields {
  const entries = Object.entries(fields).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as Fields; // The cast is safe, because every key of a service is optional.
}

/**
 * Removes values from `earlier` if a later file marks their paths with !override or !reset. `earlier` is the result of
 * merging the preceding files.
 */
export function omitReplacedPaths(earlier: Compose, replaced: readonly Path[]): Compose {
  return replaced.flatMap((path) => listParsedPaths(earlier, path)).reduce(withoutValueAt<Compose>, earlier);
}

/** The parser moves shorthand keys, and flattens `x-skein`, so a path in the file can differ from the parsed paths. */
function listParsedPaths(compose: Compose, path: Path): readonly Path[] {
  const [section, name = "", key, ...rest] = path;
  if (section !== "services" || key === undefined) return [path];
  if (key !== "x-skein" || rest.length === 0) return [[section, name, ...getCanonicalPath(path.slice(2))]];
  return listKeysWithin(compose.services?.[name]?.[key] ?? {}, rest).map((each) => [section, name, key, each]);
}
