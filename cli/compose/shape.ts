import { parseDuration } from "../text/duration.ts";
import { parseBytes } from "../text/size.ts";
import { cut, nearest, shellWords } from "../text/words.ts";
import { attempt, fail, inside, type Place, placed, warn } from "./place.ts";
import { kindOf } from "./tree.ts";

/** Converts a YAML value to a typed value, or fails with the value's source location. */
export type Shape<Value> = (value: unknown, place: Place) => Value;
export type Shaped<Given> = Given extends Shape<infer Value> ? Value : never;

type Fields = Readonly<Record<string, Shape<unknown>>>;
type Record_<Given extends Fields> = { readonly [Key in keyof Given]?: Exclude<Shaped<Given[Key]>, undefined> };

interface RecordOptions {
  /** Returns a custom error message for an unknown key, or undefined for the default message. */
  readonly explain?: (key: string) => string | undefined;
  /** Called for every key in the file, known or not, so that it can emit warnings. */
  readonly seen?: (key: string, place: Place) => void;
}

/**
 * Parses a mapping with known, optional keys. x-* keys are always allowed. Errors are recorded rather than thrown, so
 * that all of them are reported at once.
 */
export function record<Given extends Fields>(fields: Given, options: RecordOptions = {}): Shape<Record_<Given>> {
  return (value, place) => {
    place.source.onChoice?.(place.path, "key", Object.keys(fields));
    const result: Record<string, unknown> = {};
    for (const [key, item] of entriesOf(value, place)) {
      const at = inside(place, key);
      const shape = fields[key];
      if (key.startsWith("x-") && shape === undefined) continue;
      options.seen?.(key, at);
      const read = attempt(at, () =>
        shape === undefined ? fail(at, unknownKey(key, fields, options)) : shape(item, at),
      );
      if (read !== undefined) result[key] = read;
    }
    return result as Record_<Given>; // Each value was produced by its field's parser.
  };
}

/** Parses a mapping from names to values of one type. */
export function mapOf<Value>(
  shape: Shape<Value | undefined>,
  names = /^[a-zA-Z0-9._-]+$/,
): Shape<Readonly<Record<string, Value>>> {
  return (value, place) => {
    const result: Record<string, Value> = {};
    for (const [key, item] of entriesOf(value, place)) {
      const at = inside(place, key);
      if (!names.test(key)) attempt(at, () => fail(at, "invalid name: use only letters, digits, '.', '_' and '-'"));
      const read = attempt(at, () => placed(shape(item, at), at));
      if (read !== undefined) result[key] = read;
    }
    return result;
  };
}

export function listOf<Value>(shape: Shape<Value>): Shape<readonly Value[]> {
  return (value, place) => {
    if (!Array.isArray(value)) return fail(place, `must be a list, not ${kindOf(value)}`);
    return value.flatMap((item: unknown, index) => {
      const at = inside(place, index);
      const read = attempt(at, () => [placed(shape(item, at), at)]);
      return read ?? [];
    });
  };
}

export const text: Shape<string> = (value, place) => {
  if (typeof value === "string") return value;
  const hint = typeof value === "number" || typeof value === "boolean" ? `: quote it as "${value}"` : "";
  return fail(place, `must be a string, not ${kindOf(value)}${hint}`);
};

/** Parses an integer. Also accepts a numeric string, because interpolation produces strings. */
export const whole: Shape<number> = (value, place) => {
  const number = typeof value === "string" && /^-?\d+$/.test(value) ? Number(value) : value;
  return typeof number === "number" && Number.isSafeInteger(number)
    ? number
    : fail(place, `must be an integer, not ${kindOf(value)}`);
};

/** Parses an integer between `min` and `max`, inclusive. */
export function between(min: number, max = Number.POSITIVE_INFINITY): Shape<number> {
  return (value, place) => {
    const number = whole(value, place);
    if (number >= min && number <= max) return number;
    return fail(
      place,
      `must be ${max === Number.POSITIVE_INFINITY ? `at least ${min}` : `between ${min} and ${max}`}, not ${number}`,
    );
  };
}

/** Parses a non-negative integer. */
export const count = between(0);

/** Parses file permissions. A quoted or interpolated 440 is also octal. */
export const fileMode: Shape<number> = (value, place) => {
  const mode =
    typeof value === "string" && /^(?:0o)?[0-7]+$/.test(value) ? Number.parseInt(value.replace("o", ""), 8) : value;
  return between(0, 0o7777)(mode, place);
};

export const decimal: Shape<number> = (value, place) => {
  const number = typeof value === "string" && /^-?(?:\d+(?:\.\d+)?|\.\d+)$/.test(value) ? Number(value) : value;
  return typeof number === "number" ? number : fail(place, `must be a number, not ${kindOf(value)}`);
};

export const truth: Shape<boolean> = (value, place) => {
  place.source.onChoice?.(place.path, "value", ["true", "false"]);
  if (typeof value === "boolean") return value;
  if (typeof value === "string" && /^(true|y|yes|on)$/i.test(value)) return true;
  if (typeof value === "string" && /^(false|n|no|off)$/i.test(value)) return false;
  return fail(place, `must be true or false, not ${kindOf(value)}`);
};

