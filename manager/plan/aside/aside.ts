import { nextBackoffDelay } from "../../../base/backoff.ts";
import { type Instant, never } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { minOf } from "../../../base/extremes.ts";
import { toPrintable } from "../../../base/printable.ts";
import type { Change, Rows, TableName } from "../../../model/cluster/view.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { Node } from "../../../model/node/node.ts";
import { isLive, type Task } from "../../../model/task/task.ts";
import { standInFor } from "../../../scheduler/stand-in.ts";
import type { Draft } from "../../store/draft.ts";
import type { IndexedView } from "../../store/reads.ts";
import type { Culprit } from "../fault/unplannable.ts";
import { type Cover, CoveredDraft, CoveredView } from "./covered.ts";
import { heldBy } from "./held.ts";

interface Entry {
  readonly why: string;
  /**
   * How long the last wait was. It doubles each time, because on a large cluster every attempt is slow: it looks at
   * everything.
   */
  readonly delayMs: number;
  /** While it is covered: when it is tried again. After that: when this entry is forgotten. */
  until: Instant;
  /** False while plans try the row again. */
  isCovered: boolean;
  /** Set aside in this turn: the row that the turn's inputs have written was tried already. */
  isNew: boolean;
}

const [delayMsMin, delayMsMax] = [10_000, 600_000];
/** How many nodes, and how many tasks, one turn tells why they are left alone. */
const toldMax = 100;

/**
 * Nodes and services that plans leave alone, because of what is in their rows or because of a bug. Such a node keeps
 * its tasks and gets no new ones. Of such a service plans see only what its tasks hold on their nodes, and the rows of
 * the service and its tasks stay as they are.
 */
export class Aside implements Cover {
  readonly #entries = { node: new Map<string, Entry>(), service: new Map<string, Entry>() };
  readonly #held = new WeakMap<Task, { readonly task: Task | undefined }>();
  #base: { readonly of: IndexedView; readonly view: IndexedView } | undefined;

