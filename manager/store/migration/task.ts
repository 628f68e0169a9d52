import { omit } from "../../../base/collections.ts";
import type { TaskRun } from "../../../model/run/run.ts";
import type { TaskId } from "../../../model/shared/id.ts";
import type { TaskOrigin } from "../../../model/task/origin.ts";
import { replicaRole, type TaskRole } from "../../../model/task/role.ts";
import { type BlockedReason, isAssigned, type Task, type TaskStatus } from "../../../model/task/task.ts";
import type { RowMigration } from "./migration.ts";

interface OldFields {
  /** A one-off task has this field too. */
  readonly release?: { readonly timeoutMs: number };
  readonly run?: TaskRun;
  readonly canary?: "serving" | "standby";
  readonly byUpdate?: boolean;
  readonly replacesLost?: true;
  readonly evacuates?: boolean;
}

export const taskMigration: RowMigration = {
  task(old: Task & OldFields) {
    const taskId = old.replaces as TaskId | undefined; // Format 1 stores only the ID.
    const reason = old.evacuates === true ? "evacuation" : "rebalance";
    return {
      ...omit(old, ["release", "run", "canary", "byUpdate", "replacesLost", "replaces", "evacuates"]),
      // The first builds could store NaN, which JSON turns into null. Such a task is due immediately.
      ...(old.startAfter === null && { startAfter: 0 }),
      status: convertStatus(old.status),
      role: getRole(old),
      origin: getOrigin(old),
      ...(taskId !== undefined && { replaces: { taskId, reason } }),
    };
  },
};

function getRole({ release, run, canary }: OldFields): TaskRole {
  if (run !== undefined) return { kind: "run", ...run };
  if (release !== undefined) return { kind: "release", ...release };
  return canary === undefined ? replicaRole : { kind: "canary", receivesTraffic: canary === "serving" };
}

function getOrigin({ byUpdate, replacesLost }: OldFields): TaskOrigin {
  if (replacesLost === true) return byUpdate === true ? "lossInUpdate" : "loss";
  return byUpdate === true ? "update" : "slot";
}

/** Format 1 repeats the error in `blocked`, because the first builds wrote only the error. */
function convertStatus(status: TaskStatus): TaskStatus {
  const { error, ...blocked } = { ...status.blocked } as BlockedReason & { readonly error?: string }; // Checked below.
  if (error !== undefined && error === status.error) return { ...status, blocked };
  // The planner explains such a task again, and then stores the reason too.
  const lacksReason = !isAssigned({ status }) && /^no (suitable node|address left)/.test(status.error ?? "");
  return omit(status, lacksReason ? ["blocked", "error"] : ["blocked"]);
}
