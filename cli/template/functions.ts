import { asArray } from "../../base/json.ts";
import { CliError } from "../../client/error.ts";
import { escapeControls } from "../../client/text/escape.ts";
import { formatGoValue, isTrue } from "./value.ts";

type FunctionArguments = readonly unknown[];

const maxStringLength = 100_000_000;

/** Calls a template function by name. Supports Docker's --format functions and Go's comparison functions. */
export function callTemplateFunction(name: string, inputs: FunctionArguments): unknown {
  const implementation = isStringFunction(name)
    ? stringFunctions[name]
    : Object.hasOwn(functions, name)
      ? functions[name]
      : undefined;
  if (implementation === undefined) throw new CliError(`template parsing error: function "${name}" not defined`, 64);
  return implementation(inputs);
}

/** Whether the function builds a new string from its inputs. */
export function isStringFunction(name: string): boolean {
  return Object.hasOwn(stringFunctions, name);
}

type FunctionsByName = Readonly<Record<string, (inputs: FunctionArguments) => unknown>>;

const stringFunctions: FunctionsByName = {
  join: ([list, separator]) => joinWithLimit(asArray(list).map(formatGoValue), toText(separator)),
  title: ([value]) => toText(value).replace(/\b\w/g, (letter) => letter.toUpperCase()),
  lower: ([value]) => toText(value).toLowerCase(),
  upper: ([value]) => toText(value).toUpperCase(),
  pad: ([value, before, after]) => " ".repeat(toWidth(before)) + toText(value) + " ".repeat(toWidth(after)),
  truncate: ([value, length]) => toText(value).slice(0, toNumber(length)),
  print: (inputs) => inputs.map(formatGoValue).join(" "),
  println: (inputs) => `${inputs.map(formatGoValue).join(" ")}\n`,
  printf: ([format, ...rest]) => formatPrintf(toText(format), rest),
};

const functions: FunctionsByName = {
  nil: () => null,
  // Escape the result again, because JSON.stringify leaves some terminal control characters unescaped.
  json: ([value]) => escapeControls(JSON.stringify(value ?? null)),
  split: ([value, separator]) => toText(value).split(toText(separator)),
  len: ([value]) => getLength(value),
  index: ([value, ...keys]) => keys.reduce((at, key) => getItem(at, key), value),
  eq: ([first, ...rest]) => rest.some((value) => value === first),
  ne: ([left, right]) => left !== right,
  lt: ([left, right]) => toNumber(left) < toNumber(right),
  le: ([left, right]) => toNumber(left) <= toNumber(right),
  gt: ([left, right]) => toNumber(left) > toNumber(right),
  ge: ([left, right]) => toNumber(left) >= toNumber(right),
  and: (inputs) => inputs.find((value) => !isTrue(value)) ?? inputs.at(-1),
  or: (inputs) => inputs.find(isTrue) ?? inputs.at(-1),
  not: ([value]) => !isTrue(value),
};

function formatPrintf(format: string, inputs: FunctionArguments): string {
  const rest = [...inputs];
  return format.replace(/%([-+0-9.]*)([sdvqtf%])/g, (_, size: string, verb: string) => {
    if (verb === "%") return "%";
    const value = rest.shift();
    const formattedValue = verb === "q" ? JSON.stringify(value) : formatGoValue(value);
    const width = toWidth(Math.abs(Number.parseInt(size, 10) || 0));
    return size.startsWith("-") ? formattedValue.padEnd(width) : formattedValue.padStart(width);
  });
}

const maxWidth = 1_000_000; // The maximum padding width, which is the same as in Go.

function toWidth(input: unknown): number {
  const width = Math.trunc(toNumber(input)) || 0;
  if (width >= 0 && width <= maxWidth) return width;
  throw new CliError(`template: invalid width ${toText(input)}: must be between 0 and ${maxWidth}`, 64);
}

function joinWithLimit(parts: readonly string[], separator: string): string {
  const length = parts.reduce((sum, part) => sum + part.length + separator.length, 0);
  if (length > maxStringLength)
    throw new CliError(`template: the result of join is too large (${length} characters)`, 64);
  return parts.join(separator);
}

function getItem(value: unknown, key: unknown): unknown {
  if (Array.isArray(value)) return (value as readonly unknown[])[toNumber(key)];
  if (typeof value !== "object" || value === null) return undefined;
  // The cast is safe, because any object can be indexed by a string.
  return (value as Readonly<Record<string, unknown>>)[toText(key)];
}

function getLength(value: unknown): number {
  if (typeof value === "string" || Array.isArray(value)) return value.length;
  return typeof value === "object" && value !== null ? Object.keys(value).length : 0;
}

function toText(value: unknown): string {
  return value === undefined || value === null ? "" : formatGoValue(value);
}

function toNumber(value: unknown): number {
  return Number(value);
}
