import type { Instant } from "../../../base/clock.ts";
import type { Node } from "../../../model/node/node.ts";
import { asId } from "../../../model/shared/id.ts";
import { isLive, type Task } from "../../../model/task/task.ts";
import { mayBeMounted } from "../../../model/volume/copy-state.ts";
import { hasDataMounts } from "../../../model/volume/data-mount.ts";
import { movesVolumesOnDrain } from "../../../model/volume/move-labels.ts";
import { isMoveActive } from "../../../model/volume/switch.ts";
import type { Draft, Write } from "../../store/draft.ts";
import type { IndexedView } from "../../store/reads.ts";
import { PlanErrors } from "../fault/plan-errors.ts";
import { ClusterIndex } from "./cluster-index.ts";
import { DueTimes, type TimerKind } from "./due-times.ts";

/**
 * The planner state that the leader caches between planning cycles, so that a cycle has to process only the changes.
 * Each leader has its own cache. The cache is rebuilt if the outcome of a cycle is unknown.
 */
export class PlanCache {
  readonly dueTimes = new DueTimes();
  readonly #fullReconcileMaxTasks: number | undefined;
  #clusterIndex: ClusterIndex | undefined;
  #base: IndexedView | undefined;
  /** The writes of this planning cycle. They are kept so that the index can be rolled back. */
  #writes: Write[] = [];
  #timerChanges: { readonly kind: TimerKind; readonly id: string; readonly before: Instant }[] = [];
  /** True if an index update failed partway. The index is then inconsistent and must be rebuilt. */
  #isInconsistent = false;

  constructor(options: { readonly fullReconcileMaxTasks?: number } = {}) {
    this.#fullReconcileMaxTasks = options.fullReconcileMaxTasks;
  }

  /**
   * Starts a planning cycle: applies the uncommitted changes in `draft` to the index, and subscribes to further writes.
   * Throws UnplannableError.
   */
  begin(draft: Draft): ClusterIndex {
    // Restoring a snapshot replaces the state that the index was built from.
    if (this.#base !== draft.base || this.#isInconsistent) this.#clusterIndex = undefined;
    this.#base = draft.base;
    this.#isInconsistent = true;
    this.#writes = [];
    this.#timerChanges = [];
    const errors = new PlanErrors();
    const clusterIndex =
      this.#clusterIndex ??
      new ClusterIndex(draft.base, { fullReconcileMaxTasks: this.#fullReconcileMaxTasks, errors });
    this.#clusterIndex = clusterIndex;
    errors.check();
    clusterIndex.rows = draft;
    for (const { table, id, row: after } of draft.changes()) {
      // The cast is needed because TypeScript cannot infer that both rows match the table.
      const write = { table, id, before: draft.before(table, id), after } as Write;
      try {
        this.#applyWrite(clusterIndex, write);
      } catch (error) {
        if (write.table === "node") errors.add("node", id, error);
        else errors.add("service", write.table === "task" ? getServiceId(write) : id, error);
      }
    }
    errors.check();
    this.#isInconsistent = false;
    draft.onWrite((write) => this.#applyWrite(clusterIndex, write));
    return clusterIndex;
  }

  /** Schedules a service, a node or the pending tasks for reconciliation at the given time. */
  schedule(kind: TimerKind, id: string, at: Instant): void {
    this.#timerChanges.push({ kind, id, before: this.dueTimes.set(kind, id, at) });
  }

  /** Rolls back the index and the due times. Called when the Raft entry of the planning cycle was not committed. */
  undo(): void {
    const clusterIndex = this.#clusterIndex;
    for (const { kind, id, before } of this.#timerChanges.reverse()) this.dueTimes.set(kind, id, before);
    if (clusterIndex !== undefined && !this.#isInconsistent) {
      if (this.#base !== undefined) clusterIndex.rows = this.#base;
      for (const write of this.#writes.reverse()) updateIndex(clusterIndex, invertWrite(write));
      // Addresses allocated in this cycle are free again.
      clusterIndex.markAddressFreed();
      // The cycle that is being undone marked its reconciled slots as clean. Reconcile the affected services in full,
      // which is simpler than restoring the previous marks.
      clusterIndex.invalidateSlots(
        this.#timerChanges.filter(({ kind }) => kind === "service").map(({ id }) => asId(id)),
      );
    }
    this.#writes = [];
    this.#timerChanges = [];
  }

  #applyWrite(clusterIndex: ClusterIndex, write: Write): void {
    const wasInconsistent = this.#isInconsistent;
    this.#isInconsistent = true;
    this.#writes.push(write);
    updateIndex(clusterIndex, write);
    this.#isInconsistent = wasInconsistent;
  }
}

function getServiceId({ before, after }: Write & { readonly table: "task" }): string {
  return (after ?? before)?.serviceId ?? "";
}

function mayHaveReleasedVolumes(task: Task): boolean {
  return task.desiredState === "remove" || (hasDataMounts(task) && !isLive(task));
}

/** One node's report can make another node eligible for pending tasks. See `findFallbackManager`. */
function preventsFallback(node: Node | undefined): boolean {
  return node?.status?.state !== "down" && node?.description?.meshReach !== "none";
}

function updateIndex(clusterIndex: ClusterIndex, write: Write): void {
  switch (write.table) {
    case "task":
      clusterIndex.changeTask(write.before, write.after);
      if (write.after !== undefined && mayHaveReleasedVolumes(write.after)) clusterIndex.queue.wakeVolumeUsers();
      return;
    case "node":
      clusterIndex.changeNode(asId(write.id), write.after);
      if (preventsFallback(write.before) !== preventsFallback(write.after)) clusterIndex.queue.wake("all");
      clusterIndex.queue.wakeVolumeUsers();
      return;
    case "service":
      clusterIndex.changeService(write.before, write.after);
      // This and a move decide whether a pending task may start on its drained node. See `staysDuringDrain`.
      if (
        write.before &&
        write.after &&
        movesVolumesOnDrain(write.before.spec) !== movesVolumesOnDrain(write.after.spec)
      )
        clusterIndex.queue.wake("all");
      clusterIndex.queue.wakeVolumeUsers();
      return;
    case "replica":
      if (isMoveActive(write.before?.switch) !== isMoveActive(write.after?.switch)) clusterIndex.queue.wake("all");
      return;
    case "volume":
      clusterIndex.queue.wakeVolumeUsers();
      if (mayBeMounted(write.before) !== mayBeMounted(write.after)) clusterIndex.queue.wake("all");
      return;
    case "volumeReport":
      clusterIndex.queue.wakeVolumeUsers();
      return;
    case "standby":
      // The error of a task whose data is lost recommends a failover only while a complete copy exists.
      if (
        (write.before?.capturedAt === undefined) !== (write.after?.capturedAt === undefined) ||
        write.before?.isMissing !== write.after?.isMissing
      )
        clusterIndex.queue.wakeVolumeUsers();
      return;
    case "cluster":
      if (write.before?.encryption !== write.after?.encryption) clusterIndex.queue.wake("all");
      return;
    default:
      return;
  }
}

function invertWrite({ table, id, before, after }: Write): Write {
  // The cast is needed because TypeScript cannot infer that both rows match the table.
  return { table, id, before: after, after: before } as Write;
}
