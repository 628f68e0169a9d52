import type { Instant } from "../../base/clock.ts";
import type { Id } from "../../base/id.ts";

/** The inputs of a command other than the cluster state. */
export interface Context {
  readonly now: Instant;
  mint<Kind extends string>(): Id<Kind>;
  /** The current Raft voters. They are used to reject a demotion that would cause loss of quorum. */
  readonly voters: readonly Voter[];
  /**
   * Returns the reason why a certificate chain and key are not valid for the hosts, if there is such a reason. Absent
   * in simulations, which have no cryptography.
   */
  findCertificateProblem?(pem: string, hosts: readonly string[]): string | undefined;
}

/** A voting member of Raft, as the leader sees it. */
export interface Voter {
  readonly id: number;
  readonly reachable: boolean;
}

/** Whether the remaining voters still have a reachable quorum after `leavingIds` are removed. */
export function keepsQuorum(voters: readonly Voter[], leavingIds: ReadonlySet<number>): boolean {
  const remainingVoters = voters.filter(({ id }) => !leavingIds.has(id));
  return 2 * remainingVoters.filter(({ reachable }) => reachable).length > remainingVoters.length;
}
