/** The reasons why a node must not restart a task on its own, each as the end of a log message. */
export const restartBlockers = {
  fenced: "the service has skein.on-lost=fence",
  operation: "a volume move, a backup or a restore is in progress",
  standby: "the service may have failed over to its standby copy",
  backup: "the service may have been recovered from a backup",
  oldCopy: "the service may have switched to an old copy of its volume",
  externalData: "a replacement may be writing to the same bind mount or remote volume",
} as const;

export type RestartBlocker = keyof typeof restartBlockers;

/**
 * The terms on which a node starts a replica's container again, after an interruption or while it cannot reach a leader.
 * The leader sends them in advance, because they depend on the service and on other nodes' volumes.
 */
export interface LocalRestart {
  /** If set, only an operator can start the container again while there is no leader. */
  readonly blockedBy?: RestartBlocker;
  /**
   * Whether another task has taken over while this task's node was down. An interrupted task then does not resume. The
   * leader checks this once the node has reported the interruption.
   */
  readonly isReplaced: boolean | "unchecked";
  /** The times of the leader's restarts that count towards the policy's `MaxAttempts`. */
  readonly attempts?: readonly number[];
}
