import { expiresWhenUnused } from "../../../model/cluster/access.ts";
import type { StateMigration } from "./migration.ts";

/** Format 1 recorded no use, so the unused time of each grant starts with the upgrade. */
export const startGrantUse: StateMigration = (draft, now) => {
  for (const grant of [...draft.grants()])
    if (expiresWhenUnused(grant)) draft.put("grant", { lastUsedAt: now, ...grant });
};