  /** Lets plans try those again that have waited long enough or have another row now. True if there are any. */
  retry(changes: readonly Change[], now: Instant): boolean {
    if (this.#size === 0) return false;
    const due = new Set<Entry>();
    for (const entries of [this.#entries.node, this.#entries.service]) {
      for (const [id, entry] of entries) {
        if (entry.until > now) continue;
        if (entry.isCovered) due.add(entry);
        else entries.delete(id);
      }
    }
    for (const { table, id } of changes) {
      const entry = table === "node" || table === "service" ? this.#entries[table].get(id) : undefined;
      if (entry?.isCovered === true && !entry.isNew) due.add(entry);
    }
    for (const entry of due) {
      entry.isCovered = false;
      // The entry is kept for a while: if the row fails again later, it has to wait longer than the last time.
      entry.until = now + 2 * entry.delayMs;
    }
    if (due.size > 0) this.#base = undefined;
    return due.size > 0;
  }

  /** The draft as plans see it, without what is set aside. */
  cover(draft: Draft): Draft {
    if (this.#all().every(({ isCovered }) => !isCovered)) return draft;
    if (this.#base?.of !== draft.base) this.#base = { of: draft.base, view: new CoveredView(draft.base, this) };
    return new CoveredDraft(draft, this, this.#base.view);
  }

  /**
   * Sets nodes and services aside. Returns the reasons that were not known yet; undefined if all culprits are set aside
   * already.
   */
  add(culprits: readonly Culprit[], view: IndexedView, now: Instant): readonly string[] | undefined {
    const open = culprits.filter(({ table, id }) => !this.#isCovered(table, id));
    if (open.length === 0) return undefined;
    this.#base = undefined;
    return open.flatMap(({ table, id, cause, isLasting }) => {
      const before = this.#entries[table].get(id);
      const delayMs = nextBackoffDelay({ first: delayMsMin, max: delayMsMax }, before?.delayMs);
      const until = isLasting ? never : now + delayMs;
      const why = toPrintable(`${nameOf(view, table, id)} is set aside: ${getErrorMessage(cause)}`);
      this.#entries[table].set(id, { why, delayMs, until, isCovered: true, isNew: true });
      return before?.why === why ? [] : [why];
    });
  }

  /** To be called at the end of every turn. */
  settle(): void {
    for (const entry of this.#all()) entry.isNew = false;
  }

  /** When a node or service is to be tried again next. */
  get next(): Instant {
    return minOf(this.#all().map(({ isCovered, until }) => (isCovered ? until : never)));
  }

  /** Writes into the rows that users see what is set aside and why, and removes reasons that no longer hold. */
  tell(draft: Draft): void {
    const nodes = [...draft.nodes()].filter(({ id, status }) => isNews(status?.message, this.#why("node", id)));
    for (const node of nodes.slice(0, toldMax)) {
      draft.put("node", { ...node, status: { ...node.status, message: this.#why("node", node.id) ?? "" } });
    }
    const tasks = [...draft.tasks()].filter((task) => {
      const { status, desiredState, serviceId } = task;
      if (status?.state === undefined || desiredState === undefined) return false;
      // A waiting task's former error is replaced: it no longer says why the task waits.
      return isNews(asideIn(status.error) ?? "", isLive(task) ? this.#why("service", serviceId) : undefined);
    });
    for (const task of tasks.slice(0, toldMax)) {
      const { error: _, blocked: __, ...status } = task.status;
      const error = this.#why("service", task.serviceId);
      draft.put("task", { ...task, status: error === undefined ? status : { ...status, error } });
    }
  }

  seen<Name extends TableName>(table: Name, row: Rows[Name]): Rows[Name] | undefined {
    const why = table === "node" ? this.#why("node", row.id) : undefined;
    // The casts: TypeScript does not know that a table's name determines the type of its rows.
    if (why !== undefined) return standInFor(row as Node, why) as Rows[Name];
    if (!this.isKept(table, row)) return row;
    return table === "task" ? (this.#heldBy(row as Task) as Rows[Name] | undefined) : undefined;
  }

  isKept<Name extends TableName>(table: Name, row: Rows[Name]): boolean {
    if (table === "task") return this.#isCovered("service", (row as Task).serviceId); // Cast as in `seen`.
    return (table === "node" || table === "service") && this.#isCovered(table, row.id);
  }

  get #size(): number {
    return this.#entries.node.size + this.#entries.service.size;
  }

  #all(): readonly Entry[] {
    return this.#size === 0 ? [] : [...this.#entries.node.values(), ...this.#entries.service.values()];
  }

  #isCovered(table: Culprit["table"], id: string): boolean {
    return this.#entries[table].get(id)?.isCovered === true;
  }

  #why(table: Culprit["table"], id: string): string | undefined {
    const entry = this.#entries[table].get(id);
    return entry?.isCovered === true ? entry.why : undefined;
  }

  #heldBy(task: Task): Task | undefined {
    const known = this.#held.get(task) ?? { task: heldBy(task) };
    this.#held.set(task, known);
    return known.task;
  }
}

/** The text, if it says that something is set aside. */
export function asideIn(text: string | undefined): string | undefined {
  return typeof text === "string" && /^(node|service) .* is set aside: /.test(text) ? text : undefined;
}

/**
 * Whether a row's text has to be replaced. Texts about anything else stay, and a broken row may have no text at all.
 */
function isNews(text: string | undefined, why: string | undefined): boolean {
  const told = asideIn(text);
  return told !== why && (text === "" || told !== undefined);
}

function nameOf(view: IndexedView, table: Culprit["table"], id: string): string {
  const node = table === "node" ? view.get("node", id) : undefined;
  const name: unknown = node === undefined ? view.get("service", id)?.spec?.Name : getHostname(node);
  return `${table} ${typeof name === "string" && name !== "" ? name : id}`;
}
