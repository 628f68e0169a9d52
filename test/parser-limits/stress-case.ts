import { SkeinError } from "../../model/shared/error.ts";
import { soakSize } from "../../raft/test/soak.ts";

/**
 * A parser, and the input length that the parser must handle. The parser is tested with inputs of that length, and with
 * inputs that are ten times longer.
 */
export interface StressCase {
  readonly name: string;
  readonly length: number;
  /** If this returns a promise, it is awaited. */
  readonly parse: (text: string) => unknown;
  /** Input patterns to try in addition to the common patterns. */
  readonly patterns?: readonly InputPattern[];
  /** The error type that the parser may throw. Defaults to SkeinError. */
  readonly expectedError?: abstract new (
    ...details: never[]
  ) => Error;
}

/** An input pattern. `middle` is repeated until the input is long enough. */
type InputPattern = readonly [start: string, middle: string, end: string];

const middles = [
  ...' \t\n01aAé.,:;/\\-_+=%*@#&|"`$<>()[]{}',
  ...'😀 a. a- a: a/ a= a, 1, 0. :: {{ }} \\\\ \\" [[ {"a": %61'.split(" "),
];
/** The default subset: space, tab, and every sixth entry of `middles`. */
const sample = middles.filter((_, index) => index < 2 || index % 6 === 0);

/**
 * The input patterns that every parser is tested with. The suffixes force a partially matched regular expression to
 * backtrack.
 */
const commonPatterns: readonly InputPattern[] = soakSize({ sample, full: middles }).flatMap(
  (middle): readonly InputPattern[] => [
    ["", middle, ""],
    ["a", middle, "!\n"],
  ],
);

/** Tries every pattern. Calls `onAttempt` before each attempt, so that a hanging attempt can be identified. */
export async function runStressCase(
  stressCase: StressCase,
  onAttempt: (attempt: string) => void,
): Promise<readonly string[]> {
  const wrong: string[] = [];
  for (const length of [stressCase.length, stressCase.length * 10]) {
    for (const pattern of [...commonPatterns, ...(stressCase.patterns ?? [])]) {
      const attempt = `${stressCase.name}: ${JSON.stringify(pattern)} in ${length} characters`;
      onAttempt(attempt);
      const { expectedError = SkeinError } = stressCase;
      try {
        await stressCase.parse(toText(pattern, length));
      } catch (error) {
        if (!(error instanceof expectedError)) wrong.push(`${attempt} throws ${String(error).slice(0, 200)}`);
      }
    }
  }
  return wrong;
}

function toText([start, middle, end]: InputPattern, length: number): string {
  const count = Math.ceil((length - start.length - end.length) / middle.length);
  return start + middle.repeat(Math.max(1, count)) + end;
}
