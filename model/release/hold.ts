import { omit } from "../../base/collections.ts";
import type { TaskId } from "../../base/id.ts";
import { isSameRegistry } from "../service/registry-auth.ts";
import type { Service, UpdateStatus } from "../service/service.ts";
import type { ServiceSpec } from "../service/spec.ts";
import type { Task } from "../task/task.ts";

/*
 * An update is held while its release command runs, and while its canary tasks wait for a promotion. During a hold,
 * `Service.spec` is the new spec, and `Service.previousSpec` is the spec that the replicas keep running. A service
 * without `previousSpec` is in its first deploy, and has no replicas yet.
 *
 * The hold is part of the update status, whose stored state is always `paused`. A leader of an older version therefore
 * replaces no task, and it discards the hold when it handles an update or a rollback.
 */

export interface UpdateHold {
  readonly phase: HoldPhase;
  /** The task of the current attempt to run the release command. */
  readonly releaseTaskId?: TaskId;
  /** The number of canary tasks that have exited in the current attempt. */
  readonly restarts?: number;
  /** Set if the failure action is `rollback`, but the previous spec is no longer valid. */
  readonly isRollbackBlocked?: true;
}

export type HoldPhase =
  /** The command has not been allowed to start yet. */
  | "release_pending"
  | "release_running"
  /** The command's node is down. */
  | "release_unknown"
  | "release_failed"
  | "canary_starting"
  /** All canary tasks are running, and the update is promoted automatically if they stay healthy. */
  | "canary_observing"
  /** All canary tasks are running, and a user must promote the update. */
  | "canary_ready"
  | "canary_failed";

export type HeldStatus = UpdateStatus & { readonly hold: UpdateHold };
export type HeldService = Service & { readonly updateStatus: HeldStatus };

export function isHeld(service: Service): service is HeldService {
  return service.updateStatus?.hold !== undefined;
}

export function isCanaryPhase({ phase }: UpdateHold): boolean {
  return phase.startsWith("canary_");
}

/** Identifies one attempt of a held update. Every retry and every new spec starts another attempt. */
export function getAttemptKey({ specVersion, updateStatus }: HeldService): string {
  return `${specVersion}/${updateStatus.startedAt}`;
}

const progressingPhases: readonly HoldPhase[] = [
  "release_pending",
  "release_running",
  "canary_starting",
  "canary_observing",
];

/** Returns the state that clients see. Docker clients wait while it is `updating`, and stop waiting at `paused`. */
export function getReportedUpdateState({ state, hold }: UpdateStatus): UpdateStatus["state"] {
  return hold !== undefined && progressingPhases.includes(hold.phase) ? "updating" : state;
}

/** Whether the task is one of the service's replicas, as opposed to a release task or a canary task. */
export function isReplica(task: Task): boolean {
  return task.release === undefined && task.canary === undefined;
}

/** Whether the task must get neither DNS records nor load-balanced traffic. */
export function isWithoutTraffic(task: Task): boolean {
  return task.release !== undefined || task.canary === "standby";
}

/**
 * Returns the service as its replicas run it. During a hold, that service has the previous task template, networks and
 * ports, and the current labels and replica count. Otherwise it is the same object.
 */
export function getServingService(service: Service): Service {
  const { spec, previousSpec, previousSpecVersion } = service;
  if (!isHeld(service) || previousSpec === undefined || previousSpecVersion === undefined) return service;
  const serving = servingServices.get(service) ?? {
    ...service,
    spec: withTaskFieldsFrom(previousSpec, spec),
    specVersion: previousSpecVersion,
  };
  servingServices.set(service, serving);
  return serving;
}

const servingServices = new WeakMap<Service, Service>();

/** Returns the specs from which the service may create tasks. */
export function listActiveSpecs(service: Service): readonly ServiceSpec[] {
  return isHeld(service) && service.previousSpec !== undefined ? [service.spec, service.previousSpec] : [service.spec];
}

/** Returns the credentials for pulling the task's image. The previous image may be in another registry. */
export function getTaskRegistryAuth(service: Service | undefined, task: Task): string | undefined {
  if (service === undefined || !isHeld(service) || !isReplica(task)) return service?.registryAuth;
  return service.previousSpec !== undefined && !isSameRegistry(service.spec, service.previousSpec)
    ? service.previousRegistryAuth
    : service.registryAuth;
}

/** Returns the spec `after` with the TaskTemplate, Networks and EndpointSpec of the spec `before`. */
export function withTaskFieldsFrom(before: ServiceSpec, after: ServiceSpec): ServiceSpec {
  const { TaskTemplate, Networks, EndpointSpec } = before;
  return {
    ...omit(after, ["Networks", "EndpointSpec"]),
    TaskTemplate,
    ...(Networks === undefined ? {} : { Networks }),
    ...(EndpointSpec === undefined ? {} : { EndpointSpec }),
  };
}
