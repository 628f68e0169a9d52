import type { Instant } from "../../../base/clock.ts";
import { SkeinError } from "../../../model/shared/error.ts";

/** Parses a boolean like Go's strconv.ParseBool. A missing or empty value is false. Throws BAD_REQUEST. */
export function parseStrictBoolean(query: URLSearchParams, name: string): boolean {
  const value = query.get(name) ?? "";
  if (["1", "t", "T", "TRUE", "true", "True"].includes(value)) return true;
  if (["", "0", "f", "F", "FALSE", "false", "False"].includes(value)) return false;
  throw new SkeinError("BAD_REQUEST", { reason: `invalid value for ${name}: "${value}"` });
}

/** Parses a boolean leniently: every value except "", 0, false, no and none is true. */
export function parseLenientBoolean(query: URLSearchParams, name: string): boolean {
  return !["", "0", "false", "no", "none"].includes((query.get(name) ?? "").trim().toLowerCase());
}

/** Parses the object `version` that an update is based on. Throws BAD_REQUEST. */
export function parseObjectVersion(query: URLSearchParams, kind: string): number {
  const value = query.get("version") ?? "";
  if (/^\d{1,15}$/.test(value)) return Number(value);
  throw new SkeinError("BAD_REQUEST", { reason: `invalid ${kind} version '${value}'` });
}

/** Parses Unix seconds with up to nine decimals. Returns undefined for a missing or empty value. Throws BAD_REQUEST. */
export function parseTimestamp(query: URLSearchParams, name: string): Instant | undefined {
  const value = query.get(name) ?? "";
  if (value === "") return undefined;
  const [, seconds, fraction = ""] = /^(\d{1,12})(?:\.(\d{1,9}))?$/.exec(value) ?? [];
  if (seconds === undefined) throw new SkeinError("BAD_REQUEST", { reason: `invalid value for "${name}": ${value}` });
  return Number(seconds) * 1_000 + Number(fraction.padEnd(9, "0")) / 1_000_000;
}
