import { stateFormat } from "../../model/cluster/cluster.ts";
import { defaultSwarmSpec } from "../../model/parse/swarm-spec.ts";
import { SkeinError } from "../../model/shared/error.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { limits } from "../../model/shared/limit.ts";
import { PeerRemovedError } from "../../raft/io/errors.ts";
import type { startRaft } from "../../raft/io/raft-node.ts";
import type { PeerCall } from "../../raft/io/types.ts";
import { getCallerIdentity, isDemotedManager } from "../authz/node-rpc.ts";
import { commonServerName } from "../ca/identity.ts";
import { getEntryFormat } from "../store/codec.ts";
import type { ManagerOptions } from "./manager.ts";
import type { Store } from "./store.ts";

/**
 * The Raft heartbeat interval in ticks. The interval is long, because heartbeats account for most of an idle manager's
 * work. A long interval does not slow down failover, because a follower's election timer starts at the last heartbeat.
 * The election timeout is always at least three heartbeat intervals.
 */
export const heartbeatTicks = 3;

/** Builds the options for this manager's Raft node. */
export function buildRaftOptions(options: ManagerOptions, store: Store): Parameters<typeof startRaft>[0] {
  const { raftId: id, address, directory, raftKey, bootstrap, trust, log, onFatal } = options;
  const { olderRaftKeys: olderKeys = [] } = options;
  return {
    id,
    formerIds: options.formerRaftIds,
    address,
    directory,
    encryptionKey: raftKey,
    olderKeys,
    maxProposalBytes: limits.proposalBytesMax,
    logLimits: () => {
      const raft = store.state.cluster()?.spec.Raft;
      return (
        raft && {
          snapshotEntries: getEntriesPerSnapshot(raft.SnapshotInterval, store.snapshotBytes),
          keepEntries: raft.LogEntriesForSlowFollowers,
          keepSnapshots: raft.KeepOldSnapshots,
        }
      );
    },
    ...(bootstrap ? { bootstrap: [{ id, address, learner: false }] } : {}),
    stateMachine: store,
    dataFormat: { version: stateFormat, getVersion: getEntryFormat },
    channelCredentials: () => trust.channel(),
    peerName: (peer) => findNodeByRaftId(store, peer) ?? commonServerName,
    authorize: (call, from) => authorize(store, call, from),
    heartbeatTicks,
    log,
    onFatal,
  };
}

/** The default snapshot interval applies while the cluster state is no larger than this size. */
const baselineSnapshotBytes = 16 * 1024 * 1024;

/**
 * Returns the number of entries between snapshots. The default interval grows with the size of the cluster state, so
 * that the snapshot cost per change stays constant. A user-defined interval is used unchanged.
 */
export function getEntriesPerSnapshot(interval: number, snapshotBytes: number): number {
  if (interval !== defaultSwarmSpec.Raft.SnapshotInterval) return interval;
  return Math.ceil(interval * Math.max(1, snapshotBytes / baselineSnapshotBytes));
}

/**
 * Checks that a Raft message was sent by the node whose Raft ID is `from`. If no stored node has that ID, the message
 * is accepted, because the local state may be out of date.
 */
function authorize(store: Store, call: PeerCall, from: number): void {
  if (isDemotedManager(store.state, call)) throw new PeerRemovedError(from);
  const owner = findNodeByRaftId(store, from);
  const caller = getCallerIdentity(call)?.nodeId;
  if (owner !== undefined && owner !== caller) {
    throw new SkeinError("FORBIDDEN", {
      reason: `Raft member ${from} does not belong to ${caller === undefined ? "an unidentified caller" : `node ${caller}`}`,
    });
  }
}

function findNodeByRaftId(store: Store, member: number): NodeId | undefined {
  for (const { id, manager } of store.state.nodes()) if (manager?.raftId === member) return id;
  return undefined;
}
