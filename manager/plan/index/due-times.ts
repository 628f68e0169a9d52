import { type Instant, never } from "../../../base/clock.ts";
import { Heap } from "../../../base/heap.ts";

/**
 * When services, nodes and waiting tasks have to be looked at again even if nothing happens to them. The leader keeps
 * this cache of what the rows say between turns; planning "everything" builds it anew.
 */
export class DueTimes {
  readonly #times = {
    service: new Map<string, Instant>(),
    node: new Map<string, Instant>(),
    place: new Map<string, Instant>(),
  };
  /** May also hold outdated entries: only the times above count. */
  #line = new Heap<Entry>(isEarlier);
  /** The entries that `set` has added since the heap was last rebuilt. */
  #added = 0;

  /** Sets when something is due; `never` removes it. Returns the time that was set before. */
  set(kind: DueKind, id: string, at: Instant): Instant {
    const times = this.#times[kind];
    const before = times.get(id) ?? never;
    if (at === before) return before;
    if (at === never) times.delete(id);
    else times.set(id, at);
    if (at !== never) this.#add({ kind, id, at });
    return before;
  }

  /** An outdated entry stays in the heap until its time, which may be months away. So the heap is rebuilt now and then. */
  #add(entry: Entry): void {
    this.#line.push(entry);
    this.#added += 1;
    if (this.#added < 1_024 + 2 * (this.#times.service.size + this.#times.node.size)) return;
    this.#added = 0;
    this.#line = new Heap<Entry>(isEarlier);
    for (const kind of ["service", "node", "place"] as const) {
      for (const [id, at] of this.#times[kind]) this.#line.push({ kind, id, at });
    }
  }

  /** The ids that are due, by kind. They stay in until they are set anew. */
  due(now: Instant): { readonly [Kind in DueKind]: readonly string[] } {
    const due = { service: [] as string[], node: [] as string[], place: [] as string[] };
    const entries = new Map<string, Entry>();
    for (let entry = this.#first(); entry !== undefined && entry.at <= now; entry = this.#first()) {
      this.#line.pop();
      entries.set(`${entry.kind} ${entry.id}`, entry);
    }
    for (const entry of entries.values()) {
      due[entry.kind].push(entry.id);
      this.#line.push(entry);
    }
    return due;
  }

  earliest(): Instant {
    return this.#first()?.at ?? never;
  }

  /** The earliest entry that is not outdated. */
  #first(): Entry | undefined {
    for (let entry = this.#line.first(); entry !== undefined; entry = this.#line.first()) {
      if (this.#times[entry.kind].get(entry.id) === entry.at) return entry;
      this.#line.pop();
    }
    return undefined;
  }
}

/**
 * "place" stands for the waiting tasks: the last turn's budget ended before all were placed, or it has freed an
 * address.
 */
export type DueKind = "service" | "node" | "place";

interface Entry {
  readonly kind: DueKind;
  readonly id: string;
  readonly at: Instant;
}

function isEarlier(left: Entry, right: Entry): boolean {
  return left.at < right.at;
}
