import { type Instant, never } from "../../base/clock.ts";
import type { Id } from "../../base/id.ts";
import { Aside } from "../plan/aside/aside.ts";
import { blame } from "../plan/fault/blame.ts";
import type { UnplannableError } from "../plan/fault/unplannable.ts";
import { PlanCache } from "../plan/index/plan-cache.ts";
import { type Dirty, plan } from "../plan/plan.ts";
import type { Draft } from "../store/draft.ts";

const nothing: Dirty = { services: new Set(), nodes: new Set() };
/** How long to suspend planning after a plan fails for an unknown reason. */
const restMs = 10_000;

/**
 * Runs the planner incrementally, with a cache. The cache is valid only while every plan made with it has been
 * committed.
 */
export class Planning {
  readonly #aside = new Aside();
  #cache = new PlanCache();
  #dirty: Dirty = "everything";
  /** True while the last plan is neither committed nor known to be lost. */
  #open = false;
  /** Set while planning is suspended: the end time and the reason. */
  #rest: { readonly until: Instant; readonly why: string } | undefined;
  #draft: Draft | undefined;

  /**
   * Writes all consequences of the changes to the draft. Returns the time of the next plan. Throws UnplannableError.
   */
  plan(draft: Draft, options: { readonly now: Instant; readonly mint: <Kind extends string>() => Id<Kind> }): Instant {
    const { now } = options;
    if (draft.cluster() === undefined) return never;
    if (this.#rest !== undefined && now < this.#rest.until) return this.#rest.until;
    this.#draft = draft;
    if (this.#aside.retry(draft.changes(), now)) this.#forget();
    const covered = this.#aside.cover(draft);
    try {
      if (this.#open) this.#cache.undo(); // The last plan was part of an entry that was too large, so it was not proposed.
      this.#open = true;
      const { wakeAt } = plan(covered, { ...options, dirty: this.#dirty, cache: this.#cache });
      if (this.#dirty === "everything") this.#aside.tell(draft);
      return Math.min(wakeAt, this.#aside.next);
    } catch (error) {
      throw blame(error, covered);
    }
  }

  /**
   * Quarantines the rows that made the last plan fail. If those rows are unknown, suspends planning for a while.
   * Returns the messages to log.
   */
  setAside({ culprits, message }: UnplannableError, now: Instant): readonly string[] {
    const news = this.#draft === undefined ? undefined : this.#aside.add(culprits, this.#draft, now);
    this.#forget();
    if (news !== undefined) return news;
    const isSaid = this.#rest?.why === message;
    this.#rest = { until: now + restMs, why: message };
    return isSaid ? [] : [`${message}; scheduling is suspended and will be retried`];
  }

  /** Call when the last plan was committed or was empty. */
  committed(): void {
    this.#draft = undefined;
    if (!this.#open) return;
    this.#aside.settle();
    this.#rest = undefined;
    this.#open = false;
    this.#dirty = nothing;
  }

  /** Call when the last plan was not committed. Everything must then be replanned. */
  lost(): void {
    this.#draft = undefined;
    this.#aside.settle();
    this.#forget();
  }

  #forget(): void {
    this.#open = false;
    this.#cache = new PlanCache();
    this.#dirty = "everything";
  }
}
