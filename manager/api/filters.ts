import { type Instant, nanosPerMs } from "../../base/clock.ts";
import { parseDurationNanos } from "../../base/duration.ts";
import type { Labels } from "../../model/cluster/meta.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { limits } from "../../model/shared/limit.ts";

/** The parsed `filters` parameter of a list request. It maps each filter key to its values. */
export type Filters = ReadonlyMap<string, readonly string[]>;

/**
 * Reads `?filters=`, in the format {"key":{"value":true}} or the older {"key":["value"]}. Throws BAD_REQUEST if it is
 * malformed or has a key that is not in `allowedKeys`.
 */
export function readFilters(query: URLSearchParams, allowedKeys: readonly string[]): Filters {
  const filters = parseFilters(query.get("filters") ?? "");
  for (const key of filters.keys()) {
    if (!allowedKeys.includes(key)) throw new SkeinError("BAD_REQUEST", { reason: `invalid filter '${key}'` });
  }
  return filters;
}

/** Parses filters without checking their keys. */
export function parseFilters(text: string): Filters {
  if (text === "") return new Map();
  const keys = asRecord(parseFilterJson(text) ?? {}) ?? fail(text);
  const filters = new Map(
    Object.entries(keys).map(([key, values]) => {
      if (Array.isArray(values)) return [key, values.map((value) => toScalarString(value) ?? fail(text))] as const;
      return [key, Object.keys(asRecord(values ?? {}) ?? fail(text))] as const;
    }),
  );
  for (const [key, { length }] of filters) {
    if (length <= limits.filterValuesMax) continue;
    const reason = `filter '${key}' has ${length} values, and at most ${limits.filterValuesMax} are allowed`;
    throw new SkeinError("BAD_REQUEST", { reason });
  }
  return filters;
}

function toScalarString(value: unknown): string | undefined {
  return typeof value === "object" ? undefined : String(value);
}

/** Whether any of the filter's values matches. Returns true if the filter is not set. */
export function matchesAny(filters: Filters, key: string, accepts: (value: string) => boolean): boolean {
  const values = filters.get(key) ?? [];
  return values.length === 0 || values.some(accepts);
}

/**
 * Whether the labels match every filter value, given as "key" or "key=value". As in Swarm, "key=" matches any value.
 */
export function hasLabels(filters: Filters, key: string, labels: Labels): boolean {
  return (filters.get(key) ?? []).every((selector) => hasExactLabel(selector.replace(/^([^=]*)=$/, "$1"), labels));
}

/**
 * Like hasLabels, but "key=" matches only an empty value, as in Docker Engine. Used for object types that also exist on
 * an engine, such as networks.
 */
export function hasExactLabels(filters: Filters, key: string, labels: Labels): boolean {
  return (filters.get(key) ?? []).every((selector) => hasExactLabel(selector, labels));
}

/**
 * Whether the labels match at least one value of the filter. Prune uses this for the `label!` filter, to skip matching
 * objects.
 */
export function hasAnyLabel(filters: Filters, key: string, labels: Labels): boolean {
  return (filters.get(key) ?? []).some((named) => hasExactLabel(named, labels));
}

function hasExactLabel(selector: string, labels: Labels): boolean {
  const separatorIndex = selector.indexOf("=");
  if (separatorIndex < 0) return Object.hasOwn(labels, selector);
  const name = selector.slice(0, separatorIndex);
  return Object.hasOwn(labels, name) && labels[name] === selector.slice(separatorIndex + 1);
}

/** Returns the values of a case-insensitive enum filter, ignoring "". Throws BAD_REQUEST for any other value. */
export function parseEnumFilter(filters: Filters, key: string, allowed: readonly string[]): readonly string[] {
  const values = (filters.get(key) ?? []).filter((value) => value !== "");
  return values.map((value) => {
    const normalized = value.toLowerCase();
    if (allowed.includes(normalized)) return normalized;
    throw new SkeinError("BAD_REQUEST", { reason: `invalid filter '${key}=[${value}]'` });
  });
}

/** Parses a boolean filter. Returns undefined if it is not set, and throws BAD_REQUEST if it is invalid. */
export function parseBooleanFilter(filters: Filters, key: string): boolean | undefined {
  const [value] = filters.get(key) ?? [];
  if (value === undefined) return undefined;
  if (["1", "true"].includes(value.toLowerCase())) return true;
  if (["0", "false"].includes(value.toLowerCase())) return false;
  throw new SkeinError("BAD_REQUEST", { reason: `invalid filter '${key}=[${value}]'` });
}

/**
 * Parses the `until` filter: a duration before `now`, a Unix timestamp, or a date with an optional time and zone.
 * Returns undefined if it is not set, and throws BAD_REQUEST if it is invalid.
 */
export function parseUntilFilter(filters: Filters, now: Instant): Instant | undefined {
  const [value, ...rest] = filters.get("until") ?? [];
  if (value === undefined) return undefined;
  if (rest.length > 0) throw new SkeinError("BAD_REQUEST", { reason: "more than one until filter specified" });
  const instant = parseTimeOrDuration(value, now);
  if (instant !== undefined) return instant;
  throw new SkeinError("BAD_REQUEST", {
    reason: `invalid filter 'until=${value}': expected a timestamp or a duration`,
  });
}

function parseTimeOrDuration(value: string, now: Instant): Instant | undefined {
  if (/^\d{1,12}(\.\d{1,9})?$/.test(value)) return Number(value) * 1_000;
  const nanos = parseDurationNanos(value);
  if (nanos !== undefined) return now - nanos / nanosPerMs;
  const [, date, hour = "00", minute = "00", second = "00", zone = ""] = datePattern.exec(value) ?? [];
  const instant = date === undefined ? Number.NaN : Date.parse(`${date}T${hour}:${minute}:${second}${zone}`);
  return Number.isNaN(instant) ? undefined : instant;
}

const datePattern = /^(\d{4}-\d\d-\d\d)(?:T(\d\d)(?::(\d\d)(?::(\d\d(?:\.\d{1,9})?))?)?)?(Z|[+-]\d\d:\d\d)?$/;

function parseFilterJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return fail(text); // Ignore the parser's error. The error message quotes the invalid input instead, which is more useful.
  }
}

function asRecord(value: unknown): Record<string, unknown> | undefined {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return undefined;
  return value as Record<string, unknown>; // The cast is safe because the value is a non-array object.
}

function fail(text: string): never {
  throw new SkeinError("BAD_REQUEST", { reason: `invalid filter: ${text}` });
}
