import type { View } from "../../../model/cluster/view.ts";
import { isHeld } from "../../../model/release/hold.ts";
import { listRevisions } from "../../../model/service/revision.ts";
import { type ConfiguredService, isJob } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import type { StackRevisionDetails, StackServiceStatus } from "../../../model/stack/api.ts";
import type { PlannedService, StackPlan } from "../../../model/stack/stack.ts";
import { isOutdated } from "../../plan/reconcile/outdated.ts";
import { evaluateReplicas } from "../../plan/rollout/health.ts";
import { type DecisionInput, getTargetHealth } from "./decide.ts";
import { listConfirmedTasks, listDownNodes } from "./down-nodes.ts";
import {
  type Deploy,
  findStackService,
  getSpec,
  hasSucceeded,
  listDeploys,
  listRecordedServices,
  listWrittenNames,
} from "./history.ts";
import { checkWrittenService } from "./interference.ts";
import { isOnSpec } from "./recorded-spec.ts";

/** Returns the state of each service of a revision, and the revisions that the service runs now. */
export function describeServices(deploy: Deploy, input: DecisionInput): readonly StackServiceStatus[] {
  const { stack, plan } = deploy;
  const { view } = input;
  const written = listWrittenNames(deploy);
  const findRevision = createRevisionFinder(view, deploy);
  const entries = new Map(plan.services.map((entry) => [entry.name, entry]));
  return plan.steps
    .flatMap((step) => (step.kind === "write" ? (entries.get(step.name) ?? []) : []))
    .map((entry) => {
      const service = findStackService(view, stack, entry.name);
      const FailedTasks = service && entry.effect !== "keep" ? countFailedTasks(view, deploy, service) : 0;
      return {
        Name: entry.name,
        ...(service && { ID: service.id }),
        Image: getSpec(view, entry).TaskTemplate.ContainerSpec.Image,
        Effect: entry.effect,
        ...(written.has(entry.name) ? describeState(deploy, entry, service, input) : { State: "pending" }),
        ...(FailedTasks > 0 && { FailedTasks }),
        ...(service === undefined ? { Runs: [] } : describeTasks(view, service, findRevision)),
      };
    });
}

/** A single crash does not fail a revision that has succeeded, but a second crash can. */
function countFailedTasks(view: View, { revision }: Deploy, service: ConfiguredService): number {
  if (isJob(service.spec)) return 0;
  return [...view.tasksOfService(service.id)].filter(
    ({ meta, status }) => status.state === "failed" && meta.createdAt >= revision.createdAt,
  ).length;
}

/** Returns the revisions of the stack's services that are not part of this revision. */
export function describeOtherServices(deploy: Deploy, view: View): NonNullable<StackRevisionDetails["OtherServices"]> {
  const { stack, plan } = deploy;
  const findRevision = createRevisionFinder(view, deploy);
  const removals = plan.steps.flatMap((step) => (step.kind === "remove" ? [step] : []));
  return [...plan.others, ...removals].flatMap(({ name }) => {
    const service = findStackService(view, stack, name);
    return service === undefined ? [] : [{ Name: name, ...describeTasks(view, service, findRevision) }];
  });
}

/** Returns a function that lists the revisions that a service runs. */
export function createRunsReader(
  view: View,
  deploy: Deploy | undefined,
): (service: ConfiguredService) => readonly number[] {
  const findRevision = deploy && createRevisionFinder(view, deploy);
  return (service) => (findRevision === undefined ? [] : describeTasks(view, service, findRevision).Runs);
}

type RevisionFinder = (spec: ServiceSpec | undefined) => number;

function describeTasks(
  view: View,
  service: ConfiguredService,
  findRevision: RevisionFinder,
): Pick<StackServiceStatus, "Runs" | "Tasks"> {
  return {
    Runs: [...new Set(listRunningSpecs(view, service).map(findRevision))].sort((left, right) => left - right),
    Tasks: { Running: listConfirmedTasks(view, service).length, DownNodes: listDownNodes(view, service) },
  };
}

function describeState(
  deploy: Deploy,
  entry: PlannedService,
  service: ConfiguredService | undefined,
  input: DecisionInput,
): Pick<StackServiceStatus, "State" | "Message"> {
  if (hasSucceeded(deploy)) return { State: "converged" };
  if (service === undefined) return { State: "failed", Message: "the service was removed" };
  const health = checkWrittenService(input.view, entry, service) ?? getTargetHealth(deploy, { entry, service }, input);
  if (health.kind === "held") return { State: "held" };
  if (health.kind === "running") return { State: health.stableAt > input.now ? "monitoring" : "converged" };
  const { failure, finishedAt } = deploy.revision;
  const isCause = failure?.Service === entry.name;
  // Later revisions are expected to change the service.
  if (health.kind === "failed" && health.cause === "modified" && finishedAt !== undefined)
    return { State: isCause ? "failed" : "updating", Message: "the service has another spec now" };
  return { State: health.kind === "failed" || isCause ? "failed" : "updating", Message: health.message };
}

/** An entry is undefined if the service no longer stores the spec of a task. */
export function listRunningSpecs(view: View, service: ConfiguredService): readonly (ServiceSpec | undefined)[] {
  const { spec, previousSpec, previousSpecVersion } = service;
  const tasks = listConfirmedTasks(view, service);
  const needsNoTask = (): boolean =>
    evaluateReplicas(view, service).kind === "running" && listDownNodes(view, service).length === 0;
  // A service that needs no task has its revision, but a service whose tasks have failed runs nothing.
  if (isJob(spec) || (tasks.length === 0 && needsNoTask()))
    return isHeld(service) ? (previousSpec ? [previousSpec] : []) : [spec];
  return tasks.map((task) => {
    if (!isOutdated(task, service, view)) return spec;
    if (task.specVersion === previousSpecVersion) return previousSpec;
    return listRevisions(service).findLast(({ specVersion }) => specVersion === task.specVersion)?.spec;
  });
}

/** Several revisions can have the same spec. As in the history, an unsuccessful revision only gets the specs that it has changed. */
function createRevisionFinder(view: View, deploy: Deploy): RevisionFinder {
  const newestFirst = listDeploys(view, deploy.stack).toReversed();
  const successes = newestFirst.filter(hasSucceeded);
  const ranked = [
    ...(hasSucceeded(deploy) ? [] : successes.slice(0, 1)),
    deploy,
    ...successes,
    ...newestFirst.filter((other) => !hasSucceeded(other)),
  ];
  // A revision that only lists a service among its others has not deployed that service.
  const candidates = Map.groupBy(
    [({ services }: StackPlan) => services, listRecordedServices].flatMap((list) =>
      ranked.flatMap((each) => {
        const written = hasSucceeded(each) ? undefined : listWrittenNames(each);
        const entries = list(each.plan).filter(({ name }) => written?.has(name) !== false);
        return entries.map((entry) => ({ entry, number: each.revision.number }));
      }),
    ),
    ({ entry }) => entry.name,
  );
  return (spec) =>
    (spec && candidates.get(spec.Name)?.find(({ entry }) => isOnSpec(view, spec, getSpec(view, entry)))?.number) ?? 0;
}
