import { TemplateError } from "../../base/template/problem.ts";
import { limits } from "../shared/limit.ts";

/** A template value. A struct is a plain object. Reading a missing struct field or map key is an error. */
export type Value = string | number | boolean | undefined | ReadonlyMap<string, Value> | Struct;
export interface Struct {
  readonly [name: string]: Value;
}

/** Formats the value as Go prints it. */
export function formatValue(value: Value): string {
  if (value === undefined) return "<no value>";
  if (value instanceof Map) return `map[${[...value].map(([key, entry]) => `${key}:${formatValue(entry)}`).join(" ")}]`;
  return typeof value === "object" ? `{${Object.values(value).map(formatValue).join(" ")}}` : String(value);
}

/** Returns the error for template or function output that exceeds the length limit. */
export function createOutputTooLongError(): TemplateError {
  return new TemplateError(`the result has more than ${limits.expandedLengthMax} characters`);
}
