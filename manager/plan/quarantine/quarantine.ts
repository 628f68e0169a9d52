import { nextBackoffDelay } from "../../../base/backoff.ts";
import { type Instant, never } from "../../../base/clock.ts";
import { getMinimum } from "../../../base/collections.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { toPrintable } from "../../../base/printable.ts";
import type { Change, Rows, TableName } from "../../../model/cluster/view.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { Node } from "../../../model/node/node.ts";
import { isLive, type Task } from "../../../model/task/task.ts";
import { createPlaceholderNode } from "../../../scheduler/placeholder-node.ts";
import type { Draft } from "../../store/draft.ts";
import type { IndexedView } from "../../store/reads.ts";
import type { FaultyRow } from "../fault/unplannable.ts";
import { toCountableTask } from "./countable-task.ts";
import { MaskedDraft, MaskedView, type RowMask } from "./masked-view.ts";
import { getQuarantineReason } from "./reason.ts";

interface Entry {
  readonly reason: string;
  /**
   * The last retry delay. The delay doubles after each failure, because every retry replans the whole cluster, and that
   * is slow on a large cluster.
   */
  readonly delayMs: number;
  /**
   * While the object is quarantined, this is the time of the next retry. After the object is released, this is the time
   * at which the entry expires.
   */
  until: Instant;
  /** False while the planner is retrying the row. */
  isQuarantined: boolean;
  /**
   * True if the object was quarantined in the current cycle. A change to the object in the same cycle does not trigger
   * a retry, because the failed plan already included that change.
   */
  isNew: boolean;
}

const [delayMsMin, delayMsMax] = [10_000, 600_000];
/**
 * The maximum number of status messages that are updated per cycle. The limit applies separately to nodes and to tasks.
 */
const maxStatusUpdates = 100;

/**
 * Tracks the nodes and services that the planner skips because of corrupt data or a bug. A quarantined node keeps its
 * tasks and gets no new tasks. The planner never modifies a quarantined service or its tasks, but still counts the
 * resources that those tasks hold.
 */
export class Quarantine implements RowMask {
  readonly #entries = { node: new Map<string, Entry>(), service: new Map<string, Entry>() };
  readonly #countableTasks = new WeakMap<Task, { readonly task: Task | undefined }>();
  #base: { readonly of: IndexedView; readonly view: IndexedView } | undefined;

