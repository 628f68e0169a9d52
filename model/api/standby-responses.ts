/** An item of `GET /skein/v1/standby-copies`. It describes the Docker volume `skein-standby-ID` on one node. */
export interface StandbyCopy {
  readonly ID: string;
  /**
   * A failover uses the `standby` copy by default, and a `kept` copy only if a user selects it. A `snapshot` holds the
   * files that the source node sends in a refresh.
   */
  readonly Kind: "standby" | "kept" | "snapshot";
  readonly NodeID: string;
  readonly Hostname: string;
  /** `Size` is in bytes, and is absent for a snapshot. */
  readonly Volumes: readonly { readonly Name: string; readonly Size?: number }[];
  /** The size of the Docker volume in bytes. */
  readonly Size?: number;
  /** Absent if the service is unknown or was removed. */
  readonly ServiceName?: string;
  readonly CapturedAt: string;
  readonly AgeSeconds: number;
}
