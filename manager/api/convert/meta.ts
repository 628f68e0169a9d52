import { assertPresent } from "../../../base/assert.ts";
import type { Instant } from "../../../base/clock.ts";
import type * as answer from "../../../model/api/responses.ts";
import type { Meta } from "../../../model/cluster/meta.ts";

/** Returns the fields common to all swarm objects in Docker's API. */
export function convertMeta(id: string, meta: Meta): answer.Meta {
  return {
    ID: id,
    Version: { Index: meta.version },
    CreatedAt: formatRfc3339(meta.createdAt),
    UpdatedAt: formatRfc3339(meta.updatedAt),
  };
}

/** Returns the ID of the object that a command created. */
export function requireCreatedId(id: string | undefined): string {
  return assertPresent(id, "the ID of the created object");
}

/** Docker returns null rather than an empty list when there are no warnings. */
export function convertWarnings(warnings: readonly string[]): answer.Warnings {
  return { Warnings: warnings.length === 0 ? null : warnings };
}

type AllFields<Body> = {
  readonly [Key in keyof Body]-?: object extends Pick<Body, Key> ? Body[Key] | undefined : Body[Key];
};

/**
 * Builds a response object and drops its undefined fields. The caller must pass every field, including optional fields,
 * so that the compiler catches missing or misspelled fields.
 */
export function buildResponse<Body extends object>(fields: AllFields<Body>): Body {
  const definedFields: Record<string, unknown> = {};
  // Use `for...in` instead of the slower Object.entries, because this code runs for every task in a long list.
  for (const name in fields) if (fields[name] !== undefined) definedFields[name] = fields[name];
  return definedFields as Body; // The cast is safe because only optional fields can be undefined.
}

/** Formats a time as RFC 3339 like Go does, without trailing zeros in the fraction. */
export function formatRfc3339(at: Instant): string {
  return new Date(at).toISOString().replace(/\.?0*Z$/, "Z");
}

export function formatOptionalRfc3339(at: Instant | undefined): string | undefined {
  return at === undefined ? undefined : formatRfc3339(at);
}

/** Go's zero time, which Docker uses for an unset timestamp. */
export const zeroTime = "0001-01-01T00:00:00Z";

/** The driver option that reports a network's VXLAN ID. */
export const vniOption = "com.docker.network.driver.overlay.vxlanid_list";
