import type { TestLeader } from "../../manager/plan/scenario/leader.ts";
import type { AppliedChange, State } from "../../manager/store/state.ts";
import { type AffinityTerm, parseAffinity } from "../../model/labels/affinity.ts";
import { getNextRun, parseSchedule, type Schedule } from "../../model/labels/schedule.ts";
import { isStopped } from "../../model/labels/stopped.ts";
import { keepsVolumes } from "../../model/labels/volume-affinity.ts";
import { getServingService } from "../../model/release/hold.ts";
import type { JobRuns } from "../../model/service/job-run.ts";
import { getMode, type Service } from "../../model/service/service.ts";
import type { NodeId, ServiceId, TaskId } from "../../model/shared/id.ts";
import { times } from "../../model/shared/limit.ts";
import { compareStates, isLive, type Task } from "../../model/task/task.ts";
import { assertInvariant } from "./invariant.ts";

/**
 * Checks the invariants of Skein's extensions after every Raft entry. This class records history that the cluster state
 * does not contain. It records the node on which each replica slot ran, and the runs of scheduled jobs.
 */
export class ExtensionInvariants {
  /**
   * The node on which the newest task of each replica slot ran. Covers only the slots that a volume pins to a node.
   * Keyed by service, then by slot.
   */
  readonly #volumeNodes = new Map<ServiceId, Map<number, VolumeNode>>();
  /** The due time and the job iteration of every scheduled run, by service. */
  readonly #runs = new Map<ServiceId, Map<number, number>>();

  check({ state, now }: TestLeader, changes: readonly AppliedChange[]): void {
    for (const { change } of changes) if (change.table === "node" && change.row === undefined) this.#leave(change.id);
    for (const { change, before } of changes) {
      if (change.table === "service") {
        const old = before as Service | undefined; // The cast is safe because this is a service change.
        if (change.row === undefined || !keepsVolumes(getServingService(change.row).spec))
          this.#volumeNodes.delete(change.id as ServiceId);
        if (change.row !== undefined) this.#checkRuns(old, change.row, now);
      }
      if (change.table === "task" && change.row !== undefined) {
        const old = before as Task | undefined; // The cast is safe because this is a task change.
        if (isPlaced(change.row) && (old === undefined || !isPlaced(old))) this.#checkPlace(state, change.row);
      }
    }
    for (const { change } of changes)
      if (change.table === "task" && change.row) this.#recordVolumeNode(state, change.row);
    for (const service of state.services()) if (service.runs !== undefined) checkNothingDue(service, now);
  }

  #checkPlace(state: State, task: Task): void {
    const service = state.service(task.serviceId);
    if (service === undefined || service.removedAt !== undefined || task.nodeId === undefined) return;
    checkAffinity(state, service, task, task.nodeId);
    const volumeNode = hasNumberedSlots(service) ? this.#volumeNodes.get(service.id)?.get(task.slot) : undefined;
    const exists = volumeNode === undefined || volumeNode.nodeId === task.nodeId;
    assertInvariant(exists, `${task.id} was placed on ${task.nodeId}, but its volume is on ${volumeNode?.nodeId}`);
  }

  #recordVolumeNode(state: State, { id, meta, serviceId, slot, nodeId, spec, status }: Task): void {
    const service = state.service(serviceId);
    if (service === undefined || nodeId === undefined || status.runningAt === undefined) return;
    // A task from before the service got its volume has written no data.
    if ((spec.ContainerSpec.Mounts ?? []).length === 0) return;
    if (
      !hasNumberedSlots(service) ||
      !keepsVolumes(getServingService(service).spec) ||
      state.node(nodeId) === undefined
    )
      return;
    const volumeNodesBySlot = this.#volumeNodes.get(serviceId) ?? new Map<number, VolumeNode>();
    const known = volumeNodesBySlot.get(slot);
    const isNewer =
      known === undefined || known.at < meta.createdAt || (known.at === meta.createdAt && known.task <= id);
    if (isNewer)
      this.#volumeNodes.set(serviceId, volumeNodesBySlot.set(slot, { nodeId, at: meta.createdAt, task: id }));
  }

  #leave(node: string): void {
    for (const volumeNodesBySlot of this.#volumeNodes.values()) {
      for (const [slot, volumeNode] of volumeNodesBySlot)
        if (volumeNode.nodeId === node) volumeNodesBySlot.delete(slot);
    }
  }

  /**
   * Checks that each scheduled time is handled exactly once. The job must either run, or record why the run was
   * skipped.
   */
  #checkRuns(old: Service | undefined, service: Service, now: number): void {
    if (service.runs === undefined) return;
    const begun = this.#runs.get(service.id) ?? new Map<number, number>();
    for (const { due, iteration } of service.runs.history) {
      if (iteration === undefined) continue;
      assertInvariant([undefined, iteration].includes(begun.get(due)), `${service.spec.Name} ran twice for ${due}`);
      begun.set(due, iteration);
    }
    this.#runs.set(service.id, begun);
    const schedule = parseSchedule(service.spec.Labels);
    if (schedule === undefined || old?.runs === undefined) return;
    // Skip the check if the spec has changed, because the new spec may have a different schedule.
    if (JSON.stringify(old.spec) !== JSON.stringify(service.spec)) return;
    checkDueTimeHandled(service, { before: old.runs, after: service.runs, schedule, now });
  }
}

