import { assertPresent } from "../../base/assert.ts";
import { SkeinError } from "../../base/error.ts";
import { limits } from "../../base/limit.ts";
import type { Cluster } from "../../model/cluster/cluster.ts";
import type { Command, CommandResult } from "../../model/cluster/command.ts";
import { getNewestUnlockKey } from "../../model/cluster/unlock-keys.ts";
import type { Node } from "../../model/node/node.ts";
import type { Draft } from "../store/draft.ts";
import { clusterOf, done, precondition } from "./check.ts";

/**
 * The fields of the cluster's row that an update of the swarm gives to autolock. A new key does not count before `tellUnlockKey`. Throws
 * PRECONDITION if a manager cannot lock its disk.
 */
export function unlockKeysAfter(
  draft: Draft,
  command: Command & { kind: "updateCluster" },
): Pick<Cluster, "unlockKeys" | "toldUnlockKey"> {
  if (!command.spec.EncryptionConfig.AutoLockManagers) return isAutolocked(draft) ? { toldUnlockKey: "" } : {};
  const begins = !isAutolocked(draft);
  if (!begins && command.rotatesUnlockKey !== true) return {};
  if (begins) for (const node of draft.nodes()) if (isManager(node)) requireAutolock(node);
  const newest = assertPresent(command.newUnlockKey, "a new unlock key");
  return { unlockKeys: [newest, ...(clusterOf(draft).unlockKeys ?? [])].slice(0, limits.unlockKeysMax) };
}

/** From now on managers lock their disks with this key, unless it has been replaced meanwhile. */
export function tellUnlockKey(draft: Draft, { unlockKey }: Command & { kind: "tellUnlockKey" }): CommandResult {
  const cluster = clusterOf(draft);
  const newest = getNewestUnlockKey(cluster);
  if (newest?.key !== unlockKey) throw new SkeinError("UNAVAILABLE", { reason: "the unlock key has just changed" });
  if (!newest.isTold) draft.put("cluster", { ...cluster, toldUnlockKey: unlockKey });
  return done;
}

/** Whether managers lock their disks, or will do so as soon as a user knows the key. */
export function isAutolocked(draft: Draft): boolean {
  return clusterOf(draft).spec.EncryptionConfig.AutoLockManagers;
}

/** Throws PRECONDITION if the node runs a version whose disk cannot be locked. A node that was never described counts as able. */
export function requireAutolock({ id, description }: Pick<Node, "id" | "description">): void {
  if (description === undefined || description.canLock === true) return;
  const name = description.hostname === "" ? id : description.hostname;
  throw precondition(
    `node ${name} runs a version of Skein without autolock, and would keep the swarm's secrets unlocked on its disk: upgrade it first`,
  );
}

function isManager({ spec, manager }: Node): boolean {
  return spec.Role === "manager" || manager !== undefined;
}
