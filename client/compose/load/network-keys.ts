import type { Compose, Service } from "../schema/compose-file.ts";
import { isExternal } from "../schema/parsers.ts";

/** Renames a network such as "meet.example" to "meet-example", because a network's name must be one DNS label. */
export function replaceDotsInNetworkKeys(compose: Compose): Compose {
  const { networks = {}, services = {} } = compose;
  const taken = new Set(Object.keys(networks));
  const newKeys = new Map<string, string>();
  for (const [key, network] of Object.entries(networks)) {
    const newKey = key.replaceAll(".", "-");
    if (taken.has(newKey) || network.name !== undefined || isExternal(network)) continue;
    taken.add(newKey);
    newKeys.set(key, newKey);
  }
  if (newKeys.size === 0) return compose;
  const rename = <Value>(objects: Readonly<Record<string, Value>>): Record<string, Value> =>
    Object.fromEntries(Object.entries(objects).map(([key, value]) => [newKeys.get(key) ?? key, value]));
  const entries = Object.entries(services).map(([key, service]): [string, Service] => [
    key,
    service.networks === undefined ? service : { ...service, networks: rename(service.networks) },
  ]);
  return { ...compose, networks: rename(networks), services: Object.fromEntries(entries) };
}
