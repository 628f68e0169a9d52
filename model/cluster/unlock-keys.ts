import type { Cluster } from "./cluster.ts";

type AutolockFields = Pick<Cluster, "spec" | "unlockKeys" | "toldUnlockKey">;

/**
 * Returns the keys used for autolock: the current key, followed by the previous keys. Returns an empty list if autolock
 * is off or no user has seen the key.
 */
export function getActiveUnlockKeys({ spec, unlockKeys = [], toldUnlockKey = "" }: AutolockFields): readonly string[] {
  const at = spec.EncryptionConfig.AutoLockManagers ? unlockKeys.indexOf(toldUnlockKey) : -1;
  return at === -1 ? [] : unlockKeys.slice(at);
}

/**
 * Returns the unlock key to show to users, or undefined if autolock is off. `isTold` is true once a user has seen the
 * key. The managers do not use the key before then.
 */
export function getNewestUnlockKey(
  cluster: AutolockFields,
): { readonly key: string; readonly isTold: boolean } | undefined {
  const [key] = cluster.spec.EncryptionConfig.AutoLockManagers ? (cluster.unlockKeys ?? []) : [];
  return key === undefined ? undefined : { key, isTold: key === cluster.toldUnlockKey };
}
