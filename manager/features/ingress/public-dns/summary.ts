import type { View } from "../../../../model/cluster/view.ts";
import type { AddressStatus, DnsRecordSummary, ManagedName } from "../../../../model/http/public-dns.ts";
import { getHostname } from "../../../../model/node/description.ts";
import { isDownOrLocked, type Node } from "../../../../model/node/node.ts";
import { canReplace } from "./plan-records.ts";
import { listActiveNames, listTargets, type Targets } from "./targets.ts";

/** Describes every address that a listed name has or should have. */
export function summarizeRecords(view: View): readonly DnsRecordSummary[] {
  const { settings, managedNames = [], publicAddresses = [] } = view.ingress() ?? {};
  const targets = listTargets(view);
  const isSuspended = listActiveNames(view).length === 0;
  return (settings?.dnsNames ?? []).flatMap((name) => {
    const state = managedNames.find((stored) => stored.name === name) ?? { name, owned: [], published: [] };
    return [...new Set([...targets.keys(), ...state.published])].map((address): DnsRecordSummary => {
      const status = publicAddresses.find((stored) => stored.address === address);
      const State = isSuspended ? "suspended" : getState(address, status, state, targets);
      return {
        Name: name,
        Address: address,
        Nodes: (targets.get(address) ?? []).map((node) => ({ ID: node.id, Hostname: getHostname(node) })),
        State,
        Verified: !isSuspended && status?.isVerified === true,
        Message: explainState(State, targets.has(address) ? status?.reason : "no ingress node has this address", state),
      };
    });
  });
}

function getState(
  address: string,
  status: AddressStatus | undefined,
  { owned, published }: ManagedName,
  targets: Targets,
): DnsRecordSummary["State"] {
  if (!targets.has(address) && !owned.includes(address)) return "foreign";
  const isPublished = published.includes(address);
  if (targets.has(address) && status?.health !== "failed") return isPublished ? "published" : "pending";
  if (!isPublished) return "withdrawn";
  // Probes lag behind the nodes. During a rolling reboot, the node that has just returned must already count.
  const hasReplacement = [...targets].some(([other, nodes]) => canReplace(other, address) && nodes.some(isInService));
  return hasReplacement ? "withdrawing" : "retained";
}

function isInService(node: Node): boolean {
  return !isDownOrLocked(node) && node.spec.Availability !== "drain" && node.description?.proxy?.error === undefined;
}

function explainState(state: DnsRecordSummary["State"], reason: string | undefined, { failure }: ManagedName): string {
  switch (state) {
    case "suspended":
      return 'the cluster was restored from a backup: unless this is a drill, run "skein swarm resume"';
    case "pending":
      return failure?.message ?? reason ?? "an address is added after 60 healthy seconds";
    case "withdrawing":
      return failure?.message ?? `${reason}; the record is removed once a healthy address is published`;
    case "retained":
      return `${reason}, but no other node can replace it`;
    default:
      return reason ?? "";
  }
}
