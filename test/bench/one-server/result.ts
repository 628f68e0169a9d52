/** The time until each side accepted an order again. Undefined if that did not happen within `limitMs`. */
export interface Result {
  readonly plainMs: number | undefined;
  readonly skeinMs: number | undefined;
}

export const limitMs = 60_000;
const targetMs = 5_000;

export const columns = ["case", "plain", "Skein", "difference", `at most ${targetMs / 1_000} s`] as const;

/** Returns the cells that follow the name of the case. */
export function formatResult({ plainMs, skeinMs }: Result): readonly string[] {
  const times = [plainMs, skeinMs].map((ms) =>
    ms === undefined ? `not within ${limitMs / 1_000} s` : formatSeconds(ms),
  );
  if (skeinMs === undefined) return [...times, "-", plainMs === undefined ? "-" : "no"];
  if (plainMs === undefined) return [...times, "-", "yes"];
  const differenceMs = skeinMs - plainMs;
  return [
    ...times,
    `${differenceMs > 0 ? "+" : ""}${formatSeconds(differenceMs)}`,
    differenceMs <= targetMs ? "yes" : "no",
  ];
}

function formatSeconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}
