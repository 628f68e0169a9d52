import { assertPresent } from "../../../base/assert.ts";
import type { Cluster } from "../../../model/cluster/cluster.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { getNewestUnlockKey } from "../../../model/cluster/unlock-keys.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { limits } from "../../../model/shared/limit.ts";
import type { Draft } from "../../store/draft.ts";
import { done, getCluster } from "../check.ts";

/**
 * Returns the cluster's autolock fields after a swarm update. A new key takes effect only once it is revealed to a
 * user. Throws PRECONDITION if a manager does not support autolock.
 */
export function getUpdatedUnlockKeys(
  draft: Draft,
  command: Command & { kind: "updateCluster" },
): Pick<Cluster, "unlockKeys" | "toldUnlockKey"> {
  if (!command.spec.EncryptionConfig.AutoLockManagers) return isAutolocked(draft) ? { toldUnlockKey: "" } : {};
  const isEnabling = !isAutolocked(draft);
  if (!isEnabling && command.rotatesUnlockKey !== true) return {};
  const newest = assertPresent(command.newUnlockKey, "a new unlock key");
  return { unlockKeys: [newest, ...(getCluster(draft).unlockKeys ?? [])].slice(0, limits.unlockKeysMax) };
}

/**
 * Activates the unlock key, so that managers encrypt their disks with it. Fails if the key has been replaced in the
 * meantime.
 */
export function activateUnlockKey(draft: Draft, { unlockKey }: Command & { kind: "activateUnlockKey" }): CommandResult {
  const cluster = getCluster(draft);
  const newest = getNewestUnlockKey(cluster);
  if (newest?.key !== unlockKey) throw new SkeinError("UNAVAILABLE", { reason: "the unlock key has just changed" });
  if (!newest.isTold) draft.put("cluster", { ...cluster, toldUnlockKey: unlockKey });
  return done;
}

/** Whether autolock is enabled, even if the key has not been revealed to a user yet. */
function isAutolocked(draft: Draft): boolean {
  return getCluster(draft).spec.EncryptionConfig.AutoLockManagers;
}
