import type { View } from "../../../../model/cluster/view.ts";
import { listIngressNodes } from "../../../../model/http/ingress-node.ts";
import { getPublicAddresses, publicAddressLabel } from "../../../../model/http/public-address.ts";
import { formatHostnames } from "../../../../model/node/description.ts";
import type { Node } from "../../../../model/node/node.ts";

/** Maps each public address to its ingress nodes. Nodes share an address behind NAT, and after a server is rebuilt. */
export type Targets = ReadonlyMap<string, readonly Node[]>;

export const labelCommand = `skein node update --label-add ${publicAddressLabel}=ADDRESS NODE`;

export function listTargets(view: View): Targets {
  const targets = new Map<string, readonly Node[]>();
  for (const node of listIngressNodes(view))
    for (const address of getPublicAddresses(node)) targets.set(address, [...(targets.get(address) ?? []), node]);
  return new Map([...targets].sort(([left], [right]) => (left < right ? -1 : 1)));
}

/** Returns the names to update now. A restored cluster updates no name, because the original may still be running. */
export function listActiveNames(view: View): readonly string[] {
  return view.cluster()?.schedulesSuspendedAt === undefined ? (view.ingress()?.settings.dnsNames ?? []) : [];
}

export function describeMissingAddresses(view: View): string | undefined {
  const nodes = listIngressNodes(view).filter((node) => getPublicAddresses(node).length === 0);
  return nodes.length === 0 ? undefined : `no public address is known for ${formatHostnames(nodes)}`;
}
