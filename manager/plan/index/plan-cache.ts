import type { Instant } from "../../../base/clock.ts";
import { asId } from "../../../base/id.ts";
import { isMeshEncrypted } from "../../../model/network/encryption.ts";
import type { Draft, Write } from "../../store/draft.ts";
import type { IndexedView } from "../../store/reads.ts";
import { Mistakes } from "../fault/mistakes.ts";
import { ClusterIndex } from "./cluster-index.ts";
import { type DueKind, DueTimes } from "./due-times.ts";

/**
 * What a leader keeps between turns so that a turn looks only at what changed. It is only a cache of the rows. Each
 * leadership has its own, and builds it anew when it is unknown whether a turn was committed.
 */
export class PlanCache {
  readonly dueTimes = new DueTimes();
  readonly #wholeMax: number | undefined;
  #clusterIndex: ClusterIndex | undefined;
  #base: IndexedView | undefined;
  /** The rows that this turn has written, so that the index can be taken back to the rows before. */
  #written: Write[] = [];
  #planned: { readonly kind: DueKind; readonly id: string; readonly before: Instant }[] = [];
  /**
   * An update of the index failed half-way: it fits neither the rows before nor the new ones, and has to be made anew.
   */
  #isTorn = false;

  constructor(options: { readonly wholeMax?: number } = {}) {
    this.#wholeMax = options.wholeMax;
  }

  /** Begins a turn: the index is brought up to the draft, and follows every write to it. Throws UnplannableError. */
  begin(draft: Draft): ClusterIndex {
    // After a snapshot was restored the rows are others than those that were counted.
    if (this.#base !== draft.base || this.#isTorn) this.#clusterIndex = undefined;
    this.#base = draft.base;
    this.#isTorn = true;
    this.#written = [];
    this.#planned = [];
    const mistakes = new Mistakes();
    const clusterIndex = this.#clusterIndex ?? new ClusterIndex(draft.base, { wholeMax: this.#wholeMax, mistakes });
    this.#clusterIndex = clusterIndex;
    mistakes.check();
    clusterIndex.rows = draft;
    for (const { table, id, row: after } of draft.changes()) {
      // The cast: both rows come from the table that is named beside them, which TypeScript cannot see.
      const write = { table, id, before: draft.before(table, id), after } as Write;
      try {
        this.#take(clusterIndex, write);
      } catch (error) {
        if (write.table === "node") mistakes.add("node", id, error);
        else mistakes.add("service", write.table === "task" ? serviceOf(write) : id, error);
      }
    }
    mistakes.check();
    this.#isTorn = false;
    draft.onWrite((write) => this.#take(clusterIndex, write));
    return clusterIndex;
  }

  /** Has a service, a node or the waiting tasks looked at again at that time. */
  schedule(kind: DueKind, id: string, at: Instant): void {
    this.#planned.push({ kind, id, before: this.dueTimes.set(kind, id, at) });
  }

  /** The turn's entry was not committed: takes the index and the due times back to what they were before it. */
  undo(): void {
    const clusterIndex = this.#clusterIndex;
    for (const { kind, id, before } of this.#planned.reverse()) this.dueTimes.set(kind, id, before);
    if (clusterIndex !== undefined && !this.#isTorn) {
      if (this.#base !== undefined) clusterIndex.rows = this.#base;
      for (const write of this.#written.reverse()) follow(clusterIndex, reversed(write));
      // An address that was given away in this turn is free again.
      clusterIndex.addressFreed();
      // The turn has unmarked the slots that it reconciled. Reconciling all slots again is simpler than remembering
      // which.
      clusterIndex.forgetOrder(this.#planned.filter(({ kind }) => kind === "service").map(({ id }) => asId(id)));
    }
    this.#written = [];
    this.#planned = [];
  }

  #take(clusterIndex: ClusterIndex, write: Write): void {
    const wasTorn = this.#isTorn;
    this.#isTorn = true;
    this.#written.push(write);
    follow(clusterIndex, write);
    this.#isTorn = wasTorn;
  }
}

function serviceOf({ before, after }: Write & { readonly table: "task" }): string {
  return (after ?? before)?.serviceId ?? "";
}

function follow(clusterIndex: ClusterIndex, write: Write): void {
  switch (write.table) {
    case "task":
      clusterIndex.changeTask(write.before, write.after);
      // A task of a removed service may have released a volume.
      if (write.after?.desiredState === "remove") clusterIndex.queue.wakeVolumeUsers();
      return;
    case "node":
      clusterIndex.changeNode(asId(write.id), write.after);
      clusterIndex.queue.wakeVolumeUsers();
      return;
    case "service":
      clusterIndex.changeService(write.before, write.after);
      clusterIndex.queue.wakeVolumeUsers();
      return;
    case "volume":
    case "volumeReport":
      clusterIndex.queue.wakeVolumeUsers();
      return;
    case "cluster":
      if (isMeshEncrypted(write.before) !== isMeshEncrypted(write.after)) clusterIndex.queue.wake("all");
      return;
    default:
      return;
  }
}

function reversed({ table, id, before, after }: Write): Write {
  return { table, id, before: after, after: before } as Write; // Cast as in `begin`.
}
