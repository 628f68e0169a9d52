import { omit } from "../../../base/collections.ts";
import type { StackPlan, StackRevision } from "../../../model/stack/stack.ts";
import type { RowMigration } from "./migration.ts";

type OldRevision = StackRevision & { readonly isAtomic?: true };
type OldPlan = StackPlan & { readonly prior?: unknown };

/** Format 1 derived a revision's predecessor from the history, and stored a second copy of the running specs in `prior`. */
export const stackMigration: RowMigration = {
  stack: (stack) => ({ ...stack, revisions: stack.revisions.map(migrateRevision) }),
  stackPlan: (plan: OldPlan) => ({
    ...omit(plan, ["prior"]),
    services: plan.services.map((entry) =>
      entry.before ? { ...entry, before: { ...entry.before, state: "working" } } : entry,
    ),
  }),
};

function migrateRevision(revision: OldRevision, index: number, all: readonly OldRevision[]): StackRevision {
  const earlier = all.slice(0, index);
  const last = earlier.findLast(({ state, kind }) => state === "succeeded" || kind === "rollback");
  // A user was leaving the last success when this deploy interrupted the rollback.
  const isReturning =
    revision.kind === "deploy" && (last?.state === "superseded" || last?.failure?.DownNodes !== undefined);
  const previous = isReturning ? last?.rollbackTo : earlier.findLast(({ state }) => state === "succeeded")?.number;
  const origin = revision.origin ?? revision.rollbackTo;
  return {
    ...omit(revision, ["isAtomic"]),
    onFailure: revision.isAtomic === true ? "rollback" : "stay",
    ...(previous !== undefined && { previous }),
    ...(origin !== undefined && { origin }),
  };
}
