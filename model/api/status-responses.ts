/** The response of `GET /skein/v1/status`. */
export interface DaemonStatus {
  readonly Node: {
    readonly State: string;
    readonly Role: string | null;
    readonly NodeID: string;
    readonly ClusterID: string;
    readonly Error: string;
  };
  /** Present on a manager that can reach the leader. */
  readonly Cluster?: object;
  readonly ClusterError?: string;
}
