import { omit } from "../../../base/collections.ts";
import type { TaskId } from "../../../base/id.ts";
import type { TaskRun } from "../../../model/run/run.ts";
import type { TaskOrigin } from "../../../model/task/origin.ts";
import { replicaRole, type TaskRole } from "../../../model/task/role.ts";
import type { Task } from "../../../model/task/task.ts";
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
