/** The response of `GET /skein/v1/upgrade/rollback`: the effects of a return to the state that a manager has kept. */
export interface RollbackPlan {
  /** The time of the last change in the kept state. */
  readonly KeptAt: string;
  /** The last Raft entry of the kept state. */
  readonly Term: number;
  readonly Index: number;
  /** The last entry of the manager's current log. */
  readonly CurrentIndex: number;
  /** False as long as only the previous version has been the leader. */
  readonly IsMigrated: boolean;
  /** The number of voters in the kept state. */
  readonly Voters: number;
  readonly UpgradedManagers: readonly { readonly ID: string; readonly Hostname: string }[];
  /** The changes that a rollback undoes. */
  readonly Losses: readonly string[];
  /** The reasons why a rollback is unsafe. */
  readonly Obstacles: readonly string[];
}
