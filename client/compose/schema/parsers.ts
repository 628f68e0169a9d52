import { parseDuration } from "../../text/duration.ts";
import { parseBytes } from "../../text/size.ts";
import { cut, findClosestWord, splitShellWords } from "../../text/strings.ts";
import {
  addError,
  attempt,
  childLocation,
  fail,
  noteHarmless,
  recordLocation,
  type SourceLocation,
} from "../source-location.ts";
import { describeValue } from "../tree.ts";

/** Converts a YAML value to a typed value, or fails with the value's source location. */
export type Parser<Value> = (value: unknown, location: SourceLocation) => Value;
export type ParserOutput<Definition> = Definition extends Parser<infer Value> ? Value : never;

type Fields = Readonly<Record<string, Parser<unknown>>>;
type ParsedRecord<Definition extends Fields> = {
  readonly [Key in keyof Definition]?: Exclude<ParserOutput<Definition[Key]>, undefined>;
};

interface RecordOptions {
  /** Returns a custom error message for an unknown key, or undefined for the default message. */
  readonly explain?: (key: string) => string | undefined;
  /** Called for every key in the file, including unknown keys. The callback can emit warnings. */
  readonly onKey?: (key: string, location: SourceLocation) => void;
}

/**
 * Parses a mapping whose keys are predefined and optional. Keys that start with `x-` are always allowed. Errors are
 * recorded instead of thrown, so that all errors can be reported together.
 */
export function record<Definition extends Fields>(
  fields: Definition,
  options: RecordOptions = {},
): Parser<ParsedRecord<Definition>> {
  return (value, location) => {
    location.source.onChoice?.(location.path, "key", Object.keys(fields));
    const result: Record<string, unknown> = {};
    for (const [key, item] of getMappingEntries(value, location)) {
      const itemLocation = childLocation(location, key);
      const parser = fields[key];
      if (key.startsWith("x-") && parser === undefined) {
        rejectStraySkeinKey(key, itemLocation);
        continue;
      }
      options.onKey?.(key, itemLocation);
      const read = attempt(itemLocation, () =>
        parser === undefined
          ? fail(itemLocation, describeUnknownKey(key, fields, options))
          : parser(item, itemLocation),
      );
      if (read !== undefined) result[key] = read;
    }
    // The cast is safe, because each value was produced by its field's parser.
    return result as ParsedRecord<Definition>;
  };
}

/** Extension keys are ignored, so a misplaced or misspelled `x-skein` would silently remove routes and backups. */
function rejectStraySkeinKey(key: string, location: SourceLocation): void {
  const { path, source } = location;
  // At the top level, such a key may hold a YAML anchor for the services.
  const isStray =
    path[0] === "services"
      ? findClosestWord(key.slice("x-".length), ["skein"]) !== undefined
      : path.join() === "x-skein" && !source.hasAnchor?.(path);
  if (isStray) addError(location, "no service would get these settings: write x-skein directly under the service");
}

/** Parses a mapping from names to values of one type. */
export function mapOf<Value>(
  parser: Parser<Value | undefined>,
  names = /^[a-zA-Z0-9._-]+$/,
): Parser<Readonly<Record<string, Value>>> {
  return (value, location) => {
    const result: Record<string, Value> = {};
    for (const [key, item] of getMappingEntries(value, location)) {
      const itemLocation = childLocation(location, key);
      if (!names.test(key))
        attempt(itemLocation, () => fail(itemLocation, "invalid name: use only letters, digits, '.', '_' and '-'"));
      const read = attempt(itemLocation, () => recordLocation(parser(item, itemLocation), itemLocation));
      if (read !== undefined) result[key] = read;
    }
    return result;
  };
}

export function listOf<Value>(parser: Parser<Value>): Parser<readonly Value[]> {
  return (value, location) => {
    if (!Array.isArray(value)) return fail(location, `must be a list, not ${describeValue(value)}`);
    return value.flatMap((item: unknown, index) => {
      const itemLocation = childLocation(location, index);
      const read = attempt(itemLocation, () => [recordLocation(parser(item, itemLocation), itemLocation)]);
      return read ?? [];
    });
  };
}

