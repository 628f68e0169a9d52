import { type Instant, never } from "../../../../base/clock.ts";
import { getMaximum } from "../../../../base/collections.ts";
import type { View } from "../../../../model/cluster/view.ts";
import type { ConfiguredService } from "../../../../model/service/service.ts";
import { describeDownNodes } from "../../../../model/shared/down-nodes.ts";
import type { StackAction } from "../../../../model/stack/action.ts";
import { isTerminal } from "../../../../model/task/task.ts";
import { findCrashLoop } from "../../../plan/rollout/crash-loop.ts";
import { evaluateHealth, evaluateReplicas, type Health } from "../../../plan/rollout/health.ts";
import { listDownNodes } from "../down-nodes.ts";
import { findStackService } from "../history.ts";

export type ActionDecision =
  | { readonly kind: "wait"; readonly wakeAt: Instant; readonly progress: readonly string[] }
  | { readonly kind: "proceed" }
  | { readonly kind: "end"; readonly result: Pick<StackAction, "state" | "error" | "failure"> };

/** Decides what a running action does next. Only the last wait includes the monitor periods. */
export function decideAction(view: View, stack: string, action: StackAction, now: Instant): ActionDecision {
  const { groups, step, stepAt, timeoutMs } = action;
  const next = groups[step];
  const prerequisites = next && new Set(next.flatMap(({ after }) => after));
  const checked = groups
    .slice(0, step)
    .flat()
    .flatMap(({ name, skipReason }) => {
      const service =
        skipReason === undefined && prerequisites?.has(name) !== false
          ? findStackService(view, stack, name)
          : undefined;
      return service === undefined ? [] : [{ name, service, health: getHealth(view, service, action) }];
    });
  const awaited = checked.filter(
    ({ health }) => health.kind !== "running" || (next === undefined && health.stableAt > now),
  );
  for (const { name, health } of awaited) {
    const failed = health.kind === "failed" ? health : findCrashLoop(health, checked, stepAt);
    if (failed === undefined) continue;
    const failure = {
      Service: name,
      Cause: failed.cause,
      ...(failed.taskId !== undefined && { TaskID: failed.taskId }),
    };
    return {
      kind: "end",
      result: { state: "failed", error: `service ${name} did not converge: ${failed.message}`, failure },
    };
  }
  if (awaited.length === 0)
    return next === undefined ? { kind: "end", result: { state: "succeeded" } } : { kind: "proceed" };
  const progress = awaited.map(({ name, health }) => `${name}: ${"message" in health ? health.message : "verifying"}`);
  const deadline = timeoutMs === 0 ? never : stepAt + timeoutMs;
  if (now >= deadline)
    return {
      kind: "end",
      result: { state: "failed", error: `timed out after ${timeoutMs / 1_000}s: ${progress.slice(0, 3).join("; ")}` },
    };
  const stableAt = getMaximum(awaited.map(({ health }) => (health.kind === "running" ? health.stableAt : never)));
  return { kind: "wait", wakeAt: Math.min(deadline, stableAt), progress };
}

function getHealth(view: View, service: ConfiguredService, { kind, startedAt }: StackAction): Health {
  const { automaticRollback: rollback } = service;
  if (kind === "restart" && rollback !== undefined && rollback.at >= startedAt)
    return {
      kind: "failed",
      cause: "update",
      message: `the restart failed: ${rollback.cause}`,
      taskId: rollback.taskId,
    };
  // A stop or start does not wait for a release command or canary, and an earlier failed update does not fail it.
  const health = kind === "restart" ? evaluateHealth(view, service) : evaluateReplicas(view, service);
  if (kind === "stop") {
    const isUnconfirmed = [...view.tasksOfService(service.id)].some(
      (task) => task.away !== undefined && !isTerminal(task),
    );
    return isUnconfirmed
      ? {
          kind: "starting",
          message: "a node is down, so its tasks may still run. To stop the other services, use --detach",
        }
      : health;
  }
  const nodes = health.kind === "running" && health.isOnDownNode === true ? listDownNodes(view, service) : [];
  return nodes.length === 0 ? health : { kind: "starting", message: describeDownNodes(nodes) };
}
