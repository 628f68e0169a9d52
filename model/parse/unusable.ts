import { invalid, type SkeinError } from "../../base/error.ts";

/** Values in error messages are truncated to this length, because a value may be an entire file. */
const shownMax = 100;

/** Returns the error for a field value that every engine rejects. The last argument completes "must be …". */
export function unusable(field: string, value: string | number, must: string): SkeinError<"INVALID"> {
  const shown = typeof value === "number" ? value : `"${shortened(value)}"`;
  return invalid(`ContainerSpec: invalid ${field} ${shown}: must be ${must}`);
}

function shortened(text: string): string {
  return text.length > shownMax ? `${text.slice(0, shownMax)}…` : text;
}