export const text: Parser<string> = (value, location) => {
  if (typeof value === "string") return value;
  const hint = typeof value === "number" || typeof value === "boolean" ? `: quote it as "${value}"` : "";
  return fail(location, `must be a string, not ${describeValue(value)}${hint}`);
};

/** Parses an integer. Also accepts a numeric string, because interpolation produces strings. */
export const integer: Parser<number> = (value, location) => {
  const number = typeof value === "string" && /^-?\d+$/.test(value) ? Number(value) : value;
  return typeof number === "number" && Number.isSafeInteger(number)
    ? number
    : fail(location, `must be an integer, not ${describeValue(value)}`);
};

/** Parses an integer between `min` and `max`, inclusive. */
export function between(min: number, max = Number.POSITIVE_INFINITY): Parser<number> {
  return (value, location) => {
    const number = integer(value, location);
    if (number >= min && number <= max) return number;
    return fail(
      location,
      `must be ${max === Number.POSITIVE_INFINITY ? `at least ${min}` : `between ${min} and ${max}`}, not ${number}`,
    );
  };
}

/** Parses a non-negative integer. */
export const count = between(0);

/**
 * Parses file permissions. A string such as "440" is also read as octal. Such strings result from quoting or
 * interpolation.
 */
export const fileMode: Parser<number> = (value, location) => {
  const mode =
    typeof value === "string" && /^(?:0o)?[0-7]+$/.test(value) ? Number.parseInt(value.replace("o", ""), 8) : value;
  return between(0, 0o7777)(mode, location);
};

export const decimal: Parser<number> = (value, location) => {
  const number = typeof value === "string" && /^-?(?:\d+(?:\.\d+)?|\.\d+)$/.test(value) ? Number(value) : value;
  return typeof number === "number" ? number : fail(location, `must be a number, not ${describeValue(value)}`);
};

export const bool: Parser<boolean> = (value, location) => {
  location.source.onChoice?.(location.path, "value", ["true", "false"]);
  if (typeof value === "boolean") return value;
  const parsed = typeof value === "string" ? parseBooleanWord(value) : undefined;
  return parsed ?? fail(location, `must be true or false, not ${describeValue(value)}`);
};

export function parseBooleanWord(word: string): boolean | undefined {
  if (/^(true|y|yes|on)$/i.test(word)) return true;
  return /^(false|n|no|off)$/i.test(word) ? false : undefined;
}

/** Validates a duration but keeps it as a string, so that `stack config` can print it unchanged. */
export const duration: Parser<string> = (value, location) => {
  if (value === 0) return "0s";
  if (typeof value === "number") fail(location, `must be a duration, not ${value}: add a unit, as in ${value}s`);
  const input = text(value, location);
  return parseDuration(input) < 0 ? fail(location, `a duration cannot be negative: ${input}`) : input;
};

/** Parses a size in bytes: a number, or a string such as "64m". */
export const size: Parser<number> = (value, location) =>
  typeof value === "number" ? count(value, location) : parseBytes(text(value, location));

export const stringOrNumber: Parser<string> = (value, location) => {
  if (typeof value !== "number") return text(value, location);
  return Number.isInteger(value) && !Number.isSafeInteger(value)
    ? fail(location, "this number is too large to be represented exactly: put it in quotes")
    : String(value);
};

/** Parses a string or a list of strings. */
export const stringOrList: Parser<readonly string[]> = (value, location) =>
  typeof value === "string" ? [value] : listOf(text)(value, location);

/** Parses a command line or a list of arguments. */
export const commandLine: Parser<readonly string[]> = (value, location) =>
  typeof value === "string" ? splitShellWords(value) : listOf(text)(value, location);

