import { assertPresent } from "../../base/assert.ts";
import { getErrorMessage } from "../../base/error.ts";
import type { RestoreRequest } from "../../manager/api/backend.ts";
import { findPredecessor, listScheduledJobs, listWorkToSuspend } from "../../manager/control/cluster/restore.ts";
import { execute } from "../../manager/control/control.ts";
import { loadManagerFeatures } from "../../manager/features/registry.ts";
import { Store } from "../../manager/io/store.ts";
import { createDraft } from "../../manager/store/draft.ts";
import { apply, type State } from "../../manager/store/state.ts";
import type { RestoreResult } from "../../model/cluster/backup.ts";
import type { JoinCommand } from "../../model/cluster/command.ts";
import { getActiveUnlockKeys } from "../../model/cluster/unlock-keys.ts";
import { isCacheOnlyImage } from "../../model/image/image.ts";
import { getHostname } from "../../model/node/description.ts";
import { isOrWillBeManager } from "../../model/node/node.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { importSnapshot } from "../../raft/io/import-snapshot.ts";
import { signOwnCertificate } from "../certificates/self-signing.ts";
import type { Addresses } from "../host/address.ts";
import { Member } from "../member/member.ts";
import { getStatePaths, type Identity } from "../state/identity.ts";
import { newRaftIdentity } from "../state/raft-identity.ts";
import { buildFirstManagerJoinCommand } from "./create.ts";
import { type NodeOptions, newId, startMember, toAddressFields } from "./start-member.ts";

/**
 * The restored cluster's Raft index starts this far above the backup's index. Object versions are Raft indexes, and
 * clients and nodes may still hold versions that were issued after the backup was taken. The gap ensures that those
 * versions are lower than all new versions.
 */
const restoreRaftIndexGap = 1_000_000_000;

export interface PreparedRestore {
  readonly identity: Identity;
  readonly store: Store;
  readonly result: RestoreResult;
}

/**
 * Reads the whole backup, and builds an in-memory cluster state in which this node is the only manager. Changes nothing
 * on disk. Throws SkeinError.
 */
export async function prepareRestore(
  request: RestoreRequest,
  addresses: Addresses,
  options: NodeOptions,
): Promise<PreparedRestore> {
  const store = await readBackup(request);
  const { state } = store;
  const cluster = assertPresent(state.cluster(), "the cluster in the backup");
  const subject = { nodeId: newId<"node">(options.random), clusterId: cluster.id, role: "manager" } as const;
  const formerIds = [...state.nodes()].flatMap(({ manager }) => manager?.raftId ?? []);
  const raft = { ...newRaftIdentity(), formerIds };
  const unlockKeys = getActiveUnlockKeys(cluster);
  const identity: Identity = {
    ...subject,
    ...(await signOwnCertificate(subject, cluster, options)),
    ...toAddressFields(addresses),
    managers: [addresses.advertise],
    raft,
    ...(unlockKeys.length > 0 && { lock: { unlockKeys, version: cluster.meta.version } }),
  };
  const { manager, ...node } = await buildFirstManagerJoinCommand(identity, request.availability, options);
  const features = await loadManagerFeatures();
  const result = listWorkToSuspend(state, features).reduce<RestoreResult>(
    (merged, work) => Object.assign(merged, work),
    buildResult(state, { request, node, address: manager.address }),
  );
  const draft = createDraft(state);
  const context = {
    now: options.clock.now(),
    mint: <Kind extends string>() => newId<Kind>(options.random),
    voters: [],
    features,
  };
  const command = { kind: "restoreBackup", node, manager, backupCreatedAt: request.header.createdAt } as const;
  execute(draft, { ...command, isRebuild: request.isRebuild === true, by: "an admin of that node" }, context);
  apply(state, { index: state.index + restoreRaftIndexGap, nowMs: context.now, changes: draft.changes() });
  return { identity, store, result };
}

/**
 * Writes the identity last. If the process crashes before the identity is written, the next start removes the Raft
 * directory.
 */
export async function startRestoredManager(
  { identity, store }: PreparedRestore,
  options: NodeOptions,
): Promise<Member> {
  const { id, key } = assertPresent(identity.raft, "a manager's Raft ID");
  await importSnapshot({
    id,
    address: identity.advertiseAddress,
    directory: getStatePaths(options.stateDir).raft,
    encryptionKey: Buffer.from(key, "base64"),
    index: store.state.index,
    stateMachine: store,
  });
  const member = new Member(identity, options);
  return await startMember(member, async () => {
    await member.startManager({ bootstrap: false });
  });
}

async function readBackup({ header, snapshot }: RestoreRequest): Promise<Store> {
  const store = new Store();
  try {
    await store.restore(snapshot, header.index);
    if (store.state.cluster()?.id !== header.clusterId) throw new Error("the cluster record is missing");
    return store;
  } catch (error) {
    if (error instanceof SkeinError) throw error;
    const reason = `the backup contains no valid cluster state (${getErrorMessage(error)}): restore another backup`;
    throw new SkeinError("BAD_REQUEST", { reason }, error);
  }
}

function buildResult(
  backup: State,
  {
    request,
    node,
    address,
  }: { readonly request: RestoreRequest; readonly node: JoinCommand; readonly address: string },
): RestoreResult {
  const nodes = [...backup.nodes()];
  const predecessor = findPredecessor(node, nodes);
  const cluster = assertPresent(backup.cluster(), "the cluster in the backup");
  return {
    NodeID: node.nodeId,
    Address: address,
    BackupCreatedAt: request.header.createdAt,
    Services: [...backup.services()].filter(({ removedAt, attachedTo }) => (removedAt ?? attachedTo) === undefined)
      .length,
    PushedImages: [...backup.images()].filter((image) => !isCacheOnlyImage(image)).length,
    SuspendedJobs: listScheduledJobs(backup).map(({ spec }) => spec.Name),
    Autolock: getActiveUnlockKeys(cluster).length > 0,
    IsKnownAddress: nodes.some(({ manager }) => manager?.address === address),
    OtherNodes: nodes.map((other) => ({
      ID: other.id,
      Hostname: getHostname(other),
      WasManager: isOrWillBeManager(other),
      IsReplaced: other === predecessor,
    })),
  };
}
