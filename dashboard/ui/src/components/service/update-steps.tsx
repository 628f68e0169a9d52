import type { ReactNode } from "react";
import { Link } from "wouter";
import type { LiveService, LiveTask } from "../../../../../model/api/live.ts";
import type { Task } from "../../../../../model/api/responses.ts";
import { withFilters } from "../../data/api.ts";
import { isRunning, type ServiceRow } from "../../data/derive.ts";
import { toSentence } from "../../data/error-text.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { Badge, NodeLink, RelativeTime, type Tone } from "../common.tsx";
import { RollBack } from "./roll-back.tsx";
import { describeUpdate } from "./update-label.ts";

const maxVisibleSteps = 12;

export function isUpdating({ update }: LiveService): boolean {
  return update !== undefined && !update.state.endsWith("completed");
}

interface Step {
  /** The replica's new task, or its old task if the new task does not exist yet. */
  readonly task: LiveTask;
  readonly tone: Tone;
  readonly label: string;
}

/** Shows the progress of an update or rollback for each replica. */
export function UpdateSteps({ row: { service, tasks } }: { readonly row: ServiceRow }): ReactNode {
  const { id, name, update, revision } = service;
  // Refetch the outdated tasks only when the revision or update state changes. A task can become outdated only when the
  // spec changes.
  const { data } = useFetch<readonly Task[]>(
    withFilters("/tasks", { service: id, "_up-to-date": "false" }),
    `${revision} ${update?.state}`,
  );
  if (data === undefined || update === undefined) return undefined;
  const outdatedTaskIds = new Set(data.map(({ ID }) => ID));
  const slots = Map.groupBy(
    tasks.filter(({ desired }) => desired !== "remove"),
    ({ slot, node }) => slot || node,
  );
  const steps = [...slots.values()].flatMap((slotTasks) => getSlotStep(slotTasks, outdatedTaskIds) ?? []);
  const doneCount = steps.filter(({ tone }) => tone === "good").length;
  const visibleSteps =
    steps.length <= maxVisibleSteps ? steps : steps.filter(({ tone }) => tone === "busy" || tone === "bad");
  const isRollback = update.state.startsWith("rollback");
  const badge = describeUpdate(update);
  const title = `${isRollback ? "Rollback" : "Update"} of ${name}`;
  return (
    <section className="panel" aria-label={title}>
      <div className="title">
        <h2>{title}</h2>
        <Badge tone={badge.tone}>{badge.label}</Badge>
        <span role="status">
          {doneCount} of {steps.length} tasks replaced
        </span>
        <span className="soft">
          started <RelativeTime at={update.at} /> ago
        </span>
        <div className="actions">{!isRollback && <RollBack service={service} />}</div>
      </div>
      <progress aria-label="Tasks replaced" value={doneCount} max={steps.length} />
      <ol className="steps">
        {visibleSteps.slice(0, maxVisibleSteps).map(({ task, tone, label }) => (
          <li key={task.slot || task.node}>
            <span>
              <Link href={`/tasks/${task.id}`}>Task {task.slot || ""}</Link>
              {task.node !== undefined && (
                <>
                  {" "}
                  on <NodeLink id={task.node} />
                </>
              )}
            </span>
            <span>
              <Badge tone={tone}>{label}</Badge>
            </span>
            {tone === "bad" && <span className="said failure">{toSentence(task.error ?? "")}</span>}
          </li>
        ))}
      </ol>
    </section>
  );
}

function getSlotStep(tasks: readonly LiveTask[], outdatedTaskIds: ReadonlySet<string>): Step | undefined {
  const oldTask = tasks.find(({ id, isAway }) => outdatedTaskIds.has(id) && !isAway);
  const task = tasks.find(({ id, desired }) => !outdatedTaskIds.has(id) && desired !== "shutdown");
  if (task === undefined) return oldTask && { task: oldTask, tone: "off", label: "waiting" };
  if (!isRunning(task) && task.error !== undefined)
    return {
      task,
      tone: "bad",
      label: task.state === "pending" ? "new task cannot be scheduled" : "new task failed to start",
    };
  if (oldTask?.desired === "shutdown" && isRunning(oldTask)) return { task, tone: "busy", label: "stopping old task" };
  if (isRunning(task) && task.isReady === false) return { task, tone: "busy", label: "new task is not ready" };
  return isRunning(task)
    ? { task, tone: "good", label: "replaced" }
    : { task, tone: "busy", label: `new task is ${task.state}` };
}
