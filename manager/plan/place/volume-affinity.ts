import { omit } from "../../../base/collections.ts";
import type { View } from "../../../model/cluster/view.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { volumeAffinityLabel } from "../../../model/labels/volume-affinity.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { Node } from "../../../model/node/node.ts";
import { getServingService } from "../../../model/release/hold.ts";
import { isRunSpec } from "../../../model/run/run.ts";
import type { Service } from "../../../model/service/service.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { findTakeoverNode } from "../../../model/stack/compose-takeover.ts";
import { isCommand } from "../../../model/task/role.ts";
import { isAssigned, isLive, mayBeRunning, type Task } from "../../../model/task/task.ts";
import { hasDataMounts, listSpecMounts } from "../../../model/volume/data-mount.ts";
import { getConstraints, satisfiesConstraints } from "../../../scheduler/constraint.ts";
import type { Host } from "../../../scheduler/host.ts";
import type { Draft } from "../../store/draft.ts";
import { expandMounts, followsVolumes, getSlotTask, getTemplateNode, getVolumeNames } from "../../volume/copies.ts";
import { hasNoReportedFiles } from "../../volume/hints.ts";
import { type VolumeLocation, VolumeLocator } from "../../volume/locator.ts";
import { findReadDataNode, findUnsearchedReadPath, listReaderNodes } from "../../volume/readers.ts";
import { formatLostDataHint } from "../../volume/recovery.ts";
import { locksReplica } from "../../volume/replicas.ts";
import { listDataProblems } from "../../volume/slot-data.ts";
import type { PlanContext } from "../index/plan-context.ts";
import type { SlotKey } from "../index/slot-index.ts";
import { TasksBySlot } from "../index/tasks-by-slot.ts";
import { withBlockedReason } from "./blocked-reason.ts";

/** Lazily locates the volume data of a service's slots. */
export class SlotVolumeLocator {
  readonly #view: View;
  readonly #service: Service;
  readonly #tasksBySlot: Pick<TasksBySlot, "in">;
  readonly #locators = new Map<number | Task["spec"], VolumeLocator>();

  constructor(view: View, service: Service, places: Pick<TasksBySlot, "in">) {
    this.#view = view;
    this.#service = service;
    this.#tasksBySlot = places;
  }

