import type { View } from "../../../model/cluster/view.ts";
import { formatAddressRepair, getMissingAddresses } from "../../../model/node/missing-address.ts";
import type { Node } from "../../../model/node/node.ts";

export interface AddressDiagnosis {
  /** The missing addresses, as text. */
  readonly addresses: string;
  readonly command: string;
  /** Where to run the command, and any further step. */
  readonly steps: string;
  /** A single node keeps serving, because it needs its address only when another node joins. */
  readonly isOnlyNode: boolean;
}

/** Returns undefined if the node has all its addresses. A down node's last report may be outdated, so it is ignored. */
export function diagnoseAddresses(view: View, node: Node): AddressDiagnosis | undefined {
  const missing = getMissingAddresses(node);
  if (missing.length === 0 || node.status.state === "down") return undefined;
  const others = [...view.nodes()].filter(({ id }) => id !== node.id);
  const advertised = missing.find(({ flag }) => flag === "advertise-addr");
  // Workers learn a manager's new address from another manager.
  const isOnlyManager = others.length > 0 && others.every(({ manager }) => manager === undefined);
  const workerStep =
    advertised !== undefined && isOnlyManager
      ? `, and then \`skein swarm reconnect ${advertised.replacement ?? "ADDRESS"}\` on each worker`
      : "";
  return {
    addresses: [...new Set(missing.map(({ address }) => address))].join(" and "),
    command: formatAddressRepair(missing),
    steps: `on that node${workerStep}`,
    isOnlyNode: others.length === 0,
  };
}
