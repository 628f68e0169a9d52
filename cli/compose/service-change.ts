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
  /** With "restart" all tasks are replaced; with "change" they run on. */
  readonly effect: "create" | "change" | "restart" | "keep";
  /** What differs, in a few words each. */
  readonly details: readonly string[];
  readonly before?: ServiceSpec;
  readonly after?: ServiceSpec;
}

/** What managers will make of a spec that is sent in place of `stored`. Both name networks in the same way. */
export function serviceChange(stored: ServiceSpec | undefined, sent: SentSpec): ServiceChange {
  const asked = parseServiceSpec(sent);
  if (stored === undefined)
    return { effect: "create", details: [asked.TaskTemplate.ContainerSpec.Image], after: asked };
  const before = parseServiceSpec(stored);
  const [was, mode] = [getMode(before.Mode), getMode(asked.Mode)];
  if (was.kind !== mode.kind) {
    throw new CliFailure(`service ${asked.Name} is ${was.kind} and cannot become ${mode.kind}: remove it first`);
  }
  const after = mode.kind === "replicated" ? withReplicas(asked, before) : asked;
  if (isSameSpec(before, after)) return { effect: "keep", details: [] };
  const effect = restarts(before, after) ? "restart" : "change";
  const changes = describeChanges(comparable(before, after), comparable(after, after));
  const details = [
    ...changes.map((words) => (words === "placement" ? "placement (tasks leave nodes that no longer suit)" : words)),
    ...(isStopped(before) && !isStopped(after) ? ["starts again"] : []),
  ];
  // If nothing else differs, it is the label with the image as the file has it.
  return { effect, details: details.length > 0 ? details : ["labels"], before, after };
}

/** An autoscaled service keeps its number of replicas unless the file has one. */
function withReplicas(asked: ServiceSpec, before: ServiceSpec): ServiceSpec {
  if (asked.Mode.Replicated?.Replicas !== undefined) return asked;
  return { ...asked, Mode: parseAutoscale(asked) === undefined ? { Replicated: { Replicas: 1 } } : before.Mode };
}

function restarts(before: ServiceSpec, after: ServiceSpec): boolean {
  if (isStopped(after)) return false;
  // Any change runs a job again, unless it waits for its schedule.
  if (getMode(after.Mode).kind.endsWith("job")) return parseSchedule(after.Labels) === undefined;
  if (hasSameTasks(before, after)) return false;
  // An image keeps its digest only while nothing else about the tasks changes.
  return isUnpinned(before, after) || !hasSameTasks(ofContainers(before), ofContainers(after));
}

function isUnpinned(before: ServiceSpec, after: ServiceSpec): boolean {
  return isTagOf(after.TaskTemplate.ContainerSpec.Image, before.TaskTemplate.ContainerSpec.Image);
}

/** The spec without what can change around a running container: placement, and ports of the mesh. */
function ofContainers(spec: ServiceSpec): ServiceSpec {
  const Ports = spec.EndpointSpec?.Ports?.filter(({ PublishMode }) => PublishMode === "host") ?? [];
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement: {} }, EndpointSpec: { Ports } };
}

/** The spec without differences from `other` that mean nothing, or that only repeat the image. */
function comparable(spec: ServiceSpec, other: ServiceSpec): ServiceSpec {
  const { TaskTemplate, EndpointSpec } = hasSameTasks(spec, other) ? other : spec;
  const Labels = { ...spec.Labels, [imageLabel]: "" };
  return { ...spec, Labels, TaskTemplate, EndpointSpec: { Mode: "vip", ...EndpointSpec } };
}
