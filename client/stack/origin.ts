import type { Compose } from "../compose/schema/compose-file.ts";

/* The facts from which the managers record a service's `ComposeOrigin`. */

export function listDeployLabels({ services = {} }: Compose, key: string): readonly string[] {
  return Object.keys(services[key]?.deploy?.labels ?? {}).filter((label) => label.startsWith("skein."));
}

/** Returns the DNS names to reserve, or undefined if no other stack can be on the file's networks. */
export function listStackNames(compose: Compose, prunedKeys: readonly string[]): readonly string[] | undefined {
  if (!mayShareNetwork(compose)) return undefined;
  const names = Object.entries(compose.services ?? {}).flatMap(([name, service]) => [
    name,
    ...(service.hostname === undefined ? [] : [service.hostname]),
    ...Object.values(service.networks ?? {}).flatMap((network) => network?.aliases ?? []),
  ]);
  return [...new Set([...names, ...prunedKeys])].sort();
}

export function mayShareNetwork({ networks = {} }: Compose): boolean {
  return Object.values(networks).some((network) => network?.external || network?.name !== undefined);
}
