import type { LiveNode } from "../../../../../model/api/live.ts";
import type { Node } from "../../../../../model/api/responses.ts";
import type { NodeSpec } from "../../../../../model/node/node.ts";
import { callApi } from "../../data/api.ts";
import { live } from "../../data/live.ts";
import { quoteShellArgument } from "../format.ts";

/**
 * Returns the node's name for a CLI command. Returns the ID instead if the hostname is not unique or the node is down.
 * A host that is down may rejoin as a new node with the same hostname.
 */
export function formatNodeArgument({ id, name, state }: LiveNode): string {
  const isAmbiguous = [...live.snapshot().tables.node.values()].some((node) => node.name === name && node.id !== id);
  return state === "down" || isAmbiguous ? id : quoteShellArgument(name);
}

export async function updateNode(
  id: string,
  change: (spec: NodeSpec) => Partial<NodeSpec>,
  signal: AbortSignal,
): Promise<void> {
  const { Version, Spec } = await callApi<Node>(`/nodes/${id}`, { signal });
  const body = { ...Spec, ...change(Spec) };
  await callApi(`/nodes/${id}/update?version=${Version.Index}`, { method: "POST", body, signal });
}
