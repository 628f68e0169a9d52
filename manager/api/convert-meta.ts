import { assertPresent } from "../../base/assert.ts";
import type { Instant } from "../../base/clock.ts";
import type * as answer from "../../model/api/responses.ts";
import type { Meta } from "../../model/cluster/meta.ts";

/** The members that every swarm object of Docker's API begins with. */
export function convertMeta(id: string, meta: Meta): answer.Meta {
  return {
    ID: id,
    Version: { Index: meta.version },
    CreatedAt: rfc3339(meta.createdAt),
    UpdatedAt: rfc3339(meta.updatedAt),
  };
}

/** The id of the object that a command has created. */
export function madeId(id: string | undefined): string {
  return assertPresent(id, "a command that makes something answers its id");
}

/** Without warnings, Docker answers null, not an empty list. */
export function convertWarnings(warnings: readonly string[]): answer.Warnings {
  return { Warnings: warnings.length === 0 ? null : warnings };
}

type Members<Answer> = {
  readonly [Key in keyof Answer]-?: object extends Pick<Answer, Key> ? Answer[Key] | undefined : Answer[Key];
};

/**
 * The answer without its undefined members. Every member has to be passed, even one that is often undefined, so that
 * the compiler finds those that are forgotten here, or have another name in model/api/responses.ts.
 */
export function answerOf<Answer extends object>(members: Members<Answer>): Answer {
  const given: Record<string, unknown> = {};
  // Without Object.entries, which is slower: this runs for every task of a long list.
  for (const name in members) if (members[name] !== undefined) given[name] = members[name];
  return given as Answer; // Only optional members can be undefined.
}

/** RFC 3339 as Go prints it: no trailing zeros in the fraction. */
export function rfc3339(at: Instant): string {
  return new Date(at).toISOString().replace(/\.?0*Z$/, "Z");
}

export function rfc3339IfAny(at: Instant | undefined): string | undefined {
  return at === undefined ? undefined : rfc3339(at);
}

/** Docker's "no time". */
export const noTime = "0001-01-01T00:00:00Z";

/** The option under which container and network drivers see a network's VXLAN identifier. */
export const vniOption = "com.docker.network.driver.overlay.vxlanid_list";
