import type { Labels } from "../cluster/meta.ts";
import { SkeinError } from "../shared/error.ts";
import { limits } from "../shared/limit.ts";

/*
 * Parses user JSON the way Docker does. Keys are case-insensitive and unknown keys are ignored. Null and zero values
 * are treated as absent, so equivalent requests produce identical specs. If a field is a pointer in Docker's Go code,
 * its parser uses `keepZero` to preserve the zero value.
 */

/**
 * The parser for one field. If `read` returns undefined, the field is treated as absent. For an invalid value, `read`
 * throws BAD_REQUEST with `path` in the message.
 */
export interface Field<Value> {
  /** Describes the expected value in errors: "X must be …". */
  readonly expected: string;
  /** The plural description, used in "a list of …". */
  readonly expectedPlural: string;
  read(value: unknown, path: string): Value | undefined;
  /** If this method is absent, zero values are kept. */
  isZero?(value: Value): boolean;
}

/** The type of the values that a parser returns. */
export type Parsed<Schema> = Schema extends Field<infer Value> ? Value : never;

/** Merges an intersection into one object type. Mapping over `keyof` keeps the comments of the fields. */
type Flatten<Value> = { [Key in keyof Value]: Value[Key] };
type ParsedFields<Schemas> = { readonly [Key in keyof Schemas]: Parsed<Schemas[Key]> };
/** A field with a default is required, and every other field is optional. */
type ParsedObject<Schemas, Defaulted extends keyof Schemas> = Flatten<
  Pick<ParsedFields<Schemas>, Defaulted> & Partial<Omit<ParsedFields<Schemas>, Defaulted>>
>;

type RequiredKeys<Value> = { [Key in keyof Value]-?: object extends Pick<Value, Key> ? never : Key }[keyof Value];
/** Requires a parser for every field, so that adding a field to the model without a parser is a compile error. */
type Fields<Value> = { readonly [Key in keyof Value]-?: Field<Exclude<Value[Key], undefined>> };
interface ObjectOptions<Defaults> {
  /** Default values for required fields that the user omits. */
  readonly defaults: Defaults;
  /** The Docker fields that Skein does not support, each with the error to return if a request sets it. */
  readonly unsupported?: Readonly<Record<string, string>>;
}

/** Returns a parser for an object with the given fields. `Parsed<typeof schema>` names the inferred type. */
export function objectSchema<Schemas extends Record<keyof Schemas, Field<unknown>>, Defaulted extends keyof Schemas>(
  fields: Schemas,
  options: ObjectOptions<{ readonly [Key in Defaulted]: NoInfer<Parsed<Schemas[Key]>> }>,
): Field<ParsedObject<Schemas, Defaulted>>;
/** Checks the fields against a type that is declared elsewhere, such as a stored format or one of Docker's specs. */
export function objectSchema<Value extends object>(
  fields: Fields<Value>,
  options: ObjectOptions<Pick<Value, RequiredKeys<Value>>>,
): Field<Value>;
export function objectSchema<Value extends object>(
  fields: Fields<Value>,
  options: ObjectOptions<object>,
): Field<Value> {
  const names = Object.keys(fields);
  const entries = getFieldEntries(fields).map(([name, field]) => ({ name, field }));
  // Index each field by both its exact and its lowercase name. Most requests use Docker's exact casing, so most lookups
  // need no lowercasing.
  const entriesByName = new Map(
    entries.flatMap((element) => [element.name, element.name.toLowerCase()].map((key) => [key, element])),
  );
  const unsupported = new Map(
    Object.entries(options.unsupported ?? {}).map(([name, reason]) => [name.toLowerCase(), reason]),
  );
  const read = (value: unknown, path: string): Value => {
    const providedValue: Record<string, unknown> = { ...options.defaults };
    for (const [key, element] of readEntries(value, path)) {
      const entry = entriesByName.get(key) ?? entriesByName.get(key.toLowerCase());
      const reason = entry === undefined ? unsupported.get(key.toLowerCase()) : undefined;
      if (reason !== undefined && !isEmpty(element)) throw new SkeinError("NOT_IMPLEMENTED", { reason });
      if (entry === undefined || element === null || element === undefined) continue;
      const parsedValue = entry.field.read(element, join(path, entry.name));
      if (parsedValue !== undefined && entry.field.isZero?.(parsedValue) !== true)
        providedValue[entry.name] = parsedValue;
    }
    // Uses the schema's key order instead of the client's, so that equivalent specs serialize identically.
    const result: Record<string, unknown> = {};
    for (const name of names) if (name in providedValue) result[name] = providedValue[name];
    // The cast is safe: the defaults cover the required fields, and every other field was validated by its parser.
    return result as Value;
  };
  return { expected: "an object", expectedPlural: "objects", read };
}

/** A string of at most `maxLength` characters. */
export function boundedString(maxLength: number): Field<string> {
  const read = (value: unknown, path: string): string => {
    if (typeof value !== "string") return throwTypeError(path, "a string");
    return value.length > maxLength ? throwTypeError(path, `a string of at most ${maxLength} characters`) : value;
  };
  return { expected: "a string", expectedPlural: "strings", read, isZero: (value) => value === "" };
}

