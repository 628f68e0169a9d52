/** The response of `GET /skein/v1/managers`: the other managers, as seen from the manager that received the request. */
export interface ManagerProbe {
  readonly IsLeader: boolean;
  readonly HasLeader: boolean;
  readonly Others: readonly ProbedManager[];
  /** The managers of the backup, until `swarm resume` has confirmed the restore. */
  readonly Originals: readonly ProbedManager[];
}

export interface ProbedManager {
  readonly ID: string;
  readonly Hostname: string;
  readonly Address: string;
  /** Whether the host responds on the manager's port, even if only by refusing the connection. */
  readonly IsHostUp: boolean;
  /** Set if `skeind` itself responds. It then joins the recovered cluster within seconds. */
  readonly IsResponding?: boolean;
  /** Set if the manager has an older log than this manager, for example after a restore of its disk. */
  readonly IsOutdated?: boolean;
  readonly HasLeader: boolean;
}
