/** An order that the database has acknowledged. */
export interface Write {
  readonly at: number;
  readonly item: string;
}

/** A writer orders five times a second, so a shorter gap is no pause. */
const minPauseMs = 2_000;

/** Parses the log of writer.py. A power cut can leave an incomplete last line, to which the next writer appends. */
export function parseWrites(log: string): readonly Write[] {
  return [...log.matchAll(/^(\d+) ok (\S+)\n/gm)].map(([, at, item = ""]) => ({ at: Number(at), item }));
}

/** Returns the duration of each pause between `from` and `to`, including a pause that has not ended. */
export function findPauses(writes: readonly Write[], from: number, to: number): readonly number[] {
  const times = [from, ...writes.map(({ at }) => at).filter((at) => at > from && at < to), to];
  return times.slice(1).flatMap((at, index) => {
    const gapMs = at - (times[index] ?? at);
    return gapMs >= minPauseMs ? [gapMs] : [];
  });
}

/** Shows the pauses of the writer with the longest pause. */
export function formatPauses(pausesByWriter: readonly (readonly number[])[]): string {
  const [worst = []] = pausesByWriter.toSorted((left, right) => Math.max(0, ...right) - Math.max(0, ...left));
  return worst.length === 0 ? "none" : worst.map((ms) => `${(ms / 1_000).toFixed(1)} s`).join(" + ");
}

/** Shows the time from the start of a fault to the end of the last pause of any writer while the fault lasted. */
export function formatRecovery(writesByWriter: readonly (readonly Write[])[], from: number, to: number): string {
  const ends = writesByWriter.flatMap((writes) => {
    const times = [from, ...writes.map(({ at }) => at).filter((at) => at > from && at < to), to];
    return times.filter((at, index) => at - (times[index - 1] ?? at) >= minPauseMs);
  });
  if (ends.length === 0) return "at once";
  return ends.includes(to) ? "not before the end" : `${((Math.max(...ends) - from) / 1_000).toFixed(1)} s`;
}
