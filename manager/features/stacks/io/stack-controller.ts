import { never } from "../../../../base/clock.ts";
import type { Command } from "../../../../model/cluster/command.ts";
import type { Change } from "../../../../model/cluster/view.ts";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import type { ConfiguredService, Service } from "../../../../model/service/service.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { findUnfinishedRevision, type Stack } from "../../../../model/stack/stack.ts";
import type { Task } from "../../../../model/task/task.ts";
import { type Controller, createFailingJob, type Job, type LeaderPort } from "../../../io/controller/controller.ts";
import { evaluateHealth, type Health } from "../../../plan/rollout/health.ts";
import { decideAction } from "../actions/decide.ts";
import { decide } from "../decide.ts";

const clockJumpMs = 5_000;

/** Submits `advanceStack` whenever a stack has a step that is due. */
export function createStackController(port: LeaderPort): Controller {
  // Without this cache, each status report would cause a read of all tasks of the stack.
  let healths = new WeakMap<Service, Health>();
  const getHealth = (service: ConfiguredService): Health => {
    const health = healths.get(service) ?? evaluateHealth(port.view(), service);
    healths.set(service, health);
    return health;
  };
  const findTaskOwner = (change: Change, before: unknown): Service | undefined => {
    const task = change.table === "task" ? (change.row ?? (before as Task | undefined)) : undefined; // A task's change has a task.
    return task && port.view().service(task.serviceId);
  };
  const stopListening = port.onCommit((changes) => {
    for (const { change, before } of changes) {
      const service = findTaskOwner(change, before);
      if (service !== undefined) healths.delete(service);
      // A task from before a change of constraints is up to date only while its node satisfies them.
      else if (change.table === "node") healths = new WeakMap();
    }
  });
  port.signal.addEventListener("abort", stopListening);

  // A revision makes no progress without a leader, and the nodes have yet to report what happened in the meantime.
  const interrupted = new Set<string>();
  let clockOffset = Number.POSITIVE_INFINITY;
  const detectInterruption = (now: number): void => {
    const offset = now - port.clock.monotonic();
    if (Math.abs(offset - clockOffset) > clockJumpMs)
      for (const { id, revisions, action } of port.view().all("stack"))
        if (revisions.at(-1)?.state === "deploying" || action?.state === "running") interrupted.add(id);
    clockOffset = offset;
  };
  const restartTimeout = async (id: string, signal: AbortSignal): Promise<void> => {
    await port.submit({ kind: "restartStackTimeout", id }, signal);
    interrupted.delete(id);
  };

  return {
    name: "stacks",
    watches: (change, before) => {
      if (change.table === "stack" || change.table === "service" || change.table === "node") return true;
      const stack = findTaskOwner(change, before)?.spec.Labels[stackLabel];
      const row = stack === undefined ? undefined : port.view().stack(stack);
      return findUnfinishedRevision(row) !== undefined || row?.action?.state === "running";
    },
    plan: ({ view }) => {
      const [jobs, now]: [Job[], number] = [[], port.getPlanningTime()];
      let wakeAt = never;
      detectInterruption(now);
      for (const stack of view.all("stack")) {
        const job = { key: stack.id, failure: "failed to update a stack; retrying", logFields: { stack: stack.id } };
        try {
          const decision = decide(stack, { view, now, getHealth });
          const { id, action } = stack;
          const step =
            action?.state === "running"
              ? decideAction(view, id, action, now)
              : ({ kind: "wait", wakeAt: never } as const);
          if (interrupted.has(stack.id)) jobs.push({ ...job, run: (signal) => restartTimeout(stack.id, signal) });
          else if (decision.kind !== "wait" || step.kind !== "wait")
            jobs.push({ ...job, run: (signal) => advance(port, stack, signal) });
          else wakeAt = Math.min(wakeAt, decision.wakeAt, step.wakeAt);
        } catch (error) {
          jobs.push(createFailingJob(job, error));
        }
      }
      return { jobs, wakeAt: wakeAt === never ? never : wakeAt - now + port.clock.now() };
    },
  };
}

async function advance({ submit }: LeaderPort, stack: Stack, signal: AbortSignal): Promise<void> {
  const { id } = stack;
  const revision = findUnfinishedRevision(stack)?.number;
  if (revision === undefined) return void (await submit({ kind: "advanceStack", id }, signal));
  // The planner would reject the same command again, for example because a node has no free ports.
  const findRejection = async (command: Command): Promise<string | undefined> => {
    try {
      await submit(command, signal);
      return undefined;
    } catch (error) {
      if (!(error instanceof SkeinError) || error.http === 503) throw error;
      return error.message;
    }
  };
  const stepError = await findRejection({ kind: "advanceStack", id });
  if (stepError === undefined) return;
  const failure = { kind: "failStackRevision", id, revision, error: stepError } as const;
  const rollbackError = await findRejection(failure);
  if (rollbackError === undefined) return;
  const error = `the revision could not continue, and was not rolled back: ${rollbackError}`;
  await submit({ ...failure, error, skipsRollback: true }, signal);
}
