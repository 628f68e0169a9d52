import { omit } from "../../base/collections.ts";
import { switchLabel } from "../../model/labels/takeover.ts";
import { withFinishedLabel } from "../../model/service/finished-tasks.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import {
  getConstraints,
  hasPerSlotVolume,
  type ServiceRecord,
  usesNodeLocalData,
  writesNodeLocalData,
} from "./specs.ts";

/* Pure functions that put the tasks of a service back on their nodes, with temporary changes to its spec. */

/**
 * One scaling step: a replica count, and the nodes that may run the service's tasks after the step. If `nodes` is
 * undefined, all nodes are allowed.
 */
export interface ScalingStep {
  readonly replicas: number;
  readonly nodes?: readonly string[];
}

/** Whether a replica must not be started on another node, because it would start without its data. */
export function isTiedToData({ spec }: ServiceRecord): boolean {
  return spec.Mode.Replicated !== undefined && writesNodeLocalData(spec);
}

/** Returns the replica count after the switch, which excludes the replicas whose data is lost. */
export function getReplicas(record: ServiceRecord): number {
  return (record.spec.Mode.Replicated?.Replicas ?? 0) - (isTiedToData(record) ? (record.lost ?? 0) : 0);
}

/**
 * Drops the slots on nodes that are not available. With a volume per slot, all later slots are dropped too, because the
 * orchestrators cannot skip a slot number.
 */
export function dropLostSlots(record: ServiceRecord, isAvailable: (nodeId: string) => boolean): ServiceRecord {
  const entries = Object.entries(record.slots);
  const firstLost = entries.findIndex(([, id]) => !isAvailable(id));
  if (firstLost === -1) return record;
  const kept =
    isTiedToData(record) && hasPerSlotVolume(record.spec)
      ? entries.slice(0, firstLost)
      : entries.filter(([, id]) => isAvailable(id));
  return { ...record, slots: Object.fromEntries(kept), lost: (record.lost ?? 0) + entries.length - kept.length };
}

/** A one-off task that has finished. `slot` is its key in `ServiceRecord.slots`, unless the slots were renumbered. */
export interface FinishedTask {
  readonly id: string;
  readonly slot: string;
  readonly nodeId: string;
}

/**
 * Removes the slot of a finished task from the spec, because a new task in that slot would do the work again. With a
 * volume per slot, all later slots are removed too, because the orchestrators cannot skip a slot number.
 */
export function dropFinishedSlot(record: ServiceRecord, { id, slot, nodeId }: FinishedTask): ServiceRecord {
  const { spec, finished = [], lost = 0, failing = 0 } = record;
  if (finished.includes(id)) return record;
  const entries = Object.entries(record.slots);
  const { Replicated } = spec.Mode;
  const key = Replicated === undefined ? nodeId : Object.hasOwn(record.slots, slot) ? slot : undefined;
  const index = entries.findIndex((entry) => (key === undefined ? entry[1] === nodeId : entry[0] === key));
  if (index === -1 && Replicated !== undefined) return record;
  const kept = entries.filter((_, at) => (Replicated && hasPerSlotVolume(spec) ? at < index : at !== index));
  const Constraints = [...new Set([...getConstraints(spec), `node.id!=${nodeId}`])];
  const reduced =
    Replicated === undefined
      ? { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement: { ...spec.TaskTemplate.Placement, Constraints } } }
      : withReplicas(spec, Math.max(0, (Replicated.Replicas ?? 0) - entries.length + kept.length));
  return {
    ...record,
    spec: withFinishedLabel(spec, reduced),
    slots: Object.fromEntries(kept),
    running: Math.max(0, Math.min(record.running, kept.length + lost - failing)),
    finished: [...finished, id],
  };
}

/**
 * Returns the scaling steps that put each replica back on its original node, or undefined if the replicas need their
 * nodes and that is impossible. Neither Swarm nor Skein can assign a replica slot to a node directly. However, both
 * schedulers fill the lowest free slot, and choose the node that has the fewest tasks of the service. Each step
 * therefore controls the placement by adding replicas and allowing more nodes.
 */
export function getScalingSteps(record: ServiceRecord): readonly ScalingStep[] | undefined {
  const { spec, slots, lost = 0 } = record;
  const replicas = getReplicas(record);
  const nodesInSlotOrder = Object.values(slots);
  const nodes = [...new Set(nodesInSlotOrder)];
  if (spec.Mode.Global !== undefined) return [nodes.length === 0 ? { replicas } : { replicas, nodes }];
  if (replicas === 0) return [{ replicas }];
  if (!usesNodeLocalData(spec) || (lost > 0 && !isTiedToData(record))) {
    const steps = getStepsByTaskCount(nodesInSlotOrder.slice(0, replicas));
    return nodesInSlotOrder.length < replicas ? [...steps, { replicas }] : steps;
  }
  if (nodesInSlotOrder.length !== replicas) return undefined;
  if (hasPerSlotVolume(spec) && Object.keys(slots).some((slot) => Number(slot) > replicas)) return undefined;
  if (nodes.length === replicas)
    return nodes.map((_, index) => ({ replicas: index + 1, nodes: nodes.slice(0, index + 1) }));
  return hasPerSlotVolume(spec) && nodes.length > 1 ? undefined : getStepsByTaskCount(nodesInSlotOrder);
}