  /**
   * Releases objects from quarantine so that the planner tries them again. An object is released if its retry delay has
   * elapsed or if it was modified. Returns true if any object was released.
   */
  retry(changes: readonly Change[], now: Instant): boolean {
    if (this.#size === 0) return false;
    const due = new Set<Entry>();
    for (const entries of [this.#entries.node, this.#entries.service]) {
      for (const [id, entry] of entries) {
        if (entry.until > now) continue;
        if (entry.isQuarantined) due.add(entry);
        else entries.delete(id);
      }
    }
    for (const { table, id } of changes) {
      const entry = table === "node" || table === "service" ? this.#entries[table].get(id) : undefined;
      if (entry?.isQuarantined === true && !entry.isNew) due.add(entry);
    }
    for (const entry of due) {
      entry.isQuarantined = false;
      // Keep the entry for a while, so that the backoff increases if the row fails again.
      entry.until = now + 2 * entry.delayMs;
    }
    if (due.size > 0) this.#base = undefined;
    return due.size > 0;
  }

  /** Returns the transaction as the planner must see it, with quarantined objects hidden or replaced. */
  mask(draft: Draft): Draft {
    if (this.#listEntries().every(({ isQuarantined }) => !isQuarantined)) return draft;
    if (this.#base?.of !== draft.base) this.#base = { of: draft.base, view: new MaskedView(draft.base, this) };
    return new MaskedDraft(draft, this, this.#base.view);
  }

  /**
   * Quarantines nodes and services. Returns the reasons that are new, or undefined if all of the given objects were
   * already quarantined.
   */
  add(faultyRows: readonly FaultyRow[], view: IndexedView, now: Instant): readonly string[] | undefined {
    const newFaults = faultyRows.filter(({ table, id }) => !this.#isQuarantined(table, id));
    if (newFaults.length === 0) return undefined;
    this.#base = undefined;
    return newFaults.flatMap(({ table, id, cause, isLasting }) => {
      const before = this.#entries[table].get(id);
      const delayMs = nextBackoffDelay({ first: delayMsMin, max: delayMsMax }, before?.delayMs);
      const until = isLasting ? never : now + delayMs;
      const reason = toPrintable(`${getName(view, table, id)} is set aside: ${getErrorMessage(cause)}`);
      this.#entries[table].set(id, { reason, delayMs, until, isQuarantined: true, isNew: true });
      return before?.reason === reason ? [] : [reason];
    });
  }

  /** Call at the end of every planning cycle. */
  endCycle(): void {
    for (const entry of this.#listEntries()) entry.isNew = false;
  }

  /** The time of the next retry. */
  get next(): Instant {
    return getMinimum(this.#listEntries().map(({ isQuarantined, until }) => (isQuarantined ? until : never)));
  }

  /** Writes the quarantine reasons into the user-visible status fields, and clears outdated reasons. */
  writeReasons(draft: Draft): void {
    const nodes = [...draft.nodes()].filter(({ id, status }) =>
      needsUpdate(status?.message, this.#getReason("node", id)),
    );
    for (const node of nodes.slice(0, maxStatusUpdates)) {
      draft.put("node", { ...node, status: { ...node.status, message: this.#getReason("node", node.id) ?? "" } });
    }
    const tasks = [...draft.tasks()].filter((task) => {
      const { status, desiredState, serviceId } = task;
      if (status?.state === undefined || desiredState === undefined) return false;
      // Replace the previous error of a pending task, because that error no longer explains why the task is pending.
      return needsUpdate(
        getQuarantineReason(status.error) ?? "",
        isLive(task) ? this.#getReason("service", serviceId) : undefined,
      );
    });
    for (const task of tasks.slice(0, maxStatusUpdates)) {
      const { error: _, blocked: __, ...status } = task.status;
      const error = this.#getReason("service", task.serviceId);
      draft.put("task", { ...task, status: error === undefined ? status : { ...status, error } });
    }
  }

  maskRow<Name extends TableName>(table: Name, row: Rows[Name]): Rows[Name] | undefined {
    const reason = table === "node" ? this.#getReason("node", row.id) : undefined;
    // The casts are needed because TypeScript cannot infer the row type from the table name.
    if (reason !== undefined) return createPlaceholderNode(row as Node, reason) as Rows[Name];
    if (!this.isReadOnly(table, row)) return row;
    return table === "task" ? (this.#getCountableTask(row as Task) as Rows[Name] | undefined) : undefined;
  }

  isReadOnly<Name extends TableName>(table: Name, row: Rows[Name]): boolean {
    if (table === "task") return this.#isQuarantined("service", (row as Task).serviceId); // The cast is safe because the table is "task".
    return (table === "node" || table === "service") && this.#isQuarantined(table, row.id);
  }

  get #size(): number {
    return this.#entries.node.size + this.#entries.service.size;
  }

  #listEntries(): readonly Entry[] {
    return this.#size === 0 ? [] : [...this.#entries.node.values(), ...this.#entries.service.values()];
  }

  #isQuarantined(table: FaultyRow["table"], id: string): boolean {
    return this.#entries[table].get(id)?.isQuarantined === true;
  }

  #getReason(table: FaultyRow["table"], id: string): string | undefined {
    const entry = this.#entries[table].get(id);
    return entry?.isQuarantined === true ? entry.reason : undefined;
  }

  #getCountableTask(task: Task): Task | undefined {
    const known = this.#countableTasks.get(task) ?? { task: toCountableTask(task) };
    this.#countableTasks.set(task, known);
    return known.task;
  }
}

/**
 * Whether the status message of a node or task must be changed to `reason`. Messages unrelated to quarantine are kept.
 * A corrupt row may have no message at all.
 */
function needsUpdate(text: string | undefined, reason: string | undefined): boolean {
  const current = getQuarantineReason(text);
  return current !== reason && (text === "" || current !== undefined);
}

function getName(view: IndexedView, table: FaultyRow["table"], id: string): string {
  const node = table === "node" ? view.get("node", id) : undefined;
  const name: unknown = node === undefined ? view.get("service", id)?.spec?.Name : getHostname(node);
  return `${table} ${typeof name === "string" && name !== "" ? name : id}`;
}
