import { invalid, type SkeinError } from "../shared/error.ts";

/** Values in error messages are truncated to this length, because a value may be an entire file. */
const maxDisplayLength = 100;

/**
 * Returns the error for a field value that every Docker Engine rejects. In the message, `expected` follows the words
 * "must be".
 */
export function invalidField(field: string, value: string | number, expected: string): SkeinError<"INVALID"> {
  const displayValue = typeof value === "number" ? value : `"${truncate(value)}"`;
  return invalid(`ContainerSpec: invalid ${field} ${displayValue}: must be ${expected}`);
}

function truncate(text: string): string {
  return text.length > maxDisplayLength ? `${text.slice(0, maxDisplayLength)}…` : text;
}
