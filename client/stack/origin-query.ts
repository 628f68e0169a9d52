import type { Compose } from "../compose/schema/compose-file.ts";

/** Keeps the URL below the server's limit of 16 KiB for the head of a request. */
const listLengthMax = 4000;

/**
 * Returns the query parameters from which the managers record a service's `ComposeOrigin`. Labels would change the spec
 * of every existing service, and older managers ignore unknown parameters.
 */
export function getOriginQuery(
  compose: Compose,
  key: string,
  prunedKeys: readonly string[] = [],
): Readonly<Record<string, string>> {
  const { services = {} } = compose;
  const labels = Object.keys(services[key]?.deploy?.labels ?? {}).filter((label) => label.startsWith("skein."));
  const names = Object.entries(services).flatMap(([name, service]) => [
    name,
    ...(service.hostname === undefined ? [] : [service.hostname]),
    ...Object.values(service.networks ?? {}).flatMap((network) => network?.aliases ?? []),
  ]);
  return {
    ...(labels.length > 0 && { deployLabels: formatList(labels) }),
    ...(mayShareNetwork(compose) && { stackNames: formatList([...names, ...prunedKeys]) }),
  };
}

export function mayShareNetwork({ networks = {} }: Compose): boolean {
  return Object.values(networks).some((network) => network?.external || network?.name !== undefined);
}

/** If the list is cut, the managers keep an unlisted label, and reserve an unlisted name once its service exists. */
function formatList(entries: readonly string[]): string {
  const list = [...new Set(entries)].sort().join();
  return list.length <= listLengthMax ? list : list.slice(0, Math.max(0, list.lastIndexOf(",", listLengthMax)));
}
