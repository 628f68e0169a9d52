import { CliError } from "../error.ts";
import { escapeControls } from "../text/escape.ts";
import { goText, isTrue } from "./value.ts";

type Inputs = readonly unknown[];

const textMax = 100_000_000;

/**
 * Calls a template function by name: one of those in docker's documentation of --format, or one of Go's comparisons.
 */
export function call(name: string, inputs: Inputs): unknown {
  const known = makesText(name) ? texts[name] : Object.hasOwn(functions, name) ? functions[name] : undefined;
  if (known === undefined) throw new CliError(`template parsing error: function "${name}" not defined`, 64);
  return known(inputs);
}

/** Whether the function makes a new text from its inputs. */
export function makesText(name: string): boolean {
  return Object.hasOwn(texts, name);
}

type Functions = Readonly<Record<string, (inputs: Inputs) => unknown>>;

const texts: Functions = {
  join: ([list, separator]) => joined(listOf(list).map(goText), text(separator)),
  title: ([value]) => text(value).replace(/\b\w/g, (letter) => letter.toUpperCase()),
  lower: ([value]) => text(value).toLowerCase(),
  upper: ([value]) => text(value).toUpperCase(),
  pad: ([value, before, after]) => " ".repeat(width(before)) + text(value) + " ".repeat(width(after)),
  truncate: ([value, length]) => text(value).slice(0, number(length)),
  print: (inputs) => inputs.map(goText).join(" "),
  println: (inputs) => `${inputs.map(goText).join(" ")}\n`,
  printf: ([format, ...rest]) => printed(text(format), rest),
};

const functions: Functions = {
  nil: () => null,
  // JSON leaves some characters as they are that a terminal would obey.
  json: ([value]) => escapeControls(JSON.stringify(value ?? null)),
  split: ([value, separator]) => text(value).split(text(separator)),
  len: ([value]) => lengthOf(value),
  index: ([value, ...keys]) => keys.reduce((at, key) => itemOf(at, key), value),
  eq: ([first, ...rest]) => rest.some((value) => value === first),
  ne: ([left, right]) => left !== right,
  lt: ([left, right]) => number(left) < number(right),
  le: ([left, right]) => number(left) <= number(right),
  gt: ([left, right]) => number(left) > number(right),
  ge: ([left, right]) => number(left) >= number(right),
  and: (inputs) => inputs.find((value) => !isTrue(value)) ?? inputs.at(-1),
  or: (inputs) => inputs.find(isTrue) ?? inputs.at(-1),
  not: ([value]) => !isTrue(value),
};

function printed(format: string, inputs: Inputs): string {
  const rest = [...inputs];
  return format.replace(/%([-+0-9.]*)([sdvqtf%])/g, (_, size: string, verb: string) => {
    if (verb === "%") return "%";
    const value = rest.shift();
    const shown = verb === "q" ? JSON.stringify(value) : goText(value);
    const wanted = width(Math.abs(Number.parseInt(size, 10) || 0));
    return size.startsWith("-") ? shown.padEnd(wanted) : shown.padStart(wanted);
  });
}

const widthMax = 1_000_000; // As Go's.

function width(given: unknown): number {
  const wanted = Math.trunc(number(given)) || 0;
  if (wanted >= 0 && wanted <= widthMax) return wanted;
  throw new CliError(`template: a width of ${text(given)} is none of 0 to ${widthMax}`, 64);
}

function joined(parts: readonly string[], separator: string): string {
  const length = parts.reduce((sum, part) => sum + part.length + separator.length, 0);
  if (length > textMax) throw new CliError(`template: join would make a text of ${length} characters`, 64);
  return parts.join(separator);
}

function itemOf(value: unknown, key: unknown): unknown {
  if (Array.isArray(value)) return (value as readonly unknown[])[number(key)];
  if (typeof value !== "object" || value === null) return undefined;
  return (value as Readonly<Record<string, unknown>>)[text(key)]; // Any object can be asked for a property.
}

function lengthOf(value: unknown): number {
  if (typeof value === "string" || Array.isArray(value)) return value.length;
  return typeof value === "object" && value !== null ? Object.keys(value).length : 0;
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

function text(value: unknown): string {
  return value === undefined || value === null ? "" : goText(value);
}

function number(value: unknown): number {
  return Number(value);
}
