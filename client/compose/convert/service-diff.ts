import { parseAutoscale } from "../../../model/labels/features/autoscaling.ts";
import { parseSchedule } from "../../../model/labels/schedule.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import { parseServiceSpec } from "../../../model/parse/service-spec.ts";
import { isSameSpec, isUnpinnedFormOf, producesSameTasks } from "../../../model/service/canonical-spec.ts";
import { keepFinishedTasks } from "../../../model/service/finished-tasks.ts";
import { getMode } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { describeChanges } from "../../../model/service/spec-change.ts";
import type { ServiceSpec as SentSpec } from "../../api/service-spec.ts";
import { CliError } from "../../error.ts";
import { imageLabel } from "./stack-plan.ts";

export interface ServiceChange {
  /** The effect of the deploy on the service. "restart" replaces all tasks, whereas "change" keeps them running. */
  readonly effect: "create" | "change" | "restart" | "keep";
  /** Short descriptions of the differences. */
  readonly details: readonly string[];
  readonly before?: ServiceSpec;
  readonly after?: ServiceSpec;
}

/** Predicts the effect of replacing `stored` with `sent`. Both specs must reference networks in the same way. */
export function diffService(stored: ServiceSpec | undefined, sent: SentSpec): ServiceChange {
  const requestedSpec = parseServiceSpec(sent);
  if (stored === undefined)
    return { effect: "create", details: [requestedSpec.TaskTemplate.ContainerSpec.Image], after: requestedSpec };
  const before = parseServiceSpec(stored);
  const [previousMode, mode] = [getMode(before.Mode), getMode(requestedSpec.Mode)];
  if (previousMode.kind !== mode.kind) {
    throw new CliError(
      `cannot change the mode of service ${requestedSpec.Name} from ${previousMode.kind} to ${mode.kind}: remove the service first`,
    );
  }
  const scaled = mode.kind === "replicated" ? withDefaultReplicaCount(requestedSpec, before) : requestedSpec;
  const after = keepFinishedTasks(before, scaled);
  if (isSameSpec(before, after)) return { effect: "keep", details: [] };
  const effect = requiresRestart(before, after) ? "restart" : "change";
  const isNewImage = before.TaskTemplate.ContainerSpec.Image !== after.TaskTemplate.ContainerSpec.Image;
  const [old, updated] = [normalizeForDiff(before, after), normalizeForDiff(after, after)];
  const changes = isNewImage
    ? describeChanges(withoutPlatforms(old), withoutPlatforms(updated))
    : describeChanges(old, updated);
  const details = [
    ...changes.map((detail) =>
      detail === "placement" ? "placement (tasks move off nodes that no longer match)" : detail,
    ),
    ...(isStopped(before) && !isStopped(after) ? ["starts the stopped service"] : []),
  ];
  // If `details` is empty, the change must be in the label that stores the image name from the compose file. Report it
  // as a label change.
  return { effect, details: details.length > 0 ? details : ["labels"], before, after };
}

/** The platforms belong to the image, so they are no separate change. */
function withoutPlatforms(spec: ServiceSpec): ServiceSpec {
  const { Platforms: _, ...Placement } = spec.TaskTemplate.Placement ?? {};
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement } };
}

/** An autoscaled service keeps its replica count unless the file sets one. */
function withDefaultReplicaCount(requestedSpec: ServiceSpec, before: ServiceSpec): ServiceSpec {
  if (requestedSpec.Mode.Replicated?.Replicas !== undefined) return requestedSpec;
  return {
    ...requestedSpec,
    Mode: parseAutoscale(requestedSpec) === undefined ? { Replicated: { Replicas: 1 } } : before.Mode,
  };
}

function requiresRestart(before: ServiceSpec, after: ServiceSpec): boolean {
  if (isStopped(after)) return false;
  // Any change to a job runs the job again, unless the job has a schedule.
  if (getMode(after.Mode).kind.endsWith("job")) return parseSchedule(after.Labels) === undefined;
  if (producesSameTasks(before, after)) return false;
  // Tasks restart if a container setting changes, or if the image is no longer pinned to a digest. The digest can be
  // lost because a deploy keeps it only when the rest of the task spec is unchanged.
  return (
    losesPinnedDigest(before, after) || !producesSameTasks(toContainerSettings(before), toContainerSettings(after))
  );
}

function losesPinnedDigest(before: ServiceSpec, after: ServiceSpec): boolean {
  return isUnpinnedFormOf(after.TaskTemplate.ContainerSpec.Image, before.TaskTemplate.ContainerSpec.Image);
}

/** Strips the settings that can change without restarting containers: placement and routing mesh ports. */
function toContainerSettings(spec: ServiceSpec): ServiceSpec {
  const Ports = spec.EndpointSpec?.Ports?.filter(({ PublishMode }) => PublishMode === "host") ?? [];
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement: {} }, EndpointSpec: { Ports } };
}

/**
 * Normalizes the spec before it is compared with `other`, by removing differences that have no effect. Also removes the
 * label that stores the image name, so that an image change is not reported twice.
 */
function normalizeForDiff(spec: ServiceSpec, other: ServiceSpec): ServiceSpec {
  const { TaskTemplate, EndpointSpec } = producesSameTasks(spec, other) ? other : spec;
  const Labels = { ...spec.Labels, [imageLabel]: "" };
  return { ...spec, Labels, TaskTemplate, EndpointSpec: { Mode: "vip", ...EndpointSpec } };
}
