import { listDeployLabels, listStackNames } from "../../stack/origin.ts";
import { type Deployment, listPrunedKeys } from "../../stack/request.ts";

/** Keeps the URL below the server's limit of 16 KiB for the head of a request. */
const listLengthMax = 4000;

/**
 * Returns the query parameters from which the managers record a service's `ComposeOrigin`. Labels would change the spec
 * of every existing service, and older managers ignore unknown parameters.
 */
export function getOriginQuery(deployment: Deployment, key: string): Readonly<Record<string, string>> {
  const labels = listDeployLabels(deployment.compose, key);
  const names = listStackNames(deployment.compose, listPrunedKeys(deployment));
  return {
    ...(labels.length > 0 && { deployLabels: formatList(labels) }),
    ...(names !== undefined && { stackNames: formatList(names) }),
  };
}

/** If the list is cut, the managers keep an unlisted label, and reserve an unlisted name once its service exists. */
function formatList(entries: readonly string[]): string {
  const list = [...new Set(entries)].sort().join();
  return list.length <= listLengthMax ? list : list.slice(0, Math.max(0, list.lastIndexOf(",", listLengthMax)));
}