  /**
   * Returns the node on which the slot's new task must run. If no such node is known yet, the scheduler calls `locate`
   * later.
   */
  of(slot: number): NodeId | undefined {
    const service = getServingService(this.#service);
    const { spec, specVersion } = service;
    const takeoverNode = findTakeoverNode(this.#view, spec, slot);
    if (takeoverNode !== undefined) return takeoverNode;
    if (!followsVolumes(this.#service) || !hasDataMounts(getSlotTask(this.#view, service, slot))) return undefined;
    const location = this.locate({ slot, spec: spec.TaskTemplate, specVersion });
    return location.kind === "node" ? location.nodeId : undefined;
  }

  locate({ slot, spec, specVersion }: Pick<Task, "slot" | "spec" | "specVersion">): VolumeLocation {
    const takeoverNode = findTakeoverNode(this.#view, this.#service.spec, slot);
    if (takeoverNode !== undefined) return { kind: "node", nodeId: takeoverNode };
    const key = specVersion === 0 ? spec : specVersion; // Release tasks and one-off tasks share a version, but not a spec.
    const locator = this.#locators.get(key) ?? new VolumeLocator(this.#view, this.#service, spec);
    this.#locators.set(key, locator);
    const tasks = this.#tasksBySlot.in(slot);
    const location = locator.locate(slot);
    if (location.kind !== "anywhere") return location;
    const path = findUnsearchedReadPath(this.#view, this.#service, spec);
    if (path !== undefined) return { kind: "wait", reason: `searching the nodes for ${path}`, isBrief: true };
    const nodeId =
      this.#findSharingNode(tasks, { spec, specVersion }) ?? findReadDataNode(this.#view, this.#service, spec);
    if (nodeId !== undefined) return { kind: "node", nodeId };
    const writerNode = this.#findUnreportedWriter(tasks, spec);
    if (writerNode !== undefined) {
      const reason = `waiting for the previous task on ${getHostname(writerNode)}, which may have written to its volumes`;
      return { kind: "wait", reason, isBrief: true };
    }
    const listPreferred = (): readonly NodeId[] => {
      const preferred = [
        ...this.#preferAnonymousVolumes(slot, specVersion),
        ...listReaderNodes(this.#view, this.#service),
        ...location.listPreferred(),
      ];
      if (preferred.length === 0) return preferred;
      // Do not prefer nodes on which this slot has already tried to start. A failed start leaves an empty volume behind,
      // which would otherwise draw every later attempt to the same node. A task with other volumes was no such attempt.
      const sources = listSources(spec);
      const attempts = tasks.filter((task) => listSources(task.spec).some((source) => sources.includes(source)));
      const triedNodes = new Set(attempts.map(({ nodeId }) => nodeId));
      return preferred.filter((id) => !triedNodes.has(id));
    };
    return { kind: "anywhere", listPreferred };
  }

  /**
   * The previous task may write its first files while it stops, so its successor prefers the same node. That does not
   * apply to a task that is meant to leave the node, or after a failed start.
   */
  #preferAnonymousVolumes(slot: number, specVersion: number): readonly NodeId[] {
    const replica = this.#view.replica(this.#service.id, slot);
    if (replica?.nodeId === undefined || !replica.mounts.some(({ kind }) => kind === "anonymous")) return [];
    const isLeaving = (task: Task): boolean =>
      task.specVersion === specVersion &&
      isLive(task) &&
      (task.replaces !== undefined || task.restart?.failedOn !== undefined) &&
      this.#view.task(task.replaces?.taskId ?? task.id)?.specVersion === specVersion;
    return this.#tasksBySlot.in(slot).some(isLeaving) ? [] : [replica.nodeId];
  }

  /**
   * Returns the node of an earlier task that was allowed to start with the same volumes, but has not reported whether it
   * did. If that node goes down, `trackVolumes` records the volumes instead.
   */
  #findUnreportedWriter(tasks: readonly Task[], spec: Task["spec"]): Node | undefined {
    const sources = listSources(spec);
    return tasks
      .filter((task) => mayBeRunning(task) && task.status.runningAt === undefined)
      .filter((task) => listSources(task.spec).some((source) => sources.includes(source)))
      .map(({ nodeId }) => (nodeId === undefined ? undefined : this.#view.node(nodeId)))
      .find((node) => node !== undefined && node.status.state !== "down");
  }

  /**
   * A replica, a release command and one-off tasks use their volumes at the same time. If one of them is about to create a volume, the
   * other must use the same node, or each would write to its own copy.
   */
  #findSharingNode(
    tasks: readonly Task[],
    { spec, specVersion }: Pick<Task, "spec" | "specVersion">,
  ): NodeId | undefined {
    const isRelease = specVersion === 0; // See `getReleaseOrCanaryFields`.
    const sources = listSources(spec);
    return tasks.find((other) => {
      const isSameKind = isCommand(other) === isRelease && other.role.kind !== "run" && !isRunSpec(spec);
      if (isSameKind || !isLive(other) || !isAssigned(other)) return false;
      const node = other.nodeId === undefined ? undefined : this.#view.node(other.nodeId);
      // A replica that cannot start must not block the update that moves it elsewhere.
      if (node === undefined || (other.restart !== undefined && !satisfiesConstraints(getConstraints(spec), node)))
        return false;
      return listSources(other.spec).some((source) => sources.includes(source));
    })?.nodeId;
  }
}

function listSources(spec: Task["spec"]): readonly string[] {
  return listSpecMounts(spec).map(({ name }) => name);
}

/** Pins an unscheduled task to the node that its volumes require. Returns the same object if nothing changes. */
export function withLocation(task: Task, location: VolumeLocation): Task {
  if (location.kind === "node") {
    const { nodeId } = location;
    return task.nodeId === nodeId ? task : { ...task, nodeId, homeId: nodeId };
  }
  if (location.kind === "anywhere") return task.homeId === undefined ? task : omit(task, ["nodeId", "homeId"]);
  // Keep `homeId`, so that no other slot claims the copy on that node.
  const unpinnedTask = task.nodeId === undefined ? task : omit(task, ["nodeId"]);
  if (task.status.state === "new") return unpinnedTask; // Keep the error that explains why the task has no address.
  return withBlockedReason(unpinnedTask, { kind: "noNode", filters: [], error: location.reason });
}

/**
 * Relocates pending tasks that are pinned to a node that no longer has their data. Returns the number of changed tasks,
 * or undefined if the cycle's budget ran out.
 */
export function relocateWaitingTasks(
  draft: Draft,
  service: Service,
  tasks: readonly Task[],
  { budget, clusterIndex }: PlanContext,
): number | undefined {
  if (service.removedAt !== undefined || !followsVolumes(service)) return 0;
  const volumeLocator = new SlotVolumeLocator(draft, service, new TasksBySlot(draft, service, clusterIndex));
  let changed = 0;
  for (const task of tasks) {
    if (task.homeId === undefined || task.nodeId === undefined || isAssigned(task) || !isLive(task)) continue;
    const next = withLocation(task, volumeLocator.locate(task));
    if (next === task) continue;
    if (!budget.spend(task)) return undefined;
    draft.put("task", next);
    changed += 1;
  }
  return changed;
}

/**
 * Whether the task is waiting for the node that holds its volume. The state of that node does not matter. The task
 * stops waiting only if the node leaves the swarm.
 */
export function isWaitingForVolumeNode(task: Task, service: Service, view: View): boolean {
  if (task.homeId === undefined || isAssigned(task)) return false;
  return isPinnedByVolumes(view, task, service) && view.node(task.homeId) !== undefined;
}

/** Whether the task's successor has to run on the same node. */
export function isPinnedByVolumes(view: View, task: Task, service: Service): boolean {
  const nodeId = task.nodeId ?? task.homeId;
  if (nodeId !== undefined && findTakeoverNode(view, service.spec, task.slot) === nodeId) return true;
  if (nodeId === undefined || !followsVolumes(service)) return false;
  if (findReadDataNode(view, service, task.spec) === nodeId) return true;
  return expandMounts(task, getTemplateNode(nodeId, view.node(nodeId))).some((mount) =>
    locksReplica(view, getServingService(service), mount, nodeId),
  );
}

/** Builds the user-facing reason why a task is waiting for its volume's node. */
export function explainVolumeWait(view: View, task: Task, { node }: Host, reason: string): string {
  const { status, spec } = node;
  const cause = status.state === "ready" ? availabilitySuffixes[spec.Availability] : `, which is ${status.state}`;
  if (findTakeoverNode(view, { Name: task.serviceName, Labels: task.serviceLabels }, task.slot) === node.id)
    return `the task replaces a container of Docker Compose on ${getHostname(node)}${cause ?? `: ${reason}`}`;
  if (!hasDataMounts(task))
    return `the task reads a host path of another service, whose data is on ${getHostname(node)}${cause ?? `: ${reason}`}; if every node has these files, set the label ${volumeAffinityLabel}=off`;
  const names = getVolumeNames(task, getTemplateNode(node.id, node));
  const subject =
    status.state === "down" && hasNoReportedFiles(view, names)
      ? `slot ${task.slot} may have volume data on ${getHostname(node)}`
      : describeVolumeNode([task.slot], node);
  return `${subject}${cause ?? `: ${reason}`}; ${formatVolumeWaitFix(view, task, node)}`;
}

function formatVolumeWaitFix(view: View, task: Task, node: Node): string {
  const { serviceName, serviceLabels: labels, slot } = task;
  const hostname = getHostname(node) || node.id;
  if (node.status.state === "down") {
    const names = getVolumeNames(task, getTemplateNode(node.id, node));
    return `bring ${hostname} back online; ${formatLostDataHint(view, { names, hostname, serviceName, labels, slot })}`;
  }
  if (node.status.state !== "ready") return `the task starts when ${hostname} is ready`;
  // The advice must not depend on other nodes, because their failure does not make the planner revisit this task.
  const isExcluded = !satisfiesConstraints(getConstraints(task.spec), node);
  const otherFix =
    node.spec.Availability === "active"
      ? `make ${hostname} eligible for the task`
      : `run "skein node update --availability active ${hostname}"`;
  const fix = isExcluded ? `change the constraints to include ${hostname}` : otherFix;
  if (task.jobIteration !== undefined || isCommand(task)) return fix;
  const names = getVolumeNames(task, getTemplateNode(node.id, node));
  // A move cannot copy a single file.
  if (names.some((name) => view.volume(volumeId(node.id, name))?.isFile === true)) return fix;
  const target = isExcluded ? " to a node that matches them" : "";
  return `${fix}, or move the data${target} with "skein service move ${serviceName} --slot ${slot} --to NODE"`;
}

/**
 * Returns the reasons why the volumes of the service's pending tasks cannot be located. The result is empty if any task
 * without a node is pending for a different reason. For a service without live tasks, the result is about its next tasks.
 */
export function getVolumeWaitReasons(service: Service, view: View): readonly string[] {
  if (!followsVolumes(service)) return [];
  if (![...view.tasksOfService(service.id)].some(isLive)) {
    const problems = listDataProblems(view, service);
    return problems.every((problem) => problem !== undefined) ? [...new Set(problems)] : [];
  }
  const slotTasks = Map.groupBy(view.tasksOfService(service.id), ({ slot }): SlotKey => slot);
  const volumeLocator = new SlotVolumeLocator(view, service, { in: (slot) => slotTasks.get(slot) ?? [] });
  const waiting = [...slotTasks.values()].flat().filter((task) => isLive(task) && task.nodeId === undefined);
  const reasons = waiting
    .map((task) => volumeLocator.locate(task))
    .flatMap((location) => (location.kind === "wait" ? [location.reason] : []));
  return reasons.length === waiting.length ? [...new Set(reasons)] : [];
}

/**
 * Maps each node that holds volume data to the slots that are waiting for that node. The result is empty if the service
 * also has a task that is pending for another reason.
 */
export function getSlotsAwaitingVolumeNode(service: Service, view: View): ReadonlyMap<NodeId, readonly number[]> {
  const waiting = [...view.tasksOfService(service.id)].filter((task) => isLive(task) && !isAssigned(task));
  const slots = new Map<NodeId, readonly number[]>();
  for (const task of waiting) {
    if (task.homeId === undefined || !isWaitingForVolumeNode(task, service, view)) return new Map();
    slots.set(
      task.homeId,
      [...(slots.get(task.homeId) ?? []), task.slot].sort((left, right) => left - right),
    );
  }
  return slots;
}

/** Formats a message such as `slot 2 has volume data on w1`. */
export function describeVolumeNode(slots: readonly number[], node: Node | undefined): string {
  const subject = slots.length === 1 ? `slot ${slots[0]} has` : `slots ${slots.join(", ")} have`;
  return `${subject} volume data on ${node?.description?.hostname ?? node?.id}`;
}

const availabilitySuffixes = { active: undefined, pause: ", which is paused", drain: ", which is drained" } as const;
