export type VoteResult = "won" | "lost" | "pending";

/**
 * Returns the highest index that a majority of `voters` has reached. Returns Infinity if there are no voters, so that
 * an empty voter set does not affect a joint quorum.
 */
export function getMajorityIndex(voters: ReadonlySet<number>, indexOf: (id: number) => number): number {
  if (voters.size === 0) return Number.POSITIVE_INFINITY;
  const indexes = [...voters].map(indexOf).sort((left, right) => left - right);
  return indexes[indexes.length - (Math.floor(indexes.length / 2) + 1)] ?? 0;
}

/**
 * Counts the votes of `voters`. A voter that is missing from `votes` has not responded yet. If there are no voters, the
 * election is won.
 */
export function tallyVotes(voters: ReadonlySet<number>, votes: ReadonlyMap<number, boolean>): VoteResult {
  if (voters.size === 0) return "won";
  const requiredVoteCount = Math.floor(voters.size / 2) + 1;
  let grantedCount = 0;
  let missingVoteCount = 0;
  for (const id of voters) {
    const vote = votes.get(id);
    if (vote === undefined) missingVoteCount += 1;
    else if (vote) grantedCount += 1;
  }
  if (grantedCount >= requiredVoteCount) return "won";
  return grantedCount + missingVoteCount >= requiredVoteCount ? "pending" : "lost";
}

/** Combines the election results of the two voter sets of a joint configuration. A candidate must win in both sets. */
export function combineVoteResults(left: VoteResult, right: VoteResult): VoteResult {
  if (left === right) return left;
  return left === "lost" || right === "lost" ? "lost" : "pending";
}
