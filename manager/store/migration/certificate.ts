import type { RowMigration } from "./migration.ts";

/** Version 0.1 did not record the owner of an attempt. Such an attempt counts toward the CA's limits, but no stack's share. */
export const certificateMigration: RowMigration = {
  certificate: (row) => ({
    ...row,
    ...(row.attempts && { attempts: row.attempts.map((attempt) => ({ ...attempt, owner: attempt.owner ?? "" })) }),
  }),
};
