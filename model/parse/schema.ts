import { SkeinError } from "../../base/error.ts";
import { limits } from "../../base/limit.ts";
import type { Labels } from "../meta.ts";

/*
 * Parses user JSON the way Docker does. Keys are case-insensitive and unknown keys are ignored. Null is treated as
 * absent, and so is a zero value unless the field uses `keepZero` (a pointer in Docker's code). Equivalent requests
 * therefore store identical specs.
 */

/**
 * The parser for one field. `read` returns undefined to treat the field as absent, and throws BAD_REQUEST with `path`
 * in the message.
 */
export interface Field<Value> {
  /** Describes the expected value in errors: "X must be …". */
  readonly what: string;
  /** The plural description, used in "a list of …". */
  readonly whats: string;
  read(value: unknown, path: string): Value | undefined;
  /** If this is absent, zero values are kept. */
  isZero?(value: Value): boolean;
}

type RequiredKeys<Value> = { [Key in keyof Value]-?: object extends Pick<Value, Key> ? never : Key }[keyof Value];
/** Requires a parser for every field, so that adding a field to the model without a parser is a compile error. */
type Fields<Value> = { readonly [Key in keyof Value]-?: Field<Exclude<Value[Key], undefined>> };
interface ShapeOptions<Value> {
  /** Default values for required fields that the user omits. */
  readonly defaults: Pick<Value, RequiredKeys<Value>>;
  /** Known but unsupported fields, each with the error to return if it is set. */
  readonly refused?: Readonly<Record<string, string>>;
}

/** Returns a parser for an object with the given fields. */
export function shape<Value extends object>(fields: Fields<Value>, options: ShapeOptions<Value>): Field<Value> {
  const names = Object.keys(fields);
  const members = entriesOf(fields).map(([name, field]) => ({ name, field }));
  // Most keys use Docker's exact casing, so indexing both forms avoids lowercasing every key.
  const known = new Map(
    members.flatMap((member) => [member.name, member.name.toLowerCase()].map((key) => [key, member])),
  );
  const refused = new Map(Object.entries(options.refused ?? {}).map(([name, reason]) => [name.toLowerCase(), reason]));
  const read = (value: unknown, path: string): Value => {
    const given: Record<string, unknown> = { ...options.defaults };
    for (const [key, member] of membersOf(value, path)) {
      const entry = known.get(key) ?? known.get(key.toLowerCase());
      const reason = entry === undefined ? refused.get(key.toLowerCase()) : undefined;
      if (reason !== undefined && !isEmpty(member)) throw new SkeinError("NOT_IMPLEMENTED", { reason });
      if (entry === undefined || member === null || member === undefined) continue;
      const parsed = entry.field.read(member, join(path, entry.name));
      if (parsed !== undefined && entry.field.isZero?.(parsed) !== true) given[entry.name] = parsed;
    }
    // Uses the schema's key order instead of the client's, so that equivalent specs serialize identically.
    const result: Record<string, unknown> = {};
    for (const name of names) if (name in given) result[name] = given[name];
    return result as Value; // The defaults cover the required fields, and every other field was validated by its parser.
  };
  return { what: "an object", whats: "objects", read };
}

/** A string of at most `lengthMax` characters. */
export function textUpTo(lengthMax: number): Field<string> {
  const read = (value: unknown, path: string): string => {
    if (typeof value !== "string") return wrong(path, "a string");
    return value.length > lengthMax ? wrong(path, `a string of at most ${lengthMax} characters`) : value;
  };
  return { what: "a string", whats: "strings", read, isZero: (value) => value === "" };
}

export const text = textUpTo(limits.textLengthMax);

export const flag: Field<boolean> = {
  what: "true or false",
  whats: "booleans",
  read: (value, path) => (typeof value === "boolean" ? value : wrong(path, "true or false")),
  isZero: (value) => !value,
};

/**
 * An integer, such as a duration, size or count. It must be below 2^63, because larger JSON numbers are too imprecise.
 */
export const whole: Field<number> = {
  what: "a whole number",
  whats: "whole numbers",
  read: (value, path) =>
    typeof value === "number" && Number.isInteger(value) && Math.abs(value) < 2 ** 63
      ? value
      : wrong(path, "a whole number below 2^63"),
  isZero: (value) => value === 0,
};