/** Parses a mapping of strings, numbers or booleans, or a list of "key=value". A missing value is null. */
export const nullablePairs: Parser<Readonly<Record<string, string | null>>> = (value, location) => {
  if (Array.isArray(value)) {
    const lines = listOf(text)(value, location).map((line) => cut(line, "="));
    return Object.fromEntries(lines.map(({ key, value: input }) => [key, input ?? null]));
  }
  return mapOf<string | null>((item, itemLocation) => {
    if (item === null) return null;
    return typeof item === "boolean" ? String(item) : stringOrNumber(item, itemLocation);
  }, /./)(value, location);
};

/** Like `nullablePairs`, but a missing value becomes an empty string. */
export const pairs: Parser<Readonly<Record<string, string>>> = (value, location) =>
  Object.fromEntries(Object.entries(nullablePairs(value, location)).map(([key, input]) => [key, input ?? ""]));

/** Parses driver options: a mapping of strings or numbers. */
export const options: Parser<Readonly<Record<string, string>>> = (value, location) =>
  mapOf((item, itemLocation) => (item === null ? "" : stringOrNumber(item, itemLocation)), /./)(value, location);

/** Parses a boolean or the legacy form {name: …}. `false` is equivalent to omitting the key. */
export const external: Parser<boolean | { readonly name?: string }> = (value, location) =>
  typeof value === "object" ? record({ name: objectName })(value, location) : bool(value, location);

/** Parses the name of a swarm object. An empty name is equivalent to omitting the key. */
export const objectName: Parser<string | undefined> = (value, location) => {
  const name = text(value, location);
  return name === "" ? undefined : name;
};

export function isExternal(object: { readonly external?: ReturnType<typeof external> }): boolean {
  return object.external !== undefined && object.external !== false;
}

/** Wraps a parser so that it also accepts null. */
export function nullable<Value>(parser: Parser<Value>): Parser<Value | null> {
  return (value, location) => (value === null ? null : parser(value, location));
}

/** Accepts any value of a key that a stack can do without. */
export function ignored(_: unknown, location: SourceLocation): undefined {
  return noteHarmless(location, String(location.path.at(-1)));
}

export function oneOfStrings<Choice extends string>(...allowed: readonly Choice[]): Parser<Choice> {
  return (value, location) => {
    location.source.onChoice?.(location.path, "value", allowed);
    const input = text(value, location);
    return (
      allowed.find((choice) => choice === input) ??
      fail(location, `must be ${formatAlternatives(allowed)}, not "${input}"`)
    );
  };
}

/**
 * Like `oneOfStrings`, but ignores case, because the managers also ignore it. An empty string is equivalent to omitting
 * the key.
 */
export function oneOfIgnoringCase<Choice extends string>(...allowed: readonly Choice[]): Parser<Choice | undefined> {
  const caseSensitiveParser = oneOfStrings(...allowed);
  return (value, location) => {
    const input = text(value, location);
    return input === ""
      ? undefined
      : caseSensitiveParser(allowed.find((choice) => choice === input.toLowerCase()) ?? input, location);
  };
}

/** Joins words as "a, b or c". */
function formatAlternatives(choices: readonly string[]): string {
  return [choices.slice(0, -1).join(", "), ...choices.slice(-1)].filter((part) => part !== "").join(" or ");
}

function getMappingEntries(value: unknown, location: SourceLocation): readonly (readonly [string, unknown])[] {
  if (typeof value === "object" && value !== null && !Array.isArray(value)) return Object.entries(value);
  return fail(location, `must be a mapping, not ${describeValue(value)}`);
}

function describeUnknownKey(key: string, fields: Fields, { explain }: RecordOptions): string {
  const explanation = explain?.(key);
  if (explanation !== undefined) return explanation;
  const suggestion = findClosestWord(key, Object.keys(fields));
  return suggestion === undefined ? "unknown key" : `unknown key (did you mean ${suggestion}?)`;
}
