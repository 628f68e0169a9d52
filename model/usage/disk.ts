/** All values are in bytes. */
export interface DiskUsage {
  /** The used space and the size of the fullest disk on which the engine or skeind stores data. */
  readonly used: number;
  readonly size: number;
  /** Absent while the node is still measuring, or if its engine has failed to measure. */
  readonly contents?: DiskContents;
}

export interface DiskContents {
  /** Includes the host paths to which the node's tasks write. */
  readonly volumes: number;
  /** Includes the build cache and the cluster's image store. */
  readonly images: number;
  /** Includes the saved logs of removed tasks. */
  readonly logs: number;
  readonly layers: number;
  readonly largest?: DiskItem;
}

export interface DiskItem {
  readonly kind: "volume" | "log" | "layer";
  /** The name of the volume or the container. */
  readonly name: string;
  readonly bytes: number;
}

export interface EngineDiskUsage {
  /** Includes the build cache. */
  readonly imageBytes: number;
  readonly items: readonly DiskItem[];
}

/** An entry of `GET /skein/v1/usage/disks`. A node that does not respond has no `disk`. */
export interface NodeDiskUsage {
  readonly id: string;
  readonly hostname: string;
  readonly disk?: DiskUsage;
}