interface VolumeNode {
  readonly nodeId: NodeId;
  readonly at: number;
  readonly task: TaskId;
}

function isPlaced(task: Task): boolean {
  return compareStates(task.status.state, "assigned") >= 0 && task.gatewayAddress !== undefined;
}

function hasNumberedSlots({ spec }: Service): boolean {
  const { kind } = getMode(spec.Mode);
  return kind === "replicated" || kind === "replicated-job";
}

/**
 * Checks that a task's placement satisfies the task's own affinity rules. The placement must also satisfy the affinity
 * rules of the other services on the node.
 */
function checkAffinity(state: State, service: Service, task: Task, node: NodeId): void {
  const otherTasks = [...state.tasksOfNode(node)].filter(
    (other) => other.id !== task.id && isLive(other) && isPlaced(other),
  );
  const exists = (id: ServiceId | undefined): boolean => otherTasks.some(({ serviceId }) => serviceId === id);
  // Ignore the task that is being replaced, because it will not run at the same time as its replacement.
  const staying = otherTasks.filter(({ id }) => id !== task.startAfterTask);
  const isFree = (id: ServiceId): boolean => !staying.some(({ serviceId }) => serviceId === id);
  for (const term of getRequiredAffinities(service)) {
    const found = resolveService(state, term);
    const isMet = term.isTogether ? exists(found?.id) : found === undefined || isFree(found.id);
    assertInvariant(isMet, `${task.id} of ${service.spec.Name} violates its affinity rule on ${node}`);
  }
  for (const other of staying) {
    const neighbour = state.service(other.serviceId);
    if (neighbour === undefined || neighbour.removedAt !== undefined) continue;
    const isRepelled = getRequiredAffinities(neighbour).some(
      (term) => !term.isTogether && resolveService(state, term)?.id === service.id,
    );
    assertInvariant(!isRepelled, `${task.id} violates the anti-affinity rule of ${neighbour.spec.Name}`);
  }
}

function getRequiredAffinities({ spec }: Service): readonly AffinityTerm[] {
  return parseAffinity(spec.Labels)?.needs ?? [];
}

function resolveService(state: State, { names }: AffinityTerm): Service | undefined {
  return names.flatMap((name) => state.serviceByName(name) ?? [])[0];
}

function checkNothingDue({ spec, runs, removedAt }: Service, now: number): void {
  const schedule = parseSchedule(spec.Labels);
  if (removedAt !== undefined || schedule === undefined || schedule.suspend || isStopped(spec)) return;
  assertInvariant((runs?.due ?? now + 1) > now, `${spec.Name} has been due since ${runs?.due} but has not run`);
}

/** Checks that a scheduled run was handled correctly when its due time passed or when it left the queue. */
function checkDueTimeHandled(
  { spec: { Name: name } }: Service,
  runs: { readonly before: JobRuns; readonly after: JobRuns; readonly schedule: Schedule; readonly now: number },
): void {
  const { before, after, schedule, now } = runs;
  const { due: first, queued } = before;
  const has = (due: number) => after.history.some((run) => run.due === due) || after.queued === due;
  const hasRun = (due: number) => after.history.some((run) => run.due === due && run.iteration !== undefined);
  if (queued !== undefined && after.queued !== queued)
    assertInvariant(hasRun(queued), `${name} lost the queued run for ${queued}`);
  if (first === undefined || first === after.due) return;
  assertInvariant(has(first), `${name} has no record for the due time ${first}`);
  assertInvariant(
    after.due === getNextRun(schedule, now),
    `${name} is due at ${after.due}, not at the next time after ${now}`,
  );
  const last = getLastDueTime(schedule, first, now);
  const isLate = now - last > (schedule.misfire === "skip" ? times.misfireMs : times.misfireMaxMs);
  const isMissed = after.history.some((run) => run.due === last && run.outcome === "missed");
  assertInvariant(isLate || (has(last) && !isMissed), `${name} missed the run of ${last} at ${now}`);
}

/** Returns the latest due time between `first` and now. */
function getLastDueTime(schedule: Schedule, first: number, now: number): number {
  let last = first;
  for (let next = getNextRun(schedule, last); next !== undefined && next <= now; next = getNextRun(schedule, last))
    last = next;
  return last;
}
