import { omit } from "../../base/collections.ts";
import { withBackupLabelsFrom } from "../backup/held-labels.ts";
import type { View } from "../cluster/view.ts";
import { isSameRegistry } from "../service/registry-auth.ts";
import type { ConfiguredService, Service, TaskConfig, UpdateStatus } from "../service/service.ts";
import type { ServiceSpec, TaskSpec } from "../service/spec.ts";
import type { TaskId } from "../shared/id.ts";
import { isCommand } from "../task/role.ts";
import { isTerminal, type Task } from "../task/task.ts";

/*
 * An update is "held" while its release command runs, and while its canary tasks wait to be promoted. During that time,
 * `Service.spec` is the new spec, and the replicas keep running `Service.previousSpec`. A service without
 * `previousSpec` is being deployed for the first time, and has no replicas yet.
 *
 * This object is stored in the update status. The stored update state is always `paused`, so that the
 * planner replaces no tasks.
 */

export interface UpdateHold {
  readonly phase: HoldPhase;
  /** The task that runs the release command in the current update attempt. */
  readonly releaseTaskId?: TaskId;
  /** Set while the release command has succeeded, but the update waits for the release command of another service. */
  readonly hasSucceeded?: true;
  /** The number of canary tasks that have exited during the current update attempt. */
  readonly restarts?: number;
  /** Set if the stack revision of this attempt has ended without success, which turns off the automatic promotion. */
  readonly needsPromotion?: true;
  /** Set if the failure action is `rollback`, but the previous spec is no longer valid. */
  readonly isRollbackBlocked?: true;
}

export type HoldPhase =
  /** The release command has not started yet. The leader is waiting to create its task, or is preparing the task. */
  | "release_pending"
  | "release_running"
  /** The node that runs the release command is down. */
  | "release_unknown"
  | "release_failed"
  | "canary_starting"
  /** All canary tasks are running. The update is promoted automatically if they stay healthy. */
  | "canary_observing"
  /** All canary tasks are running. A user must promote the update. */
  | "canary_ready"
  | "canary_failed";

export type HeldUpdateStatus = UpdateStatus & { readonly hold: UpdateHold };
export type HeldService = ConfiguredService & { readonly updateStatus: HeldUpdateStatus };

export function isHeld<Row extends Service>(service: Row): service is Row & Pick<HeldService, "updateStatus"> {
  return service.updateStatus?.hold !== undefined;
}

export function isCanaryPhase({ phase }: UpdateHold): boolean {
  return phase.startsWith("canary_");
}

/** Whether the service's update has a release command that has not succeeded. */
export function hasUnfinishedRelease({ updateStatus }: Service): boolean {
  const hold = updateStatus?.hold;
  return hold !== undefined && !isCanaryPhase(hold) && hold.hasSucceeded !== true;
}

/**
 * Identifies one attempt at an update that has a release command or canary tasks. Each retry and each new spec starts a
 * new attempt.
 */
export function getAttemptKey({
  specVersion,
  updateStatus,
}: Pick<HeldService, "specVersion" | "updateStatus">): string {
  return `${specVersion}/${updateStatus.startedAt}`;
}

const progressingPhases: readonly HoldPhase[] = [
  "release_pending",
  "release_running",
  "canary_starting",
  "canary_observing",
];

/**
 * Returns the update state to report to clients. Docker clients keep waiting while the state is `updating`, and stop
 * waiting when it is `paused`.
 */
export function getReportedUpdateState({ state, hold }: UpdateStatus): UpdateStatus["state"] {
  return hold !== undefined && progressingPhases.includes(hold.phase) ? "updating" : state;
}

/** Whether the task is one of the service's replicas, as opposed to a release task or a canary task. */
export function isReplica(task: Task): boolean {
  return task.role.kind === "replica";
}

/** Whether the task was created from the serving config of a held update, as opposed to the requested config. */
export function hasServingConfig(task: Task): boolean {
  return isReplica(task) || task.role.kind === "run";
}

/** Whether the task must be excluded from both DNS and load balancing. */
export function isExcludedFromTraffic(task: Task): boolean {
  return isCommand(task) || (task.role.kind === "canary" && !task.role.receivesTraffic);
}

/**
 * Returns the service with the spec that its replicas are actually running. While an update is at its release command
 * or canary stage, the result has the previous task template, networks, ports and backup labels, but the current
 * replica count and other labels. A lower count applies only after the release command. Otherwise `service` is returned unchanged.
 */
export function getServingService(row: Service): ConfiguredService {
  const service = getRequestedService(row);
  const { spec, previousSpec, previousSpecVersion } = service;
  if (!isHeld(service) || previousSpec === undefined || previousSpecVersion === undefined) return service;
  const isLower = (spec.Mode.Replicated?.Replicas ?? 0) < (previousSpec.Mode.Replicated?.Replicas ?? 0);
  const { Mode } = isLower && !isCanaryPhase(service.updateStatus.hold) ? previousSpec : spec;
  const servingService = servingServiceCache.get(service) ?? {
    ...service,
    spec: withBackupLabelsFrom(previousSpec, withTaskFieldsFrom(previousSpec, { ...spec, Mode })),
    specVersion: previousSpecVersion,
  };
  servingServiceCache.set(service, servingService);
  return servingService;
}

const servingServiceCache = new WeakMap<Service, ConfiguredService>();

/**
 * Returns the service with the spec that a user submitted last. This is the spec to show to clients, and to base the
 * next update on. During a held update no replica runs it, so it says nothing about where the data is or what a task can
 * access.
 */
export function getRequestedService(service: Service): ConfiguredService {
  return service as ConfiguredService;
}

/** Returns the specs from which the service may create tasks. */
export function listActiveSpecs(service: Service): readonly ServiceSpec[] {
  const { spec, previousSpec } = getRequestedService(service);
  return isHeld(service) && previousSpec !== undefined ? [spec, previousSpec] : [spec];
}

/**
 * Returns every task config that runs or can still run: both configs of a held update, and those of the tasks that have
 * not stopped yet. A permission or safety check must hold for all of them.
 */
export function listConfigs(view: Pick<View, "tasksOfService">, service: Service): readonly TaskConfig[] {
  const specs = listActiveSpecs(service);
  const templates = new Set<TaskSpec>();
  for (const task of view.tasksOfService(service.id)) if (!isTerminal(task)) templates.add(task.spec);
  for (const { TaskTemplate } of specs) templates.delete(TaskTemplate);
  return [...specs, ...[...templates].map((TaskTemplate) => ({ TaskTemplate }))];
}

/**
 * Returns the credentials for pulling the task's image. Tasks with the previous spec may need different credentials,
 * because their image may be in another registry.
 */
export function getTaskRegistryAuth(service: Service | undefined, task: Task): string | undefined {
  if (service === undefined || !isHeld(service) || !hasServingConfig(task)) return service?.registryAuth;
  return service.previousSpec !== undefined && !isSameRegistry(getRequestedService(service).spec, service.previousSpec)
    ? service.previousRegistryAuth
    : service.registryAuth;
}

/** Returns a copy of `after` whose TaskTemplate, Networks and EndpointSpec are taken from `before`. */
export function withTaskFieldsFrom(before: ServiceSpec, after: ServiceSpec): ServiceSpec {
  const { TaskTemplate, Networks, EndpointSpec } = before;
  return {
    ...omit(after, ["Networks", "EndpointSpec"]),
    TaskTemplate,
    ...(Networks === undefined ? {} : { Networks }),
    ...(EndpointSpec === undefined ? {} : { EndpointSpec }),
  };
}