export const text = boundedString(limits.stringLengthMax);

export const flag: Field<boolean> = {
  expected: "true or false",
  expectedPlural: "booleans",
  read: (value, path) => (typeof value === "boolean" ? value : throwTypeError(path, "true or false")),
  isZero: (value) => !value,
};

/**
 * An integer, such as a duration, size or count. It must be below 2^63, because larger JSON numbers are too imprecise.
 */
export const integer: Field<number> = {
  expected: "a whole number",
  expectedPlural: "whole numbers",
  read: (value, path) =>
    typeof value === "number" && Number.isInteger(value) && Math.abs(value) < 2 ** 63
      ? value
      : throwTypeError(path, "a whole number below 2^63"),
  isZero: (value) => value === 0,
};

/** A non-negative integer. */
export const count: Field<number> = {
  ...integer,
  expected: "a whole number, 0 or more",
  read(value, path) {
    const number = integer.read(value, path);
    return number !== undefined && number < 0 ? throwTypeError(path, "a whole number, 0 or more") : number;
  },
};

export const decimal: Field<number> = {
  expected: "a number",
  expectedPlural: "numbers",
  read: (value, path) => (typeof value === "number" ? value : throwTypeError(path, "a number")),
  isZero: (value) => value === 0,
};

export const labels: Field<Labels> = {
  expected: "an object of strings",
  expectedPlural: "objects of strings",
  read: (value, path) =>
    Object.fromEntries(
      readEntries(value, path)
        .sort(([left], [right]) => (left < right ? -1 : 1))
        .map(([key, element]) => [key, text.read(element ?? "", join(path, key)) ?? ""]),
    ),
  isZero: (value) => Object.keys(value).length === 0,
};

/** An object whose contents are ignored; only its presence matters. */
export const marker: Field<Readonly<Record<never, never>>> = {
  expected: "an object",
  expectedPlural: "objects",
  read(value, path) {
    readEntries(value, path);
    return {};
  },
};

const enumString = boundedString(limits.quantityLengthMax);

/** Parses a case-insensitive enum value. An empty string is treated as absent. */
export function choice<Word extends string>(...allowedValues: readonly Word[]): Field<Word> {
  const expected = `one of ${allowedValues.join(", ")}`;
  const read = (value: unknown, path: string): Word | undefined => {
    const providedValue = enumString.read(value, path);
    if (providedValue === "") return undefined;
    const found = allowedValues.find((candidate) => candidate.toLowerCase() === providedValue?.toLowerCase());
    if (found === undefined)
      throw new SkeinError("BAD_REQUEST", { reason: `invalid ${path}: "${providedValue}" is not ${expected}` });
    return found;
  };
  return { expected, expectedPlural: `words (${expected})`, read };
}

/** A list of at most `maxLength` items. */
export function list<Item>(item: Field<Item>, maxLength: number = limits.collectionSizeMax): Field<readonly Item[]> {
  const expected = `a list of ${item.expectedPlural}`;
  const read = (value: unknown, path: string): readonly Item[] => {
    if (!Array.isArray(value)) return throwTypeError(path, expected);
    if (value.length > maxLength) return throwTypeError(path, `a list of at most ${maxLength} ${item.expectedPlural}`);
    return value.map((element, position) => {
      const itemPath = `${path}[${position}]`;
      return item.read(element, itemPath) ?? throwTypeError(itemPath, item.expected);
    });
  };
  return { expected, expectedPlural: `lists of ${item.expectedPlural}`, read, isZero: (value) => value.length === 0 };
}

/** Wraps a parser so that a zero value is distinct from an absent value, like a pointer field in Docker's code. */
export function keepZero<Value>(field: Field<Value>): Field<Value> {
  return { expected: field.expected, expectedPlural: field.expectedPlural, read: field.read };
}

/** Parses a complete JSON document. */
export function readDocument<Value>(field: Field<Value>, json: unknown): Value {
  return field.read(json ?? {}, "") ?? throwTypeError("", field.expected);
}

/** Throws BAD_REQUEST because the value at `path` does not have the expected type. */
function throwTypeError(path: string, expected: string): never {
  throw new SkeinError("BAD_REQUEST", {
    reason: `invalid JSON: ${path === "" ? "the body" : path} must be ${expected}`,
  });
}

function readEntries(value: unknown, path: string): [string, unknown][] {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return throwTypeError(path, "an object");
  const entries = Object.entries(value);
  return entries.length > limits.collectionSizeMax
    ? throwTypeError(path, `an object of at most ${limits.collectionSizeMax} fields`)
    : entries;
}

function getFieldEntries<Value>(fields: Fields<Value>): [string, Field<unknown>][] {
  // The cast is safe because every property of `Fields<Value>` is a `Field`.
  return Object.entries(fields) as [string, Field<unknown>][];
}

function isEmpty(value: unknown): boolean {
  if (value === null || value === undefined || value === "" || value === 0 || value === false) return true;
  return typeof value === "object" && Object.values(value).every(isEmpty);
}

function join(path: string, key: string): string {
  return path === "" ? key : `${path}.${key}`;
}
