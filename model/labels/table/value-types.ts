import { parseDurationMs } from "../../../base/duration.ts";
import { limits } from "../../shared/limit.ts";

/** The syntax and the range of a label's values. */
export interface ValueType<Value> {
  /** Completes the sentence "The value is not …". */
  readonly expected: string;
  /** Returns undefined for invalid text, or calls `fail` to name a more specific problem. */
  readonly parse: (text: string, fail: (problem: string) => never) => Value | undefined;
  /** The fixed values, which editors offer. */
  readonly choices?: readonly string[];
  /** Matches at least the valid values that are not in `choices`. Without `choices`, the default is any text. */
  readonly pattern?: RegExp;
  /** The YAML form that `x-skein` accepts besides a string. */
  readonly yaml?: "boolean" | "list" | "arguments" | "headers";
  /** A command may include a password, so errors do not repeat it. */
  readonly isCommand?: boolean;
  readonly lengthMax?: number;
}

export interface Declaration<Value = unknown> {
  readonly type: ValueType<Value>;
  /** The value of an absent label, as a user would write it. */
  readonly default?: string;
  /** Describes a default that depends on other settings, or the exceptions to `default`. */
  readonly defaultNote?: string;
  /** Markdown without links, because editors and the dashboard show it too. */
  readonly description: string;
  /** Another name under `x-skein`. A YAML key cannot hold both a scalar and the mapping of the other settings. */
  readonly alias?: string;
}

export type LabelTable = Readonly<Record<string, Declaration>>;

export function oneOf<const Word extends string>(...choices: readonly Word[]): ValueType<Word> {
  return {
    expected: choices.length === 1 ? `"${choices[0]}", which is the only value` : `one of ${choices.join(", ")}`,
    choices,
    parse: (text) => choices.find((choice) => choice === text),
  };
}

export const flag: ValueType<boolean> = {
  expected: "true or false",
  choices: ["true", "false"],
  yaml: "boolean",
  parse: (text) => (text === "true" || text === "false" ? text === "true" : undefined),
};

export interface DurationType extends ValueType<number> {
  readonly minMs: number;
  readonly maxMs: number;
}

/** A Go duration, as milliseconds. */
export function duration({ min, max }: { readonly min?: string; readonly max?: string } = {}): DurationType {
  const [minMs, maxMs] = [parseDurationMs(min) ?? 0, parseDurationMs(max) ?? Number.POSITIVE_INFINITY];
  const range = max === undefined ? min && ` of at least ${min},` : ` from ${min} to ${max},`;
  return {
    expected: `a duration${range ?? ""} such as 30s or 5m`,
    pattern: /^\+?(0|([\d.]+(ns|us|µs|ms|s|m|h))+)$/,
    lengthMax: limits.quantityLengthMax,
    minMs,
    maxMs,
    parse: (text) => {
      const ms = parseDurationMs(text);
      return ms !== undefined && ms >= minMs && ms <= maxMs ? Math.round(ms) : undefined;
    },
  };
}

export function integer(min: number, max: number, noun = "a number"): ValueType<number> {
  return matching(`${noun} from ${min} to ${max}`, min === 0 ? /^\d{1,9}$/ : /^[1-9]\d{0,8}$/, ([digits]) =>
    Number(digits) >= min && Number(digits) <= max ? Number(digits) : undefined,
  );
}

export function matching<Value>(
  expected: string,
  pattern: RegExp,
  convert: (match: RegExpExecArray) => Value | undefined,
): ValueType<Value> {
  const parse = (text: string): Value | undefined => {
    const match = pattern.exec(text);
    return match === null ? undefined : convert(match);
  };
  return { expected, pattern, parse };
}

/** Any text. The code that uses the label checks it, because that needs the rest of the spec. */
export function anyText(expected: string): ValueType<string> {
  return { expected, parse: (text) => text };
}

/** Items that are separated by commas. */
export function listOf(expected: string, isValid: (item: string) => boolean): ValueType<readonly string[]> {
  const parse = (text: string): readonly string[] | undefined => {
    const items = text.split(",").map((item) => item.trim());
    return items.every(isValid) ? [...new Set(items)] : undefined;
  };
  return { expected, yaml: "list", parse };
}

export function orWord<Value, const Word extends string>(word: Word, type: ValueType<Value>): ValueType<Value | Word> {
  return {
    ...type,
    expected: `"${word}" or ${type.expected}`,
    choices: [word, ...(type.choices ?? [])],
    pattern: type.pattern ?? /^/,
    parse: (text, fail) => (text === word ? word : type.parse(text, fail)),
  };
}
