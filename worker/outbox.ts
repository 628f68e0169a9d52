import type { TaskId } from "../model/shared/id.ts";
import type { TaskReport } from "../model/task/assignment.ts";

interface OutboxEntry {
  readonly report: TaskReport;
  /** The sequence number of the message that carried the report. Undefined if it has not been sent yet. */
  readonly sequence?: number;
}

/**
 * Keeps reports until the leader has committed them. Only the latest report of each task is kept, because a task's
 * state only moves forward.
 */
export class Outbox {
  readonly #entries = new Map<TaskId, OutboxEntry>();
  readonly #unsentTaskIds = new Set<TaskId>();
  #sequence = 0;

  add(report: TaskReport): void {
    this.#entries.set(report.taskId, { report });
    this.#unsentTaskIds.add(report.taskId);
  }

  /** Returns the next message, with at most `max` unsent reports that are due. Returns undefined if there are none. */
  next(
    max: number,
    isDue: (report: TaskReport) => boolean,
  ): { readonly sequence: number; readonly reports: readonly TaskReport[] } | undefined {
    const sequence = this.#sequence + 1;
    const reports: TaskReport[] = [];
    for (const id of this.#unsentTaskIds) {
      if (reports.length === max) break;
      const report = this.#entries.get(id)?.report;
      if (report !== undefined && !isDue(report)) continue;
      this.#unsentTaskIds.delete(id);
      if (report === undefined) continue;
      this.#entries.set(id, { report, sequence });
      reports.push(report);
    }
    if (reports.length === 0) return undefined;
    this.#sequence = sequence;
    return { sequence, reports };
  }

  /** Drops the reports in all messages up to this sequence number, because the leader has committed them. */
  acknowledge(sequence: number): void {
    for (const [id, entry] of this.#entries) {
      if (entry.sequence !== undefined && entry.sequence <= sequence) this.#entries.delete(id);
    }
  }

  /** Begins a new session with the current report of every task. All previously queued reports are dropped. */
  restart(current: readonly TaskReport[]): void {
    this.#entries.clear();
    this.#unsentTaskIds.clear();
    for (const report of current) this.add(report);
  }

  has(id: TaskId): boolean {
    return this.#entries.has(id);
  }

  /** The number of uncommitted reports. */
  get size(): number {
    return this.#entries.size;
  }
}
