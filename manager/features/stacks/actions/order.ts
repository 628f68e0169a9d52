import type { View } from "../../../../model/cluster/view.ts";
import { dependsOnLabel } from "../../../../model/labels/stack.ts";
import { getStopCause, isStopped } from "../../../../model/labels/stopped.ts";
import { isHeld } from "../../../../model/release/hold.ts";
import { type ConfiguredService, isJob } from "../../../../model/service/service.ts";
import { precondition } from "../../../../model/shared/error.ts";
import type { ActionTarget, StackActionKind } from "../../../../model/stack/action.ts";
import { isRunning } from "../../../../model/task/task.ts";
import { evaluateReplicas } from "../../../plan/rollout/health.ts";
import { runsOnDeploy } from "../jobs.ts";

interface Subject {
  readonly stack: string;
  readonly kind: StackActionKind;
  readonly services: readonly ConfiguredService[];
}

/** Returns the groups of an action. A stop begins with the dependents. */
export function orderAction(view: View, subject: Subject): readonly (readonly ActionTarget[])[] {
  const { stack, kind, services } = subject;
  if (kind === "restart") requireRestartable(subject);
  const names = new Set(services.map(({ spec }) => spec.Name));
  const edges = services.flatMap(({ spec: { Name, Labels } }) =>
    (Labels[dependsOnLabel]?.split(",") ?? [])
      .map((key) => `${stack}_${key}`)
      .filter((other) => names.has(other))
      .map((other) => (kind === "stop" ? { first: Name, last: other } : { first: other, last: Name })),
  );
  const edgesByLast = Map.groupBy(edges, ({ last }) => last);
  const findStayReason = createStayCheck(subject);
  let remaining = services
    .map((service): ActionTarget => {
      const [name, skipReason] = [service.spec.Name, findStayReason(service) ?? findSkipReason(view, service, kind)];
      return { name, after: edgesByLast.get(name)?.map(({ first }) => first) ?? [], ...(skipReason && { skipReason }) };
    })
    .sort((left, right) => (left.name < right.name ? -1 : 1));
  const groups: (readonly ActionTarget[])[] = [];
  while (remaining.length > 0) {
    const ready = remaining.filter(({ after }) => after.every((name) => !names.has(name)));
    // An interrupted deploy or an edited label can leave a cycle. The services that it affects come last.
    const group = ready.length > 0 ? ready : remaining;
    groups.push(group);
    for (const { name } of group) names.delete(name);
    remaining = remaining.filter(({ name }) => names.has(name));
  }
  return groups;
}

/** Throws before any service is restarted, so that a rejected restart does not interrupt the dependencies. */
function requireRestartable({ stack, services }: Subject): void {
  const running = services.filter(({ spec }) => !isJob(spec) && !isStopped(spec));
  if (running.length === 0)
    throw precondition(`stack ${stack} has no running services to restart: run "skein stack start ${stack}"`);
  const held = running.find(isHeld)?.spec.Name;
  if (held !== undefined)
    throw precondition(
      `no service was restarted, because the update of ${held} is at the release command or canary stage: ` +
        `finish the update or roll it back first. For details, run: skein service explain ${held}`,
    );
}

/** A start undoes `stack stop`. Without such a stop, it starts the services that a command has stopped. */
function createStayCheck({ kind, services }: Subject): (service: ConfiguredService) => string | undefined {
  const wasStackStopped = services.some((service) => getStopCause(service) === "stack");
  const isAllDeclared = services.every((service) => isJob(service.spec) || getStopCause(service) === "spec");
  return (service) => {
    const cause = getStopCause(service) ?? "stack";
    const stays = kind === "start" && cause !== "stack" && (wasStackStopped || (cause === "spec" && !isAllDeclared));
    return stays
      ? `it was not stopped with the stack. To start it, run: skein service start ${service.spec.Name}`
      : undefined;
  };
}

function findSkipReason(view: View, service: ConfiguredService, kind: StackActionKind): string | undefined {
  if (kind === "restart" && isJob(service.spec)) return "it is a job";
  if (isStopped(service.spec)) return kind === "restart" ? "it is stopped" : undefined;
  if (!runsOnDeploy(service.spec) || [...view.tasksOfService(service.id)].some(isRunning)) return undefined;
  // Stopping a finished job would change its spec, so the next deploy would run the job again.
  return evaluateReplicas(view, service).kind === "starting" ? undefined : "the job has finished";
}
