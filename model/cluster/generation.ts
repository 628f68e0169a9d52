import type { Instant } from "../../base/clock.ts";
import { getHost, joinHostPort, splitHostPort } from "../network/host-port.ts";
import type { Node } from "../node/node.ts";
import type { NodeId } from "../shared/id.ts";
import type { Cluster } from "./cluster.ts";
import type { View } from "./view.ts";

/*
 * A recovery continues a cluster without its managers. If those managers return, two clusters have the same ID and the
 * same CA. The generation decides which of them may write.
 */

export interface Generation {
  /**
   * The time of the recovery in milliseconds, but at least the previous number plus 1. A plain counter would not do,
   * because a recovery from an old backup has no record of the recoveries since then.
   */
  readonly number: number;
  /** The manager on which the recovery ran. It breaks the tie between two recoveries with the same number. */
  readonly nodeId: string;
}

/** A manager that a recovery has continued without. */
export interface ReplacedManager {
  readonly nodeId: NodeId;
  readonly address: string;
  readonly at: Instant;
  /** The first time since the recovery at which the node was ready. */
  readonly rejoinedAt?: Instant;
}

const firstGeneration: Generation = { number: 0, nodeId: "" };

export function getGeneration(cluster: Cluster | undefined): Generation {
  return cluster?.generation ?? firstGeneration;
}

export function getNextGeneration(cluster: Cluster, nodeId: NodeId, now: Instant): Generation {
  return { number: Math.max(getGeneration(cluster).number + 1, Math.floor(now)), nodeId };
}

export function isNewerGeneration(left: Generation, right: Generation): boolean {
  return left.number === right.number ? left.nodeId > right.nodeId : left.number > right.number;
}

/** Whether the cluster was restored from a backup, and `swarm resume` has not confirmed that this is no drill. */
export function mayBeDrill({ restoredAt, schedulesSuspendedAt }: Cluster): boolean {
  return (restoredAt ?? schedulesSuspendedAt) !== undefined;
}

/** Returns the generation that the cluster compares with others. A drill neither replaces a cluster nor is replaced. */
export function getClaimedGeneration(view: Pick<View, "cluster">): Generation | undefined {
  const cluster = view.cluster();
  return cluster === undefined || mayBeDrill(cluster) ? undefined : getGeneration(cluster);
}

/** Whether a node that has followed `followed` must not follow the leader. A drill accepts a node that a user reconnects. */
export function isReplacedLeader(claimed: Generation | undefined, followed: Generation | undefined): boolean {
  return claimed !== undefined && followed !== undefined && isNewerGeneration(followed, claimed);
}

/** Converts a protobuf message. */
export function toGeneration(
  message: { readonly number?: number | null; readonly nodeId?: string | null } | null | undefined,
): Generation | undefined {
  return message == null ? undefined : { number: message.number ?? 0, nodeId: message.nodeId ?? "" };
}

/** The provider may give the address of a removed server to another customer, so it is not contacted forever. */
const removedManagerContactMs = 30 * 24 * 3_600_000;

/** Returns the replaced managers that can still return. */
export function listReplacedManagers(view: Pick<View, "cluster" | "node">, now: Instant): readonly ReplacedManager[] {
  return (view.cluster()?.replacedManagers ?? []).filter(
    ({ nodeId, at }) => view.node(nodeId) !== undefined || now - at < removedManagerContactMs,
  );
}

export interface RivalAddresses {
  readonly managers: readonly string[];
  /** A backup may have been restored on a worker. Its manager port is unknown, and assumed to be the leader's port. */
  readonly workers: readonly string[];
}

/**
 * Returns the addresses at which another generation may run. A ready node is part of this generation, unless the states
 * are from before this leader's start.
 */
export function listRivalAddresses(
  view: Pick<View, "cluster" | "node" | "nodes">,
  options: { readonly ownAddress: string; readonly includesReady: boolean; readonly now: Instant },
): RivalAddresses {
  const { ownAddress, includesReady, now } = options;
  const isAbsent = (node: Node): boolean => includesReady || node.status?.state !== "ready";
  const nodes = [...view.nodes()].filter(isAbsent);
  // A removed manager is only notified. It cannot replace this cluster, so a start does not wait for it.
  const replaced = listReplacedManagers(view, now).filter(({ nodeId }) => {
    const node = view.node(nodeId);
    return node === undefined ? !includesReady : isAbsent(node);
  });
  const managers = new Set(
    [...nodes.flatMap(({ manager }) => manager ?? []), ...replaced].map(({ address }) => address),
  );
  const { port = 0 } = splitHostPort(ownAddress);
  const workers = nodes.flatMap(({ manager, status }) =>
    manager === undefined && status?.address ? [joinHostPort(getHost(status.address), port)] : [],
  );
  return {
    managers: [...managers].filter((address) => address !== ownAddress),
    workers: [...new Set(workers)].filter((address) => address !== ownAddress && !managers.has(address)),
  };
}
