import { type Instant, never } from "../../../base/clock.ts";
import type { Id } from "../../../base/id.ts";
import { findFaultyRows } from "../../plan/fault/faulty-rows.ts";
import type { UnplannableError } from "../../plan/fault/unplannable.ts";
import { PlanCache } from "../../plan/index/plan-cache.ts";
import { type DirtySet, plan } from "../../plan/plan.ts";
import { Quarantine } from "../../plan/quarantine/quarantine.ts";
import type { Draft } from "../../store/draft.ts";

const nothingDirty: DirtySet = { services: new Set(), nodes: new Set() };
/** How long to suspend planning after a plan fails for an unknown reason. */
const suspensionMs = 10_000;

/**
 * Runs the planner incrementally, with a cache. The cache is valid only while every plan made with it has been
 * committed.
 */
export class IncrementalPlanner {
  readonly #quarantine = new Quarantine();
  #cache = new PlanCache();
  #dirty: DirtySet = "everything";
  /** True while the outcome of the last plan is unknown: it has been neither committed nor reported as lost. */
  #isPlanPending = false;
  /** Set while planning is suspended: the end time and the reason. */
  #suspension: { readonly until: Instant; readonly reason: string } | undefined;
  #draft: Draft | undefined;

  /**
   * Runs the planner on the uncommitted changes in `draft`, and adds its results to the draft. Returns when to plan
   * next. Throws UnplannableError.
   */
  plan(draft: Draft, options: { readonly now: Instant; readonly mint: <Kind extends string>() => Id<Kind> }): Instant {
    const { now } = options;
    if (draft.cluster() === undefined) return never;
    if (this.#suspension !== undefined && now < this.#suspension.until) return this.#suspension.until;
    this.#draft = draft;
    if (this.#quarantine.retry(draft.changes(), now)) this.#resetCache();
    const maskedDraft = this.#quarantine.mask(draft);
    try {
      // A plan that is still pending here was never proposed, because its Raft entry was too large. Undo that plan's
      // cache updates.
      if (this.#isPlanPending) this.#cache.undo();
      this.#isPlanPending = true;
      const { wakeAt } = plan(maskedDraft, { ...options, dirty: this.#dirty, cache: this.#cache });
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
    const isLogged = this.#suspension?.reason === message;
    this.#suspension = { until: now + suspensionMs, reason: message };
    return isLogged ? [] : [`${message}; scheduling is suspended and will be retried`];
  }

  /** Call when the last plan was committed or was empty. */
  markCommitted(): void {
    this.#draft = undefined;
    if (!this.#isPlanPending) return;
    this.#quarantine.endCycle();
    this.#suspension = undefined;
    this.#isPlanPending = false;
    this.#dirty = nothingDirty;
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
