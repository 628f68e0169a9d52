import type { diskContentsSchema, diskItemSchema, diskUsageSchema } from "../parse/disk-usage.ts";
import type { Parsed } from "../parse/schema.ts";

/** All values are in bytes. */
export type DiskUsage = Parsed<typeof diskUsageSchema>;

export type DiskContents = Parsed<typeof diskContentsSchema>;

export type DiskItem = Parsed<typeof diskItemSchema>;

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
