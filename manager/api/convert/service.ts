import { nanosPerMs } from "../../../base/clock.ts";
import type * as answer from "../../../model/api/responses.ts";
import { parseSchedule } from "../../../model/labels/schedule.ts";
import { getStopCause, isStopped } from "../../../model/labels/stopped.ts";
import { getUpdateOrder } from "../../../model/labels/update-order.ts";
import { getReportedUpdateState, getRequestedService } from "../../../model/release/hold.ts";
import { getStopGraceMs } from "../../../model/service/data-priority.ts";
import { getFailureAction } from "../../../model/service/failure-action.ts";
import { findActiveRun } from "../../../model/service/job-run.ts";
import { getMajority, keepsMajority } from "../../../model/service/members.ts";
import { isJob, type Service } from "../../../model/service/service.ts";
import type { ServiceSpec, UpdateConfig } from "../../../model/service/spec.ts";
import type { Task } from "../../../model/task/task.ts";
import { countTasks } from "../../problems/task-counts.ts";
import { withTaskNetworks } from "./adjust-spec.ts";
import { toProgressStatus } from "./docker-progress.ts";
import { buildResponse, convertMeta, formatOptionalRfc3339, formatRfc3339, zeroTime } from "./meta.ts";

export interface ServiceOptions {
  /** Fill in Docker's defaults where the user gave no value. */
  readonly insertDefaults?: boolean;
  /** The planner's update order for the current spec, which also depends on networks and anonymous volumes. */
  readonly order?: UpdateConfig["Order"];
  readonly isForDockerCli?: boolean;
  /** Whether the last update was a no-op. After a no-op update, Docker reports the current spec as `PreviousSpec`. */
  readonly wasLastUpdateNoOp?: boolean;
  /** The service's tasks. Set only if the client requested task counts. */
  readonly tasks?: Iterable<Task>;
}

/** Converts a service to Docker's API format. */
export function convertService(service: Service, options: ServiceOptions = {}): answer.Service {
  const formatSpec = (spec: ServiceSpec): ServiceSpec => {
    const normalizedSpec = withTaskNetworks(spec);
    if (options.insertDefaults)
      return withDefaults(normalizedSpec, spec === getRequestedService(service).spec ? options.order : undefined);
    return options.isForDockerCli ? withUpdateConfigs(normalizedSpec) : normalizedSpec;
  };
  const { endpoint } = service;
  const { spec } = getRequestedService(service);
  const previous = options.wasLastUpdateNoOp ? getRequestedService(service).spec : service.previousSpec;
  const update = getIdleUpdateStatus(service) ?? convertUpdate(service);
  // `docker service inspect` requests the defaults. An update that changes nothing keeps the status of an earlier update.
  const isProgress = options.isForDockerCli === true && !options.insertDefaults && !options.wasLastUpdateNoOp;
  return buildResponse<Omit<answer.Service, "AutoscaleStatus" | "FollowStatus">>({
    ...convertMeta(service.id, service.meta),
    Spec: formatSpec(getRequestedService(service).spec),
    PreviousSpec: previous && formatSpec(previous),
    Endpoint: buildResponse<answer.Service["Endpoint"]>({
      Spec: getRequestedService(service).spec.EndpointSpec ?? {},
      Ports: endpoint.ports.length === 0 ? undefined : endpoint.ports,
      VirtualIPs:
        endpoint.virtualIps.length === 0
          ? undefined
          : endpoint.virtualIps.map((ip) => ({
              NetworkID: ip.networkId,
              Addr: ip.address,
              ...(ip.ipv6Address && { IPv6Addr: ip.ipv6Address }),
            })),
    }),
    UpdateStatus: update !== undefined && isProgress ? toProgressStatus(service, update) : update,
    ServiceStatus: options.tasks && countTasks(service, options.tasks),
    Majority: keepsMajority(spec) ? getMajority(spec) : undefined,
    JobStatus: convertJob(service),
    StoppedBy: getStopCause(service),
  });
}

