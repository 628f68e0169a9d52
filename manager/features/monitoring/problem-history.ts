import type { Instant, MonotonicTime } from "../../../base/clock.ts";
import type { Problem } from "../../../model/api/live.ts";
import type { NotifiedProblem } from "../../../model/cluster/alert.ts";

/** A problem, a new level or a resolution must last this long, because deploys and restarts cause brief changes. */
const alertDelayMs = 30_000;

export interface CheckTime {
  readonly now: Instant;
  readonly monotonic: MonotonicTime;
}

interface Occurrence {
  readonly problem: Problem;
  readonly appearedAt: MonotonicTime;
  readonly levelChangedAt: MonotonicTime;
  /** The last check that did not find the problem. Absent if the first check found it. */
  readonly absentAt: MonotonicTime | undefined;
}

/** Decides which alerts are due. Delays use the monotonic clock, so a jump of the wall clock does not affect them. */
export class ProblemHistory {
  #occurrences = new Map<string, Occurrence>();
  #endedAt = new Map<string, MonotonicTime>();
  #time: CheckTime | undefined;

  /** Records one check. `endedIds` are the alerts whose problems are over. */
  record(problems: readonly Problem[], endedIds: readonly string[], time: CheckTime): void {
    const at = time.monotonic;
    const toOccurrence = (problem: Problem): Occurrence => {
      const before = this.#occurrences.get(problem.id);
      if (before === undefined) return { problem, appearedAt: at, levelChangedAt: at, absentAt: this.#time?.monotonic };
      return { ...before, problem, ...(before.problem.level !== problem.level && { levelChangedAt: at }) };
    };
    this.#occurrences = new Map(problems.map((problem) => [problem.id, toOccurrence(problem)]));
    this.#endedAt = new Map(endedIds.map((id) => [id, this.#endedAt.get(id) ?? at]));
    this.#time = time;
  }

  /**
   * Returns the problems that a webhook has not received at their current level. `sentToAny` are the open alerts of all
   * webhooks, which a new webhook receives at once.
   */
  listDue(sent: readonly NotifiedProblem[], sentToAny: readonly NotifiedProblem[]): readonly Problem[] {
    const now = this.#time?.now ?? 0;
    const isDue = ({ problem, appearedAt, levelChangedAt }: Occurrence): boolean => {
      const last = sent.find(({ id }) => id === problem.id);
      // An alert without a level may have been a warning, and a duplicate is better than a hidden outage.
      if (last !== undefined) return last.level !== problem.level && this.#hasLasted(levelChangedAt);
      if (this.#hasLasted(appearedAt) || sentToAny.some(({ id }) => id === problem.id)) return true;
      return problem.isContinuous === true && now - problem.since >= alertDelayMs;
    };
    return [...this.#occurrences.values()].filter(isDue).map(({ problem }) => problem);
  }

  /** Returns the problem's start. Many problems only estimate it from a row that may be much older. */
  getStart({ id, since }: Problem): Instant {
    const absentAt = this.#occurrences.get(id)?.absentAt;
    return absentAt === undefined ? since : Math.max(since, this.#toInstant(absentAt));
  }

  /** Returns the time at which the problem ended, once its resolution is due. */
  getEnd({ id }: NotifiedProblem): Instant | undefined {
    const endedAt = this.#endedAt.get(id);
    return endedAt !== undefined && this.#hasLasted(endedAt) ? this.#toInstant(endedAt) : undefined;
  }

  #hasLasted(since: MonotonicTime): boolean {
    return (this.#time?.monotonic ?? since) - since >= alertDelayMs;
  }

  #toInstant(at: MonotonicTime): Instant {
    const { now = 0, monotonic = 0 } = this.#time ?? {};
    return Math.round(now - (monotonic - at));
  }
}
