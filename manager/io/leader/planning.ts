import { type Instant, never } from "../../../base/clock.ts";
import type { Pausable } from "../../../base/pausable.ts";
import type { Id } from "../../../model/shared/id.ts";
import { findFaultyRows } from "../../plan/fault/faulty-rows.ts";
import type { UnplannableError } from "../../plan/fault/unplannable.ts";
import { PlanCache } from "../../plan/index/plan-cache.ts";
import { type DirtySet, planPausably } from "../../plan/plan.ts";
import { Quarantine } from "../../plan/quarantine/quarantine.ts";
import type { Draft } from "../../store/draft.ts";

const emptyDirtySet: DirtySet = { services: new Set(), nodes: new Set() };
/** How long to suspend planning after a plan fails for an unknown reason. */
const suspensionMs = 10_000;

/**
 * Runs the planner incrementally, using a cache. The cache is valid only as long as every plan that was computed with
 * the cache gets committed.
 */
export class IncrementalPlanner {
  readonly #quarantine = new Quarantine();
  #cache = new PlanCache();
  #dirty: DirtySet = "everything";
  /**
   * True while the outcome of the last plan is unknown. The outcome is known once the plan has been committed or
   * reported as lost.
   */
  #isPlanPending = false;
  /** The end time of the planning suspension, and its reason. Undefined while planning is not suspended. */
  #suspension: { readonly until: Instant; readonly reason: string } | undefined;
  #draft: Draft | undefined;

  /**
   * Runs the planner on the uncommitted changes in `draft`, and writes the results to `draft`. Returns the time of the
   * next planning cycle. Throws UnplannableError.
   */
  *plan(
    draft: Draft,
    options: { readonly now: Instant; readonly mint: <Kind extends string>() => Id<Kind> },
  ): Pausable<Instant> {
    const { now } = options;
    if (draft.cluster() === undefined) return never;
    if (this.#suspension !== undefined && now < this.#suspension.until) return this.#suspension.until;
    this.#draft = draft;
    if (this.#quarantine.retry(draft.changes(), now)) this.#resetCache();
    const maskedDraft = this.#quarantine.mask(draft);
    try {
      // If the previous plan is still pending here, it was never proposed because its Raft entry was too large. Undo
      // the cache updates of that plan.
      if (this.#isPlanPending) this.#cache.undo();
      this.#isPlanPending = true;
      const { wakeAt } = yield* planPausably(maskedDraft, { ...options, dirty: this.#dirty, cache: this.#cache });
      if (this.#dirty === "everything") this.#quarantine.writeReasons(draft);
      return Math.min(wakeAt, this.#quarantine.next);
    } catch (error) {
      throw findFaultyRows(error, maskedDraft);
    }
  }

  /**
   * Quarantines the nodes and services that made the last plan fail. If the cause is unknown, suspends planning for a
   * while. Returns the messages to log.
   */
  quarantine({ faultyRows: culprits, message }: UnplannableError, now: Instant): readonly string[] {
    const messages = this.#draft === undefined ? undefined : this.#quarantine.add(culprits, this.#draft, now);
    this.#resetCache();
    if (messages !== undefined) return messages;
    const isAlreadyLogged = this.#suspension?.reason === message;
    this.#suspension = { until: now + suspensionMs, reason: message };
    return isAlreadyLogged ? [] : [`${message}; scheduling is suspended and will be retried`];
  }

  /** Call when the last plan was committed or was empty. */
  markCommitted(): void {
    this.#draft = undefined;
    if (!this.#isPlanPending) return;
    this.#quarantine.endCycle();
    this.#suspension = undefined;
    this.#isPlanPending = false;
    this.#dirty = emptyDirtySet;
  }

  /** Call when the last plan was not committed. Everything must then be replanned. */
  markLost(): void {
    this.#draft = undefined;
    this.#quarantine.endCycle();
    this.#resetCache();
  }

  #resetCache(): void {
    this.#isPlanPending = false;
    this.#cache = new PlanCache();
    this.#dirty = "everything";
  }
}
