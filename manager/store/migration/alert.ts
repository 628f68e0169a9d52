import type { RowMigration } from "./migration.ts";

/** Versions up to 0.3 stored no level. As a warning, such a problem is sent again if it is or becomes an outage. */
export const alertMigration: RowMigration = {
  alert: (alert) => ({
    ...alert,
    told: alert.told.map((problem) => ({ ...problem, level: problem.level ?? "warning" })),
  }),
};
