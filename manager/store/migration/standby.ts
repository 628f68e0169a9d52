import { omit } from "../../../base/collections.ts";
import type { Standby } from "../../../model/volume/standby.ts";
import type { RowMigration } from "./migration.ts";

/** With these fields, format 1 guessed whether a volume was wiped, and limited the copies that it kept for that reason. */
const wipeFields = [
  "largeEntries",
  "directoryIds",
  "randomIds",
  "emptiedVolumes",
  "wipedVolumes",
  "shrunkVolumes",
  "shrunkAt",
  "emptyAt",
  "wipedOnce",
] as const;

export const standbyMigration: RowMigration = {
  standby: (row: Standby & Partial<Record<(typeof wipeFields)[number], unknown>>): Standby => ({
    ...omit(row, wipeFields),
    ...(row.emptiedVolumes !== undefined && { hasDeletedData: true }),
  }),
};
