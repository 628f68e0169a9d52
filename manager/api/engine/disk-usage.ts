import { asArray, asString, getField } from "../../../base/json.ts";
import type { Document } from "./container-endpoints.ts";

interface ObjectType {
  /**
   * `list` is the name of a field in the `GET /system/df` response before API 1.52. `summary` is the name of the field
   * that replaces it in later versions.
   */
  readonly list: string;
  readonly summary: string;
  isActive(item: unknown): boolean;
  /** The number of bytes that would be freed if only this object were removed. */
  getReclaimableBytes(item: unknown): number;
}

const types: readonly ObjectType[] = [
  {
    list: "Images",
    summary: "ImageUsage",
    isActive: (image) => readCount(image, "Containers") > 0,
    getReclaimableBytes: (image) => Math.max(readCount(image, "Size") - readCount(image, "SharedSize"), 0),
  },
  {
    list: "Containers",
    summary: "ContainerUsage",
    isActive: (container) => ["running", "paused", "restarting"].includes(asString(getField(container, "State"))),
    getReclaimableBytes: (container) => readCount(container, "SizeRw"),
  },
  {
    list: "Volumes",
    summary: "VolumeUsage",
    isActive: (volume) => readCount(getField(volume, "UsageData"), "RefCount") > 0,
    getReclaimableBytes: (volume) => readCount(getField(volume, "UsageData"), "Size"),
  },
  {
    list: "BuildCache",
    summary: "BuildCacheUsage",
    isActive: (record) => getField(record, "InUse") === true,
    getReclaimableBytes: (record) => (getField(record, "Shared") === true ? 0 : readCount(record, "Size")),
  },
];

/**
 * Computes the API 1.52 disk usage summaries from an older engine's response. Object types that the client did not
 * request are omitted.
 */
export function convertDiskUsage(lists: Document, isVerbose: boolean): Document {
  const summaries = types
    .filter(({ list }) => Array.isArray(lists[list]))
    .map(({ list, summary, isActive, getReclaimableBytes }) => {
      const items = asArray(lists[list]);
      const unused = items.filter((item) => !isActive(item));
      const sum = (subset: readonly unknown[]): number =>
        subset.reduce<number>((total, item) => total + getReclaimableBytes(item), 0);
      // Images share layers, so their total size is not the sum of their sizes.
      const TotalSize = list === "Images" ? readCount(lists, "LayersSize") : sum(items);
      const usage = {
        ActiveCount: items.length - unused.length,
        TotalCount: items.length,
        // Cap the value at the total size. With the containerd image store, the unshared sizes of the images can add up
        // to more than the total.
        Reclaimable: Math.min(sum(unused), TotalSize),
        TotalSize,
        ...(isVerbose && { Items: items }),
      };
      return [summary, usage] as const;
    });
  return Object.fromEntries(summaries);
}

/** Engines report -1 for a size that they have not computed. */
function readCount(object: unknown, field: string): number {
  const value = getField(object, field);
  return typeof value === "number" ? Math.max(value, 0) : 0;
}