export function convertUpdate({ updateStatus: update }: Service): answer.UpdateStatus | undefined {
  if (update === undefined) return undefined;
  return buildResponse<answer.UpdateStatus>({
    State: getReportedUpdateState(update),
    StartedAt: formatRfc3339(update.startedAt),
    CompletedAt: formatOptionalRfc3339(update.completedAt),
    Message: update.message,
    Phase: update.hold?.phase,
    ReleaseTaskID: (update.hold ?? update.failedHold)?.releaseTaskId,
  });
}

function convertJob(service: Service): answer.JobStatus | undefined {
  if (service.jobIteration === undefined) return undefined;
  return buildResponse<answer.JobStatus>({
    JobIteration: { Index: service.jobIteration },
    LastExecution: formatOptionalRfc3339(service.jobLastExecution) ?? zeroTime,
    NextExecution: getNextExecution(service),
  });
}

/**
 * Reports the update as completed if the service is stopped, or if it is a job that is between runs. Otherwise the
 * docker CLI would wait forever for tasks to start. The start time of the last update stays visible, because a command
 * that starts the service uses that time to ignore the old result.
 */
function getIdleUpdateStatus({ spec, runs, updateStatus }: Service): answer.UpdateStatus | undefined {
  const idle = {
    State: "completed",
    ...(updateStatus && { StartedAt: formatRfc3339(updateStatus.startedAt) }),
  } as const;
  if (isStopped(spec)) return { ...idle, Message: "the service is stopped" };
  if (runs === undefined || findActiveRun(runs) !== undefined) return undefined;
  const nextRunText = runs.due === undefined ? "" : ` at ${formatRfc3339(runs.due)}`;
  const isSuspended = parseSchedule(spec.Labels)?.suspend === true;
  const Message = isSuspended ? "the schedule is suspended" : `waiting for its next run${nextRunText}`;
  return { ...idle, Message };
}

function getNextExecution({ spec, runs }: Service): string | undefined {
  return parseSchedule(spec.Labels)?.suspend === false ? formatOptionalRfc3339(runs?.due) : undefined;
}

const nanosPerSecond = 1_000_000_000;

function withDefaults(spec: ServiceSpec, order: UpdateConfig["Order"]): ServiceSpec {
  const { TaskTemplate: task } = spec;
  const update: UpdateConfig = {
    Parallelism: 1,
    Monitor: 5 * nanosPerSecond,
    MaxFailureRatio: 0,
  };
  return {
    ...spec,
    TaskTemplate: {
      ...task,
      ContainerSpec: {
        StopGracePeriod: getStopGraceMs(task.ContainerSpec) * nanosPerMs,
        DNSConfig: {},
        ...task.ContainerSpec,
      },
      Resources: { Limits: {}, Reservations: {}, ...task.Resources },
      RestartPolicy: {
        Condition: isJob(spec) ? "on-failure" : "any",
        Delay: 5 * nanosPerSecond,
        MaxAttempts: 0,
        ...task.RestartPolicy,
      },
      Placement: task.Placement ?? {},
    },
    ...(!isJob(spec) && {
      UpdateConfig: {
        ...update,
        FailureAction: getFailureAction(spec),
        Order: order ?? getUpdateOrder(spec, spec.UpdateConfig),
        ...spec.UpdateConfig,
      },
      RollbackConfig: {
        ...update,
        FailureAction: "pause",
        Order: order ?? getUpdateOrder(spec, spec.RollbackConfig),
        ...spec.RollbackConfig,
      },
    }),
  };
}

/**
 * If a service has no update config, any `--update-*` flag of `docker service update` also sends Swarm's order and
 * failure action, as if the user had chosen them. With a config to start from, the docker CLI changes only that flag's field.
 */
function withUpdateConfigs(spec: ServiceSpec): ServiceSpec {
  const config: UpdateConfig = { Parallelism: 1, MaxFailureRatio: 0 };
  return isJob(spec) ? spec : { UpdateConfig: config, RollbackConfig: config, ...spec };
}