/** A non-negative integer. */
export const count: Field<number> = {
  ...whole,
  what: "a whole number, 0 or more",
  read(value, path) {
    const number = whole.read(value, path);
    return number !== undefined && number < 0 ? wrong(path, "a whole number, 0 or more") : number;
  },
};

export const decimal: Field<number> = {
  what: "a number",
  whats: "numbers",
  read: (value, path) => (typeof value === "number" ? value : wrong(path, "a number")),
  isZero: (value) => value === 0,
};

export const labels: Field<Labels> = {
  what: "an object of strings",
  whats: "objects of strings",
  read: (value, path) =>
    Object.fromEntries(
      membersOf(value, path)
        .sort(([left], [right]) => (left < right ? -1 : 1))
        .map(([key, member]) => [key, text.read(member ?? "", join(path, key)) ?? ""]),
    ),
  isZero: (value) => Object.keys(value).length === 0,
};

/** An object whose contents are ignored; only its presence matters. */
export const marker: Field<Readonly<Record<never, never>>> = {
  what: "an object",
  whats: "objects",
  read(value, path) {
    membersOf(value, path);
    return {};
  },
};

const word = textUpTo(limits.quantityLengthMax);

/** Parses a case-insensitive enum value. An empty string is treated as absent. */
export function choice<Word extends string>(...words: readonly Word[]): Field<Word> {
  const what = `one of ${words.join(", ")}`;
  const read = (value: unknown, path: string): Word | undefined => {
    const given = word.read(value, path);
    if (given === "") return undefined;
    const found = words.find((candidate) => candidate.toLowerCase() === given?.toLowerCase());
    if (found === undefined)
      throw new SkeinError("BAD_REQUEST", { reason: `invalid ${path}: "${given}" is not ${what}` });
    return found;
  };
  return { what, whats: `words (${what})`, read };
}

/** A list of at most `lengthMax` items. */
export function list<Item>(item: Field<Item>, lengthMax: number = limits.membersMax): Field<readonly Item[]> {
  const what = `a list of ${item.whats}`;
  const read = (value: unknown, path: string): readonly Item[] => {
    if (!Array.isArray(value)) return wrong(path, what);
    if (value.length > lengthMax) return wrong(path, `a list of at most ${lengthMax} ${item.whats}`);
    return value.map((member, position) => {
      const where = `${path}[${position}]`;
      return item.read(member, where) ?? wrong(where, item.what);
    });
  };
  return { what, whats: `lists of ${item.whats}`, read, isZero: (value) => value.length === 0 };
}

/** Wraps a parser so that a zero value is distinct from an absent value, like a pointer field in Docker's code. */
export function kept<Value>(field: Field<Value>): Field<Value> {
  return { what: field.what, whats: field.whats, read: field.read };
}

/** Parses a complete JSON document. */
export function readDocument<Value>(field: Field<Value>, json: unknown): Value {
  return field.read(json ?? {}, "") ?? wrong("", field.what);
}

/** Throws BAD_REQUEST because the value at `path` does not have the expected type. */
function wrong(path: string, what: string): never {
  throw new SkeinError("BAD_REQUEST", { reason: `invalid JSON: ${path === "" ? "the body" : path} must be ${what}` });
}

function membersOf(value: unknown, path: string): [string, unknown][] {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return wrong(path, "an object");
  const members = Object.entries(value);
  return members.length > limits.membersMax ? wrong(path, `an object of at most ${limits.membersMax} fields`) : members;
}

function entriesOf<Value>(fields: Fields<Value>): [string, Field<unknown>][] {
  // Every property of Fields is a Field, whatever Value is.
  return Object.entries(fields) as [string, Field<unknown>][];
}

function isEmpty(value: unknown): boolean {
  if (value === null || value === undefined || value === "" || value === 0 || value === false) return true;
  return typeof value === "object" && Object.values(value).every(isEmpty);
}

function join(path: string, key: string): string {
  return path === "" ? key : `${path}.${key}`;
}