/** Allows the nodes with the most tasks first. The nodes that a step adds then get all tasks of that step. */
function getStepsByTaskCount(taskNodes: readonly string[]): readonly ScalingStep[] {
  const countTasks = (node: string): number => taskNodes.filter((id) => id === node).length;
  return [...new Set(taskNodes.map(countTasks))]
    .sort((a, b) => b - a)
    .map((count) => {
      const placed = taskNodes.filter((id) => countTasks(id) >= count);
      return { replicas: placed.length, nodes: [...new Set(placed)] };
    });
}

/** The label that records the last step in the spec, to distinguish it from later changes by the user. */
const stepLabel = `${switchLabel}.step`;
/** Skein's list of a host's listening ports may still include the ports that Swarm has just released. */
const takePortsLabel = "skein.take-ports";

export interface AppliedStep extends ScalingStep {
  /** The constraints that the step has added. */
  readonly constraints: readonly string[];
}

/** Returns the step that a temporary spec contains, or undefined if the service is not being started. */
export function getAppliedStep(current: ServiceSpec, original: ServiceSpec): AppliedStep | undefined {
  if (current.Labels?.[switchLabel] !== "starting") return undefined;
  try {
    return JSON.parse(current.Labels[stepLabel] ?? "") as AppliedStep; // Only `applyScalingStep` writes the label.
  } catch {
    return inferAppliedStep(current, original);
  }
}

export function isScaledByUser(current: ServiceSpec, step: ScalingStep): boolean {
  return (current.Mode.Replicated?.Replicas ?? 0) !== step.replicas;
}

/**
 * Applies a scaling step to a spec that has no temporary settings. Constraints cannot express "or", so the allowed
 * nodes are selected by excluding all other nodes.
 */
export function applyScalingStep(
  spec: ServiceSpec,
  step: ScalingStep,
  cluster: { readonly nodeIds: readonly string[]; readonly takesPorts: boolean },
): ServiceSpec {
  const { replicas, nodes } = step;
  const excludedNodeIds = cluster.nodeIds.filter((id) => nodes !== undefined && !nodes.includes(id));
  const constraints = excludedNodeIds.map((id) => `node.id!=${id}`);
  const { Placement = {} } = spec.TaskTemplate;
  const Constraints = [...getConstraints(spec), ...constraints];
  return {
    ...withReplicas(spec, replicas),
    Labels: {
      ...spec.Labels,
      [switchLabel]: "starting",
      [stepLabel]: JSON.stringify({ ...step, constraints } satisfies AppliedStep),
      ...(cluster.takesPorts && { [takePortsLabel]: "true" }),
    },
    // Remove the placement preferences, because they would stop the scheduler from choosing the node with the fewest
    // tasks.
    TaskTemplate: {
      ...spec.TaskTemplate,
      Placement: nodes ? { ...Placement, Constraints, Preferences: [] } : Placement,
    },
  };
}

/** Reverts what `applyScalingStep` has changed, and keeps every change that the user has made since. */
export function removeScalingStep(current: ServiceSpec, record: ServiceRecord): ServiceSpec {
  const { spec: original } = record;
  const step = getAppliedStep(current, original);
  if (step === undefined) return current;
  const { Placement = {} } = current.TaskTemplate;
  // The user's own spec may have the same constraint as the step.
  const Constraints = [
    ...new Set(
      getConstraints(current).filter(
        (constraint) => !step.constraints.includes(constraint) || getConstraints(original).includes(constraint),
      ),
    ),
  ];
  const Preferences = Placement.Preferences?.length
    ? Placement.Preferences
    : (original.TaskTemplate.Placement?.Preferences ?? []);
  const takePorts = original.Labels[takePortsLabel];
  return {
    ...(isScaledByUser(current, step) ? current : withReplicas(current, getReplicas(record))),
    Labels: {
      ...omit(current.Labels, [switchLabel, stepLabel, takePortsLabel]),
      ...(takePorts !== undefined && { [takePortsLabel]: takePorts }),
    },
    TaskTemplate: { ...current.TaskTemplate, Placement: { ...Placement, Constraints, Preferences } },
  };
}

function withReplicas(spec: ServiceSpec, Replicas: number): ServiceSpec {
  return spec.Mode.Replicated === undefined ? spec : { ...spec, Mode: { Replicated: { Replicas } } };
}

/** Derives the step from a temporary spec whose label is missing or damaged. */
function inferAppliedStep(current: ServiceSpec, original: ServiceSpec): AppliedStep {
  const constraints = getConstraints(current).filter(
    (constraint) => constraint.startsWith("node.id!=") && !getConstraints(original).includes(constraint),
  );
  return { replicas: current.Mode.Replicated?.Replicas || (original.Mode.Replicated?.Replicas ?? 0), constraints };
}
