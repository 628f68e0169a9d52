import { formatDuration } from "../../../../../../client/text/duration.ts";
import { getUpdateOrder } from "../../../../../../model/labels/update-order.ts";
import { getFailureAction } from "../../../../../../model/service/failure-action.ts";
import type {
  Healthcheck,
  Placement,
  ResourceLimits,
  ResourceReservations,
  RestartPolicy,
  ServiceMode,
  ServiceSpec,
} from "../../../../../../model/service/spec.ts";
import { formatBytes, pluralize, quoteShellArgument } from "../../format.ts";

/* Describes parts of a service spec in words. */

export function formatCores(cores: number): string {
  const rounded = Number(cores.toFixed(cores < 0.1 ? 3 : 2));
  return `${rounded} ${rounded === 1 ? "core" : "cores"}`;
}

function joinWithCommas(...parts: readonly (string | false | undefined)[]): string {
  return parts.filter(Boolean).join(", ");
}

export function describeMode({ Replicated, ReplicatedJob, GlobalJob }: ServiceMode): string {
  if (Replicated !== undefined) return `Replicated, ${pluralize(Replicated.Replicas ?? 1, "replica")}`;
  if (ReplicatedJob === undefined) return `${GlobalJob === undefined ? "Global" : "Global job"}, one task on each node`;
  const { MaxConcurrent = 1, TotalCompletions = MaxConcurrent } = ReplicatedJob;
  return `Job, ${pluralize(TotalCompletions, "completion")}, ${MaxConcurrent} at a time`;
}

export function describeResources(resources: ResourceLimits & ResourceReservations = {}): string {
  const { NanoCPUs = 0, MemoryBytes = 0, Pids = 0, GenericResources = [] } = resources;
  const genericResources = GenericResources.flatMap(
    (each) => each.DiscreteResourceSpec ?? each.NamedResourceSpec ?? [],
  );
  return joinWithCommas(
    NanoCPUs > 0 && formatCores(NanoCPUs / 1e9),
    MemoryBytes > 0 && `${formatBytes(MemoryBytes)} of memory`,
    Pids > 0 && `${Pids} PIDs`,
    ...genericResources.map(({ Kind, Value }) => `${Kind}=${Value}`),
  );
}

export function describePlacement({
  Constraints = [],
  Preferences = [],
  MaxReplicas = 0,
}: Placement = {}): readonly string[] {
  return [
    ...Constraints,
    ...Preferences.flatMap(({ Spread }) => (Spread === undefined ? [] : [`Spread over ${Spread.SpreadDescriptor}`])),
    ...(MaxReplicas > 0 ? [`At most ${pluralize(MaxReplicas, "replica")} per node`] : []),
  ];
}

const failureActions = { pause: "pause", continue: "continue", rollback: "roll back" } as const;

export function describeUpdatePolicy(spec: ServiceSpec): string {
  const { Parallelism = 1, Delay = 0 } = spec.UpdateConfig ?? {};
  return joinWithCommas(
    Parallelism === 0 ? "All tasks at once" : `${pluralize(Parallelism, "task")} at a time`,
    Delay > 0 && `${formatDuration(Delay)} apart`,
    getUpdateOrder(spec, spec.UpdateConfig) === "start-first" ? "start first" : "stop first",
    `${failureActions[getFailureAction(spec)]} on failure`,
  );
}

export function describeRestartPolicy({ Condition, Delay = 0, MaxAttempts = 0 }: RestartPolicy = {}): string {
  if (Condition === "none") return "Never";
  return joinWithCommas(
    Condition === "on-failure" ? "On failure" : "Always",
    Delay > 0 && `after ${formatDuration(Delay)}`,
    MaxAttempts > 0 && `at most ${pluralize(MaxAttempts, "attempt")}`,
  );
}

/** Returns "" if the spec sets no command, in which case the image's health check applies. */
export function getHealthCommand({ Test: [kind, ...args] = [] }: Healthcheck = {}): string {
  return kind === "CMD-SHELL" ? args.join(" ") : args.map(quoteShellArgument).join(" ");
}
