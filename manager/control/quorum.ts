/** A voting member of Raft, as the leader sees it. */
export interface Voter {
  readonly id: number;
  readonly reachable: boolean;
}

/** Whether the remaining voters still have a reachable quorum after `leaving` are removed. */
export function keepsQuorum(voters: readonly Voter[], leaving: ReadonlySet<number>): boolean {
  const staying = voters.filter(({ id }) => !leaving.has(id));
  return 2 * staying.filter(({ reachable }) => reachable).length > staying.length;
}
