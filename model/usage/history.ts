import type { Instant } from "../../base/clock.ts";
import { buildUsage, UsageTrack } from "./track.ts";
import type { PackedSeries, Span, Usage } from "./usage.ts";

export const minuteMs = 60_000;

/** The last hour is stored at 1-minute resolution, and the last day at 15-minute resolution. */
export const spans = {
  hour: { stepMs: minuteMs, steps: 60 },
  day: { stepMs: 15 * minuteMs, steps: 96 },
} as const satisfies Record<Span, object>;
const spanNames = ["hour", "day"] as const;

/** The maximum number of tasks in a node's usage history. Above this limit, the tasks that exited first are removed. */
export const maxSeries = 3_000;

type SeriesOwner = Pick<PackedSeries, "task" | "service">;
export type Series = SeriesOwner & Readonly<Record<Span, UsageTrack>>;

/** One day of resource usage for a host and its tasks. The node stores the history, and the leader keeps a copy. */
export class UsageHistory {
  readonly #series = new Map<string, Series>();

  series(): Iterable<Series> {
    return this.#series.values();
  }

  /** Records the usage for the last complete minute before `now`. */
  record(now: Instant, samples: readonly (SeriesOwner & { readonly usage: Usage })[]): void {
    this.expire(now);
    const minute = getStepNumber("hour", now - minuteMs);
    const quarterHourStep = getStepNumber("day", now - minuteMs);
    for (const entry of samples) {
      const { hour, day } = this.#getOrCreateSeries(entry);
      hour.set(minute, { usage: entry.usage, minutes: 1 });
      const { usage: mean, minutes } = day.get(quarterHourStep) ?? { usage: entry.usage, minutes: 0 };
      const usage = buildUsage((measure) => (mean[measure] * minutes + entry.usage[measure]) / (minutes + 1));
      day.set(quarterHourStep, { usage, minutes: minutes + 1 });
    }
    this.#evictOldest();
  }

  /** Returns all samples that may have been recorded at or after `since`. */
  pack(since: Instant): readonly PackedSeries[] {
    const minute = getStepNumber("hour", since - minuteMs);
    const quarterHourStep = getStepNumber("day", since - minuteMs);
    return [...this.#series.values()]
      .filter(({ day }) => day.end > quarterHourStep)
      .map(({ task, service, hour, day }) => ({
        task,
        service,
        hour: hour.pack(minute),
        day: day.pack(quarterHourStep),
      }));
  }

  merge(now: Instant, packed: readonly PackedSeries[]): void {
    this.expire(now);
    for (const entry of packed) {
      const series = this.#getOrCreateSeries(entry);
      for (const span of spanNames) series[span].merge(entry[span], ...getStepRange(span, now));
    }
    this.#evictOldest();
  }

  /** Drops expired samples. Also drops samples with a future timestamp, which exist if the clock was set back. */
  expire(now: Instant): void {
    const [hour, day] = [getStepRange("hour", now), getStepRange("day", now)];
    for (const series of this.#series.values()) {
      series.hour.trim(...hour);
      series.day.trim(...day);
      if (series.day.isEmpty) this.#series.delete(series.task);
    }
  }

  #evictOldest(): void {
    if (this.#series.size <= maxSeries) return;
    const seriesNewestFirst = [...this.#series.values()].sort((left, right) => right.day.end - left.day.end);
    for (const { task } of seriesNewestFirst.slice(maxSeries)) this.#series.delete(task);
  }

  #getOrCreateSeries({ task, service }: SeriesOwner): Series {
    const series = this.#series.get(task) ?? { task, service, hour: new UsageTrack(), day: new UsageTrack() };
    this.#series.set(task, series);
    return series;
  }
}

export function getStepNumber(span: Span, at: Instant): number {
  return Math.floor(at / spans[span].stepMs);
}

/**
 * Returns the range of time steps for the hour or day that ends at `now`. The range includes the current, incomplete
 * step.
 */
function getStepRange(span: Span, now: Instant): [from: number, to: number] {
  const step = getStepNumber(span, now);
  return [step - spans[span].steps, step + 1];
}
