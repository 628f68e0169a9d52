import type { Resolver } from "node:dns/promises";
import { getErrorMessage } from "../../../../../base/error.ts";
import { ignoreMissingRecord } from "./dns-lookup.ts";
import { sanitize } from "./http.ts";

export const challengeLabel = "_acme-challenge";

/**
 * Any user who can deploy can point a domain's CNAME anywhere. Without the first label, such a user could create records
 * at every name in the provider's zones, such as a DKIM selector. The other labels end up in the provider's API requests.
 */
const challengeNamePattern = /^(?=.{1,253}$)_acme-challenge(\.[a-z0-9_-]{1,63}){2,}$/;
const maxAliases = 8;

export interface Delegation {
  /** The name at which to create the TXT record. */
  readonly name: string;
  /** The reason why the CA may read the record from another name. */
  readonly problem?: string;
  /** Set if a DNS query failed, so that `name` may have a CNAME record. */
  readonly isUncertain?: true;
}

/**
 * Follows the CNAME records at a challenge name. `listResolvers` returns the servers to query for a name, in order of
 * preference.
 *
 * Other CNAME targets and failed queries are not errors, because the order can still succeed. A wildcard CNAME record
 * also matches the challenge name, but only until the TXT record exists.
 */
export async function followDelegation(
  start: string,
  listResolvers: (name: string) => Promise<readonly Resolver[]>,
): Promise<Delegation> {
  let name = start;
  for (let count = 0; count <= maxAliases; count += 1) {
    let target: string | undefined;
    try {
      target = await resolveAlias(await listResolvers(name), name);
    } catch (error) {
      const problem = `failed to look up the CNAME record of ${name} (${getErrorMessage(error)}): check --dns-resolver`;
      return { name, problem, isUncertain: true };
    }
    if (target === undefined) return { name };
    if (!challengeNamePattern.test(target)) {
      const fix = `point it to a name that starts with "${challengeLabel}." in a zone of the DNS provider`;
      return { name, problem: `Skein does not follow the CNAME record from ${name} to ${sanitize(target)}: ${fix}` };
    }
    name = target;
  }
  throw new Error(`the CNAME records at ${start} form a loop, or a chain of more than ${maxAliases}: correct them`);
}

/** Uses the first server that responds. Returns undefined if the name has no CNAME record. */
async function resolveAlias(resolvers: readonly Resolver[], name: string): Promise<string | undefined> {
  let failure: unknown;
  for (const resolver of resolvers) {
    try {
      return (await resolver.resolveCname(name).catch(ignoreMissingRecord))[0]?.toLowerCase();
    } catch (error) {
      failure = error;
    }
  }
  throw failure;
}
