import type { Labels } from "../../../model/cluster/meta.ts";
import { encryptionLabels } from "../../../model/network/encryption.ts";

/**
 * Returns the swarm's labels after an update. Skein's settings are kept if the update omits them, because clients such
 * as Ansible send only their own labels. An empty value removes a setting. It stays invalid for encryption, which an
 * unset variable must not turn off.
 */
export function keepOmittedSettings(requested: Labels, before: Labels): Labels {
  const isSetting = (name: string): boolean => name.startsWith("skein.");
  const required: readonly string[] = Object.values(encryptionLabels);
  const labels = { ...Object.fromEntries(Object.entries(before).filter(([name]) => isSetting(name))), ...requested };
  return Object.fromEntries(
    Object.entries(labels).filter(([name, value]) => value !== "" || !isSetting(name) || required.includes(name)),
  );
}
