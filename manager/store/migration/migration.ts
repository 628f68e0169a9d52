import type { Instant } from "../../../base/clock.ts";
import type { Rows, TableName } from "../../../model/cluster/view.ts";
import type { Draft } from "../draft.ts";

/**
 * Converts one aspect of format 1 rows, such as a task's role. It runs on every manager whenever such a row is decoded,
 * so it must be deterministic, and must not throw: older builds stored some values without validating them.
 *
 * The parameter has today's type only because that type describes most of an old row. A migration intersects it with an
 * interface that declares the old fields, all of them optional.
 */
export type RowMigration = { readonly [Table in TableName]?: (row: Rows[Table]) => Rows[Table] };

/**
 * Stores facts that depend on several rows, such as the volumes that a task's history implies. The rows have already
 * been converted. It runs on the leader, before the planner sees the state, and must be idempotent.
 */
export type StateMigration = (draft: Draft, now: Instant) => void;
