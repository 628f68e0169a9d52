import type { Instant } from "../../base/clock.ts";
import type { Command, CommandResult } from "../../model/cluster/command.ts";
import type { Id } from "../../model/shared/id.ts";
import type { ManagerFeature } from "../features/feature.ts";
import type { Draft } from "../store/draft.ts";
import type { NetworkAllocations } from "./network/allocations.ts";

/** The inputs of a command other than the cluster state. */
export interface Context {
  readonly now: Instant;
  mint<Kind extends string>(): Id<Kind>;
  readonly features: readonly ManagerFeature[];
  /** Set for a compound command, which executes other commands. */
  readonly execute?: (draft: Draft, command: Command, context: Context) => CommandResult;
  /** Set by a compound command while it creates networks one after another. */
  readonly networkAllocations?: NetworkAllocations;
  /** Replaces the time as the ID of the audit record. Set for a preparation, whose time a planning cycle can have too. */
  readonly auditId?: string;
  /** The current Raft voters. They are used to reject a demotion that would cause loss of quorum. */
  readonly voters: readonly Voter[];
  /**
   * Checks a certificate chain and key against the hosts, and returns the reason if they are not valid. This function
   * is absent in simulations, because simulations have no cryptography.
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
