import { TemplateError } from "../../base/template/problem.ts";
import { limits } from "../shared/limit.ts";
import { createOutputTooLongError, formatValue, type Value } from "./value.ts";

/** Implements Go's fmt.Sprintf for strings, integers and booleans. Throws TemplateError for other types. */
export function sprintf(format: string, operands: readonly Value[]): string {
  let [usedOperandCount, length] = [0, 0];
  const text = format.replace(
    /%([-+# 0]*)((?:[1-9]\d*)?)(?:\.(\d*))?([a-zA-Z%])/g,
    (_, flags: string, width: string, precision: string | undefined, verb: string) => {
      if (verb === "%") return "%";
      if (usedOperandCount === operands.length) throw new TemplateError("printf: an operand is missing");
      const spec = { verb, flags, ...(precision === undefined ? {} : { precision: parseSize(precision) }) };
      const operand = operands[usedOperandCount];
      usedOperandCount += 1;
      const text = pad(formatOperand(spec, operand), {
        flags,
        width: parseSize(width),
        hasSign: typeof operand === "number",
      });
      length += text.length;
      if (length > limits.expandedLengthMax) throw createOutputTooLongError();
      return text;
    },
  );
  if (usedOperandCount < operands.length) throw new TemplateError("printf: too many operands");
  return text;
}

/** Parses a width or precision. It is capped, because a large value could exhaust memory. */
function parseSize(digits: string): number {
  return Math.min(Number(digits), limits.printfSizeMax);
}

interface FormatSpec {
  readonly verb: string;
  readonly flags: string;
  readonly precision?: number;
}

function formatOperand(spec: FormatSpec, operand: Value): string {
  const text = typeof operand === "number" ? formatNumber(spec, operand) : formatNonNumber(spec, operand);
  if (text === undefined) throw new TemplateError(`printf: %${spec.verb} is not supported for that operand`);
  return text;
}

function formatNumber({ verb, flags, precision }: FormatSpec, number: number): string | undefined {
  if (!Number.isInteger(number)) return verb === "v" ? formatValue(number) : undefined;
  if (verb === "c") return String.fromCodePoint(number);
  const base = numberFormatsByVerb[verb];
  if (base === undefined) return undefined;
  const digits = Math.abs(number)
    .toString(base.radix)
    .padStart(precision ?? 0, "0");
  const prefix = flags.includes("#") ? base.prefix : "";
  const sign = number < 0 ? "-" : flags.includes("+") ? "+" : flags.includes(" ") ? " " : "";
  const text = `${sign}${prefix}${digits}`;
  return verb === "X" ? text.toUpperCase() : text;
}

const numberFormatsByVerb: Readonly<Record<string, { readonly radix: number; readonly prefix: string }>> = {
  v: { radix: 10, prefix: "" },
  d: { radix: 10, prefix: "" },
  b: { radix: 2, prefix: "0b" },
  o: { radix: 8, prefix: "0" },
  x: { radix: 16, prefix: "0x" },
  X: { radix: 16, prefix: "0x" },
};

function formatNonNumber({ verb, precision }: FormatSpec, operand: Value): string | undefined {
  if (typeof operand === "boolean") return verb === "t" || verb === "v" ? String(operand) : undefined;
  const text = truncate(formatValue(operand), precision);
  switch (verb) {
    case "s":
    case "v":
      return text;
    case "q":
      return quote(text);
    case "x":
      return typeof operand === "string" ? toHex(text) : undefined;
    case "X":
      return typeof operand === "string" ? toHex(text).toUpperCase() : undefined;
    default:
      return undefined;
  }
}

/** Returns the first `count` code points, each of which is one or two UTF-16 units. */
function truncate(text: string, count = text.length): string {
  return count >= text.length ? text : [...text.slice(0, 2 * count)].slice(0, count).join("");
}

function toHex(text: string): string {
  let hex = "";
  for (const byte of new TextEncoder().encode(text)) hex += hexBytes[byte];
  return hex;
}

const hexBytes = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

/** Quotes a string as Go does. The result differs from JSON only in how control characters are escaped. */
function quote(text: string): string {
  return JSON.stringify(text)
    .replaceAll("\u007f", "\\x7f")
    .replaceAll(/\\(?:\\|u00[01][0-9a-f])/g, (found) => escapes[found] ?? `\\x${found.slice(-2)}`);
}

const escapes: Readonly<Record<string, string>> = { "\\\\": "\\\\", "\\u0007": "\\a", "\\u000b": "\\v" };

function pad(
  text: string,
  { flags, width, hasSign }: { readonly flags: string; readonly width: number; readonly hasSign: boolean },
): string {
  const padding = width - [...text.slice(0, 2 * width)].length;
  if (padding <= 0) return text;
  if (flags.includes("-")) return text + " ".repeat(padding);
  if (!flags.includes("0")) return " ".repeat(padding) + text;
  const signLength = hasSign && /^[-+ ]/.test(text) ? 1 : 0;
  return text.slice(0, signLength) + "0".repeat(padding) + text.slice(signLength);
}
