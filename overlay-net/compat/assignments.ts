// Compatibility: stored data up to 0.1.

import type { NetworkId } from "../../base/id.ts";
import type { Assignments, SelfItem } from "../../model/task/assignment.ts";
import { formatGatewayCidr } from "../ipam/subnet.ts";

/**
 * Keeps the last known encryption settings if the assignments come from a version without encryption. This prevents
 * the mesh from falling back to plaintext.
 */
export function withKnownEncryption(assignments: Assignments, known: SelfItem | undefined): Assignments {
  const self = assignments.get("self");
  if (self?.kind !== "self" || self.encryption !== undefined || known?.encryption === undefined) return assignments;
  if (known.nodeId !== self.nodeId) return assignments;
  return new Map(assignments).set("self", { ...self, encryption: known.encryption });
}

/**
 * Returns the gateway of a network's stored record. Falls back to the gateway in the assignments, because older
 * versions did not store the gateway in the record.
 */
export function readGateway(
  { network, gateway }: { readonly network: NetworkId; readonly gateway?: string },
  assignments: Assignments,
): string {
  const item = assignments.get(`network/${network}`);
  return gateway ?? (item?.kind === "network" ? formatGatewayCidr(item) : "");
}