/** Validates a duration but keeps it as a string, so that `stack config` can print it unchanged. */
export const duration: Shape<string> = (value, place) => {
  if (value === 0) return "0s";
  if (typeof value === "number") fail(place, `must be a duration, not ${value}: add a unit, as in ${value}s`);
  const given = text(value, place);
  return parseDuration(given) < 0 ? fail(place, `a duration cannot be negative: ${given}`) : given;
};

/** Parses a size in bytes: a number, or a string such as "64m". */
export const size: Shape<number> = (value, place) =>
  typeof value === "number" ? count(value, place) : parseBytes(text(value, place));

export const textOrNumber: Shape<string> = (value, place) => {
  if (typeof value !== "number") return text(value, place);
  return Number.isInteger(value) && !Number.isSafeInteger(value)
    ? fail(place, "this number is too large to be represented exactly: put it in quotes")
    : String(value);
};

/** Parses a string or a list of strings. */
export const texts: Shape<readonly string[]> = (value, place) =>
  typeof value === "string" ? [value] : listOf(text)(value, place);

/** Parses a command line or a list of arguments. */
export const words: Shape<readonly string[]> = (value, place) =>
  typeof value === "string" ? shellWords(value) : listOf(text)(value, place);

/** Parses a mapping of strings, numbers or booleans, or a list of "key=value". A missing value is null. */
export const nullablePairs: Shape<Readonly<Record<string, string | null>>> = (value, place) => {
  if (Array.isArray(value)) {
    const lines = listOf(text)(value, place).map((line) => cut(line, "="));
    return Object.fromEntries(lines.map(({ key, value: given }) => [key, given ?? null]));
  }
  return mapOf<string | null>((item, at) => {
    if (item === null) return null;
    return typeof item === "boolean" ? String(item) : textOrNumber(item, at);
  }, /./)(value, place);
};

/** Like `nullablePairs`, but a missing value becomes an empty string. */
export const pairs: Shape<Readonly<Record<string, string>>> = (value, place) =>
  Object.fromEntries(Object.entries(nullablePairs(value, place)).map(([key, given]) => [key, given ?? ""]));

/** Parses driver options: a mapping of strings or numbers. */
export const options: Shape<Readonly<Record<string, string>>> = (value, place) =>
  mapOf((item, at) => (item === null ? "" : textOrNumber(item, at)), /./)(value, place);

/** Parses a boolean or the legacy form {name: …}. `false` is equivalent to omitting the key. */
export const external: Shape<boolean | { readonly name?: string }> = (value, place) =>
  typeof value === "object" ? record({ name: objectName })(value, place) : truth(value, place);

/** Parses the name of a swarm object. An empty name is equivalent to omitting the key. */
export const objectName: Shape<string | undefined> = (value, place) => {
  const name = text(value, place);
  return name === "" ? undefined : name;
};

export function isExternal(object: { readonly external?: ReturnType<typeof external> }): boolean {
  return object.external !== undefined && object.external !== false;
}

/** Wraps a parser so that it also accepts null. */
export function nullable<Value>(shape: Shape<Value>): Shape<Value | null> {
  return (value, place) => (value === null ? null : shape(value, place));
}

/** Accepts a key with a warning that it is ignored. */
export function ignored(why: string): Shape<undefined> {
  return (_, place) => warn(place, `ignored: ${why}`) as undefined; // `warn` returns nothing.
}

export function oneOfTexts<Word extends string>(...known: readonly Word[]): Shape<Word> {
  return (value, place) => {
    place.source.onChoice?.(place.path, "value", known);
    const given = text(value, place);
    return known.find((word) => word === given) ?? fail(place, `must be ${eitherOf(known)}, not "${given}"`);
  };
}

/**
 * Like `oneOfStrings`, but case-insensitive, as the managers are. An empty string is equivalent to omitting the key.
 */
export function wordOf<Word extends string>(...known: readonly Word[]): Shape<Word | undefined> {
  const exact = oneOfTexts(...known);
  return (value, place) => {
    const given = text(value, place);
    return given === "" ? undefined : exact(known.find((word) => word === given.toLowerCase()) ?? given, place);
  };
}

/** Joins words as "a, b or c". */
function eitherOf(choices: readonly string[]): string {
  return [choices.slice(0, -1).join(", "), ...choices.slice(-1)].filter((part) => part !== "").join(" or ");
}

function entriesOf(value: unknown, place: Place): readonly (readonly [string, unknown])[] {
  if (typeof value === "object" && value !== null && !Array.isArray(value)) return Object.entries(value);
  return fail(place, `must be a mapping, not ${kindOf(value)}`);
}

function unknownKey(key: string, fields: Fields, { explain }: RecordOptions): string {
  const explained = explain?.(key);
  if (explained !== undefined) return explained;
  const meant = nearest(key, Object.keys(fields));
  return meant === undefined ? "unknown key" : `unknown key (did you mean ${meant}?)`;
}
