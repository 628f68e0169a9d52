import { SkeinError } from "../../base/error.ts";
import type { NodeId } from "../../base/id.ts";
import { limits } from "../../base/limit.ts";
import { defaultSwarmSpec } from "../../model/parse/swarm-spec.ts";
import { PeerRemovedError } from "../../raft/io/errors.ts";
import type { startRaft } from "../../raft/io/raft-node.ts";
import type { PeerCall } from "../../raft/io/types.ts";
import { identityOfCall, wasManager } from "../access/access.ts";
import { commonServerName } from "../ca/identity.ts";
import type { ManagerOptions } from "./manager.ts";
import type { Store } from "./store.ts";

/**
 * Every heartbeat wakes up all managers, which is most of what idle ones do. A follower's wait begins with the last heartbeat, so that a lost
 * leader is replaced no later than with more of them. Three are expected in the shortest wait.
 */
export const heartbeatTicks = 3;

/** The options of this manager's Raft member. */
export function raftOptions(options: ManagerOptions, store: Store): Parameters<typeof startRaft>[0] {
  const { raftId: id, address, directory, raftKey, bootstrap, trust, log, onFatal, tickMs } = options;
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
          snapshotEntries: snapshotEntriesOf(raft.SnapshotInterval, store.snapshotBytes),
          keepEntries: raft.LogEntriesForSlowFollowers,
          keepSnapshots: raft.KeepOldSnapshots,
        }
      );
    },
    ...(bootstrap ? { bootstrap: [{ id, address, learner: false }] } : {}),
    stateMachine: store,
    channelCredentials: () => trust.channel(),
    peerName: (peer) => nodeOfMember(store, peer) ?? commonServerName,
    authorize: (call, from) => authorize(store, call, from),
    ...(tickMs === undefined ? {} : { tickMs }),
    heartbeatTicks,
    log,
    onFatal,
  };
}

/** The size of the cluster state up to which the default snapshot interval applies unchanged. */
const smallStateBytes = 16 * 1024 * 1024;

/**
 * The default interval grows with the cluster state, so that the snapshots' cost per change stays constant. An interval
 * that the user has chosen applies as it is.
 */
export function snapshotEntriesOf(interval: number, snapshotBytes: number): number {
  if (interval !== defaultSwarmSpec.Raft.SnapshotInterval) return interval;
  return Math.ceil(interval * Math.max(1, snapshotBytes / smallStateBytes));
}

/**
 * Checks that a Raft message comes from the node that the member belongs to. A member without a row is accepted, because it may be newer
 * than the rows here.
 */
function authorize(store: Store, call: PeerCall, from: number): void {
  if (wasManager(store.state, call)) throw new PeerRemovedError(from);
  const owner = nodeOfMember(store, from);
  const caller = identityOfCall(call)?.nodeId;
  if (owner !== undefined && owner !== caller) {
    throw new SkeinError("FORBIDDEN", {
      reason: `raft member ${from} belongs to another node than ${caller ?? "none"}`,
    });
  }
}

function nodeOfMember(store: Store, member: number): NodeId | undefined {
  for (const { id, manager } of store.state.nodes()) if (manager?.raftId === member) return id;
  return undefined;
}
