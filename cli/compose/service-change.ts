import { parseAutoscale } from "../../model/labels/autoscale.ts";
import { parseSchedule } from "../../model/labels/schedule.ts";
import { isStopped } from "../../model/labels/stopped.ts";
import { parseServiceSpec } from "../../model/parse/service-spec.ts";
import { hasSameTasks, isSameSpec, isTagOf } from "../../model/service/canonical-spec.ts";
import { getMode } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { describeChanges } from "../../model/service/spec-change.ts";
import type { ServiceSpec as SentSpec } from "../api/service-spec.ts";
import { CliFailure } from "../failure.ts";
import { imageLabel } from "./plan.ts";

export interface ServiceChange {
  /** "restart" replaces all tasks. "change" keeps them running. */
  readonly effect: "create" | "change" | "restart" | "keep";
  /** Short descriptions of the differences. */
  readonly details: readonly string[];
  readonly before?: ServiceSpec;
  readonly after?: ServiceSpec;
}

/** Predicts the effect of replacing `stored` with `sent`. Both specs must reference networks in the same way. */
export function serviceChange(stored: ServiceSpec | undefined, sent: SentSpec): ServiceChange {
  const asked = parseServiceSpec(sent);
  if (stored === undefined)
    return { effect: "create", details: [asked.TaskTemplate.ContainerSpec.Image], after: asked };
  const before = parseServiceSpec(stored);
  const [was, mode] = [getMode(before.Mode), getMode(asked.Mode)];
  if (was.kind !== mode.kind) {
    throw new CliFailure(
      `cannot change the mode of service ${asked.Name} from ${was.kind} to ${mode.kind}: remove the service first`,
    );
  }
  const after = mode.kind === "replicated" ? withReplicas(asked, before) : asked;
  if (isSameSpec(before, after)) return { effect: "keep", details: [] };
  const effect = restarts(before, after) ? "restart" : "change";
  const changes = describeChanges(comparable(before, after), comparable(after, after));
  const details = [
    ...changes.map((words) =>
      words === "placement" ? "placement (tasks move off nodes that no longer match)" : words,
    ),
    ...(isStopped(before) && !isStopped(after) ? ["starts the stopped service"] : []),
  ];
  // If nothing else differs, the change is in the label that records the file's image reference.
  return { effect, details: details.length > 0 ? details : ["labels"], before, after };
}

/** An autoscaled service keeps its replica count unless the file sets one. */
function withReplicas(asked: ServiceSpec, before: ServiceSpec): ServiceSpec {
  if (asked.Mode.Replicated?.Replicas !== undefined) return asked;
  return { ...asked, Mode: parseAutoscale(asked) === undefined ? { Replicated: { Replicas: 1 } } : before.Mode };
}

function restarts(before: ServiceSpec, after: ServiceSpec): boolean {
  if (isStopped(after)) return false;
  // Any change reruns a job, unless the job is scheduled.
  if (getMode(after.Mode).kind.endsWith("job")) return parseSchedule(after.Labels) === undefined;
  if (hasSameTasks(before, after)) return false;
  // An image keeps its digest only if nothing else in the task spec changes.
  return isUnpinned(before, after) || !hasSameTasks(ofContainers(before), ofContainers(after));
}

function isUnpinned(before: ServiceSpec, after: ServiceSpec): boolean {
  return isTagOf(after.TaskTemplate.ContainerSpec.Image, before.TaskTemplate.ContainerSpec.Image);
}

/** Strips the settings that can change without restarting containers: placement and routing mesh ports. */
function ofContainers(spec: ServiceSpec): ServiceSpec {
  const Ports = spec.EndpointSpec?.Ports?.filter(({ PublishMode }) => PublishMode === "host") ?? [];
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement: {} }, EndpointSpec: { Ports } };
}

/** Normalizes the spec to hide differences from `other` that have no effect or only repeat the image change. */
function comparable(spec: ServiceSpec, other: ServiceSpec): ServiceSpec {
  const { TaskTemplate, EndpointSpec } = hasSameTasks(spec, other) ? other : spec;
  const Labels = { ...spec.Labels, [imageLabel]: "" };
  return { ...spec, Labels, TaskTemplate, EndpointSpec: { Mode: "vip", ...EndpointSpec } };
}
