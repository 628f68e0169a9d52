import type { Sample } from "./paths.ts";

export interface PathSummary {
  readonly sent: number;
  readonly failed: number;
  /** The total length of the gaps between successful responses, without the gaps of at most a second. */
  readonly outageMs: number;
  /** Whether all requests of the last `stableMs` have succeeded. */
  readonly hasRecovered: boolean;
}

const maxGapMs = 1_000;
/** Long enough that requests are unlikely to miss one faulty replica of five by chance. */
export const stableMs = 8_000;

/** Summarizes the requests of one path that were sent from `start` to `end`. All of these requests must have ended. */
export function summarize(samples: readonly Sample[], start: number, end: number): PathSummary {
  const sent = samples.filter(({ sentAt }) => sentAt >= start && sentAt <= end);
  const recent = sent.filter(({ sentAt }) => sentAt >= end - stableMs);
  const isSuccess = ({ error }: Sample): boolean => error === undefined;
  const responses = sent.filter(isSuccess).map(({ endedAt }) => Math.min(endedAt, end));
  const times = [start, ...responses.sort((left, right) => left - right), end];
  const gaps = times.map((time, index) => time - (times[index - 1] ?? time));
  return {
    sent: sent.length,
    failed: sent.length - responses.length,
    outageMs: gaps.filter((gap) => gap > maxGapMs).reduce((sum, gap) => sum + gap, 0),
    hasRecovered: recent.length > 0 && recent.every(isSuccess),
  };
}
