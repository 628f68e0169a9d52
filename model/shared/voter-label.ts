/**
 * Node label: `false` takes the vote from one of two managers. Two voters lose quorum when either fails, whereas one
 * voter keeps its quorum without the other manager. With any other number of managers, all managers vote.
 */
export const voterLabel = "skein.voter";

export function declinesVote({ Labels }: { readonly Labels?: Readonly<Record<string, string>> | null }): boolean {
  return Labels?.[voterLabel] === "false";
}

/** Explains why a node cannot become a manager without a vote, given the number of other managers. */
export function findNoVoteProblem(otherManagers: number): string | undefined {
  if (otherManagers === 1) return undefined;
  return otherManagers === 0
    ? "--no-vote needs another manager, because the only manager always votes"
    : `--no-vote is for the second of two managers, but the cluster would have ${otherManagers + 1} managers, which all vote: omit the flag`;
}
