import { TemplateError } from "../../base/template/problem.ts";
import { limits } from "../shared/limit.ts";
import { sprintf } from "./printf.ts";
import { createOutputTooLongError, formatValue, type Value } from "./value.ts";

type TemplateFunction = (...operands: readonly Value[]) => Value;
export type Functions = Readonly<Record<string, TemplateFunction>>;

/**
 * The functions available in every template. These are swarmkit's `join` and Go's built-in functions, except for Go's
 * escaping functions.
 */
export const builtins: Functions = {
  index: (subject, ...keys) => keys.reduce(getMapEntry, subject),
  len: (subject) => getLength(subject),
  print: (...operands) => printOperands(operands),
  println: (...operands) => `${operands.map(formatValue).join(" ")}\n`,
  printf: (format, ...operands) => sprintf(requireString("printf", format), operands),
  join: (separator, ...parts) => {
    const strings = parts.map((part) => requireString("join", part));
    return joinStrings(requireString("join", separator), strings);
  },
  not: (operand) => !isTrue(operand),
  // Returns the first false operand. If no operand is false, `findIndex` returns -1, which selects the last operand.
  and: (...operands) => operands.at(operands.findIndex((operand) => !isTrue(operand))),
  or: (...operands) => operands.find(isTrue) ?? operands.at(-1),
  eq: (first, ...others) => others.some((other) => compare(first, other) === 0),
  ne: (left, right) => compare(left, right) !== 0,
  lt: (left, right) => compare(left, right) < 0,
  le: (left, right) => compare(left, right) <= 0,
  gt: (left, right) => compare(left, right) > 0,
  ge: (left, right) => compare(left, right) >= 0,
};

/** Checks the length first, so that an oversized string is never allocated. */
function joinStrings(separator: string, strings: readonly string[]): string {
  const length = strings.reduce((sum, text) => sum + text.length + separator.length, 0);
  if (length - separator.length > limits.expandedLengthMax) throw createOutputTooLongError();
  return strings.join(separator);
}

/** Go template truthiness: a value is true unless it is zero or empty. */
export function isTrue(value: Value): boolean {
  return value instanceof Map ? value.size > 0 : Boolean(value);
}

/** Returns the operand if it is a string, and throws TemplateError otherwise. */
export function requireString(name: string, value: Value): string {
  if (typeof value !== "string") throw new TemplateError(`wrong type of value for ${name}: a string is expected`);
  return value;
}

function getMapEntry(subject: Value, key: Value): Value {
  if (!(subject instanceof Map)) throw new TemplateError("index can only be used on a map");
  return subject.get(requireString("index", key)) ?? "";
}

function getLength(subject: Value): number {
  if (subject instanceof Map) return subject.size;
  return requireString("len", subject).length;
}

/** Go puts a space between two operands when neither is a string. */
function printOperands(operands: readonly Value[]): string {
  return operands.reduce<string>((text, operand, position) => {
    const before = operands[position - 1];
    const needsSpace = position > 0 && typeof operand !== "string" && typeof before !== "string";
    return `${text}${needsSpace ? " " : ""}${formatValue(operand)}`;
  }, "");
}

function compare(left: Value, right: Value): number {
  if (typeof left !== typeof right || left === undefined || right === undefined || typeof left === "object") {
    throw new TemplateError("incompatible types for comparison");
  }
  if (left === right) return 0;
  return left < right ? -1 : 1;
}
