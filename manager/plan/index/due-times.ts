import { type Instant, never } from "../../../base/clock.ts";
import { Heap } from "../../../base/heap.ts";

/**
 * Timers for services, nodes and pending tasks. A timer triggers a reconciliation at a certain time, even if nothing
 * changes. The leader keeps the timers between planning cycles. A full replan rebuilds them from the cluster state.
 */
export class DueTimes {
  readonly #times = {
    service: new Map<string, Instant>(),
    node: new Map<string, Instant>(),
    place: new Map<string, Instant>(),
  };
  /** The heap may contain stale entries. `#times` holds the current due times. */
  #heap = new Heap<DueTimeEntry>(isEarlier);
  /** The number of entries added since the heap was last rebuilt. */
  #addedCount = 0;

  /** Sets a due time, or clears it if the time is `never`. Returns the previous due time. */
  set(kind: TimerKind, id: string, at: Instant): Instant {
    const times = this.#times[kind];
    const before = times.get(id) ?? never;
    if (at === before) return before;
    if (at === never) times.delete(id);
    else times.set(id, at);
    if (at !== never) this.#add({ kind, id, at });
    return before;
  }

  /**
   * Adds an entry, and periodically rebuilds the heap. Without the rebuild, a stale entry would stay in the heap until
   * its due time, which may be months away.
   */
  #add(entry: DueTimeEntry): void {
    this.#heap.push(entry);
    this.#addedCount += 1;
    if (this.#addedCount < 1_024 + 2 * (this.#times.service.size + this.#times.node.size)) return;
    this.#addedCount = 0;
    this.#heap = new Heap<DueTimeEntry>(isEarlier);
    for (const kind of ["service", "node", "place"] as const) {
      for (const [id, at] of this.#times[kind]) this.#heap.push({ kind, id, at });
    }
  }

  /** Returns the IDs whose timers are due, grouped by kind. An ID stays due until its timer is set again. */
  due(now: Instant): { readonly [Kind in TimerKind]: readonly string[] } {
    const due = { service: [] as string[], node: [] as string[], place: [] as string[] };
    const entries = new Map<string, DueTimeEntry>();
    for (let entry = this.#peekEarliest(); entry !== undefined && entry.at <= now; entry = this.#peekEarliest()) {
      this.#heap.pop();
      entries.set(`${entry.kind} ${entry.id}`, entry);
    }
    for (const entry of entries.values()) {
      due[entry.kind].push(entry.id);
      this.#heap.push(entry);
    }
    return due;
  }

  earliest(): Instant {
    return this.#peekEarliest()?.at ?? never;
  }

  /** Returns the earliest entry that is not stale. */
  #peekEarliest(): DueTimeEntry | undefined {
    for (let entry = this.#heap.first(); entry !== undefined; entry = this.#heap.first()) {
      if (this.#times[entry.kind].get(entry.id) === entry.at) return entry;
      this.#heap.pop();
    }
    return undefined;
  }
}

/**
 * The kind of work that a timer triggers. A "place" timer schedules pending tasks. It fires if the last planning cycle
 * freed an address, or ran out of budget while tasks were still pending.
 */
export type TimerKind = "service" | "node" | "place";

interface DueTimeEntry {
  readonly kind: TimerKind;
  readonly id: string;
  readonly at: Instant;
}

function isEarlier(left: DueTimeEntry, right: DueTimeEntry): boolean {
  return left.at < right.at;
}
