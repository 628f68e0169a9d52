import { SkeinError } from "../../base/error.ts";
import { soakSize } from "../../raft/test/soak.ts";

/**
 * A parser, and the length of text that it must bear. It is tried with texts of that length, and of ten times as much.
 */
export interface HardCase {
  readonly name: string;
  readonly length: number;
  /** If this returns a promise, it is awaited. */
  readonly parse: (text: string) => unknown;
  /** Shapes to try in addition to the common ones. */
  readonly shapes?: readonly Shape[];
  /** The error that the parser may throw; SkeinError by default. */
  readonly refusal?: abstract new (
    ...details: never[]
  ) => Error;
}

/** The middle is repeated until the text is long enough. */
type Shape = readonly [start: string, middle: string, end: string];

const middles = [
  ...' \t\n01aAé.,:;/\\-_+=%*@#&|"`$<>()[]{}',
  ...'😀 a. a- a: a/ a= a, 1, 0. :: {{ }} \\\\ \\" [[ {"a": %61'.split(" "),
];
/** Space, tab, and every sixth of the rest. */
const sample = middles.filter((_, index) => index < 2 || index % 6 === 0);

/**
 * The shapes that every parser is tried with, because somebody will send them. The ends make a pattern that has matched
 * so far backtrack.
 */
const common: readonly Shape[] = soakSize({ sample, full: middles }).flatMap((middle): readonly Shape[] => [
  ["", middle, ""],
  ["a", middle, "!\n"],
]);

/** Tries every shape. Calls `tell` before each attempt, so that the listener knows which one did not end. */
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
