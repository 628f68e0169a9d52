import { assertPresent } from "../../base/assert.ts";
import type { Instant } from "../../base/clock.ts";
import type * as answer from "../../model/api/responses.ts";
import type { Meta } from "../../model/cluster/meta.ts";

/** Returns the fields common to all swarm objects in Docker's API. */
export function convertMeta(id: string, meta: Meta): answer.Meta {
  return {
    ID: id,
    Version: { Index: meta.version },
    CreatedAt: rfc3339(meta.createdAt),
    UpdatedAt: rfc3339(meta.updatedAt),
  };
}

/** Returns the ID of the object that a command created. */
export function madeId(id: string | undefined): string {
  return assertPresent(id, "the ID of the created object");
}

/** Docker returns null rather than an empty list when there are no warnings. */
export function convertWarnings(warnings: readonly string[]): answer.Warnings {
  return { Warnings: warnings.length === 0 ? null : warnings };
}

type Members<Answer> = {
  readonly [Key in keyof Answer]-?: object extends Pick<Answer, Key> ? Answer[Key] | undefined : Answer[Key];
};

/**
 * Builds a response object without its undefined fields. Even optional fields must be passed, so that the compiler
 * catches fields that are missing or misspelled.
 */
export function answerOf<Answer extends object>(members: Members<Answer>): Answer {
  const given: Record<string, unknown> = {};
  // Avoids the slower Object.entries, because this runs for every task in a long list.
  for (const name in members) if (members[name] !== undefined) given[name] = members[name];
  return given as Answer; // The cast is safe because only optional fields can be undefined.
}

/** Formats a time as RFC 3339 like Go does, without trailing zeros in the fraction. */
export function rfc3339(at: Instant): string {
  return new Date(at).toISOString().replace(/\.?0*Z$/, "Z");
}

export function rfc3339IfAny(at: Instant | undefined): string | undefined {
  return at === undefined ? undefined : rfc3339(at);
}

/** Go's zero time, which Docker uses for an unset timestamp. */
export const noTime = "0001-01-01T00:00:00Z";

/** The option under which container and network drivers see a network's VXLAN identifier. */
export const vniOption = "com.docker.network.driver.overlay.vxlanid_list";
