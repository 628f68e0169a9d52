import type { Compose, Service } from "../schema/compose-file.ts";
import { isExternal } from "../schema/parsers.ts";
import type { Diagnostics } from "../source-location.ts";
import { getNetworkKeys, withAlias } from "./link.ts";

/* Renames a key such as "meet.example" to "meet-example", because the name of a network or service must be one DNS label. */

type NewKeys = ReadonlyMap<string, string>;

export function replaceDotsInNetworkKeys(compose: Compose): Compose {
  const { networks = {}, services = {} } = compose;
  const keys = Object.keys(networks);
  const unnamed = keys.filter((key) => networks[key]?.name === undefined && !isExternal(networks[key] ?? {}));
  const newKeys = chooseKeys(unnamed, keys);
  if (newKeys.size === 0) return compose;
  const entries = Object.entries(services).map(([key, service]): [string, Service] => [
    key,
    service.networks === undefined ? service : { ...service, networks: renameKeys(service.networks, newKeys) },
  ]);
  return { ...compose, networks: renameKeys(networks, newKeys), services: Object.fromEntries(entries) };
}

interface Project {
  readonly compose: Compose;
  readonly disabled: readonly string[];
}

/** A renamed service keeps its original key as a DNS alias. */
export function replaceDotsInServiceKeys(project: Project, { originalServiceKeys }: Diagnostics): Project {
  const { compose, disabled } = project;
  const { services = {} } = compose;
  const keys = [...Object.keys(services), ...disabled].sort();
  const newKeys = chooseKeys(keys, keys);
  if (newKeys.size === 0) return project;
  for (const [key, newKey] of newKeys) originalServiceKeys.set(newKey, key);
  const rename = (key: string): string => newKeys.get(key) ?? key;
  const entries = Object.entries(services).map(([key, service]): [string, Service] => {
    const alias = { target: key, name: key, networks: getNetworkKeys(service) };
    const dependencies = service.depends_on && { depends_on: renameKeys(service.depends_on, newKeys) };
    return [rename(key), { ...(newKeys.has(key) ? withAlias(service, alias) : service), ...dependencies }];
  });
  return {
    compose: { ...compose, services: Object.fromEntries(entries) },
    disabled: disabled.map(rename),
  };
}

/** Leaves out a key whose replacement is taken. The validation then rejects that key. */
function chooseKeys(candidates: readonly string[], existing: readonly string[]): NewKeys {
  const taken = new Set(existing);
  const newKeys = new Map<string, string>();
  for (const key of candidates) {
    const newKey = key.replaceAll(".", "-");
    if (!taken.has(newKey)) newKeys.set(key, newKey);
    taken.add(newKey);
  }
  return newKeys;
}

function renameKeys<Value>(objects: Readonly<Record<string, Value>>, newKeys: NewKeys): Record<string, Value> {
  return Object.fromEntries(Object.entries(objects).map(([key, value]) => [newKeys.get(key) ?? key, value]));
}
