import { SkeinError } from "../../base/error.ts";
import { soakSize } from "../../raft/test/soak.ts";

/** A parser and the input length that it must handle. It is tested at that length and at ten times that length. */
export interface HardCase {
  readonly name: string;
  readonly length: number;
  /** If this returns a promise, it is awaited. */
  readonly parse: (text: string) => unknown;
  /** Input patterns to try in addition to the common patterns. */
  readonly shapes?: readonly Shape[];
  /** The error type that the parser may throw. Defaults to SkeinError. */
  readonly refusal?: abstract new (
    ...details: never[]
  ) => Error;
}

/** The middle is repeated until the input is long enough. */
type Shape = readonly [start: string, middle: string, end: string];

const middles = [
  ...' \t\n01aAé.,:;/\\-_+=%*@#&|"`$<>()[]{}',
  ...'😀 a. a- a: a/ a= a, 1, 0. :: {{ }} \\\\ \\" [[ {"a": %61'.split(" "),
];
/** Space, tab, and every sixth remaining entry. */
const sample = middles.filter((_, index) => index < 2 || index % 6 === 0);

/**
 * The input patterns that every parser is tested with. The suffixes force a partially matched regular expression to
 * backtrack.
 */
const common: readonly Shape[] = soakSize({ sample, full: middles }).flatMap((middle): readonly Shape[] => [
  ["", middle, ""],
  ["a", middle, "!\n"],
]);

/** Tries every pattern. Calls `onAttempt` before each attempt, so that a hanging attempt can be identified. */
export async function tryHard(hard: HardCase, tell: (attempt: string) => void): Promise<readonly string[]> {
  const wrong: string[] = [];
  for (const length of [hard.length, hard.length * 10]) {
    for (const shape of [...common, ...(hard.shapes ?? [])]) {
      const attempt = `${hard.name}: ${JSON.stringify(shape)} in ${length} characters`;
      tell(attempt);
      const { refusal = SkeinError } = hard;
      try {
        await hard.parse(textOf(shape, length));
      } catch (error) {
        if (!(error instanceof refusal)) wrong.push(`${attempt} throws ${String(error).slice(0, 200)}`);
      }
    }
  }
  return wrong;
}

function textOf([start, middle, end]: Shape, length: number): string {
  const count = Math.ceil((length - start.length - end.length) / middle.length);
  return start + middle.repeat(Math.max(1, count)) + end;
}
