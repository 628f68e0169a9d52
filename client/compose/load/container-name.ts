import { isContainerName } from "../../../model/labels/stack.ts";
import type { Compose, Service } from "../schema/compose-file.ts";
import { isExternal } from "../schema/parsers.ts";
import { type Diagnostics, findLocation, note, type SourceLocation, warn } from "../source-location.ts";
import { getNetworkKeys } from "./link.ts";

/** Drops each `container_name` that cannot be a DNS alias, and warns about the networks on which it will not resolve. */
export function checkContainerNames(compose: Compose, { files }: Diagnostics): Compose {
  const services = Object.entries(compose.services ?? {});
  const owners = Map.groupBy(
    services.flatMap(([key, service]) => listDnsNames(key, service).map((name) => ({ key, name }))),
    ({ name }) => name.toLowerCase(),
  );
  const entries = services.map(([key, service]): [string, Service] => {
    const { container_name: name, ...rest } = service;
    if (name === undefined || name === key) return [key, service];
    const locate = (): SourceLocation => findLocation(files, ["services", key, "container_name"]);
    const other = owners.get(name.toLowerCase())?.find((owner) => owner.key !== key);
    if (other !== undefined || !isContainerName(name)) {
      note(
        locate(),
        `ignored: ${JSON.stringify(name)} is ${other ? `also a name of service ${other.key}` : "not a valid DNS name"}`,
      );
      return [key, rest];
    }
    for (const network of getNetworkKeys(service)) {
      if (isExternal(compose.networks?.[network] ?? {}) && !service.networks?.[network]?.aliases?.includes(name))
        warn(
          locate(),
          `does not resolve on the external network ${network}: add the name to the service's aliases there`,
        );
    }
    return [key, service];
  });
  return { ...compose, services: Object.fromEntries(entries) };
}

function listDnsNames(
  key: string,
  { container_name: name = key, hostname = key, networks = {} }: Service,
): readonly string[] {
  return [key, name, hostname, ...Object.values(networks).flatMap((network) => network?.aliases ?? [])];
}
