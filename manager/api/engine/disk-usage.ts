import { listOf, memberOf, textOf } from "../json.ts";
import type { Document } from "./container-legs.ts";

interface ObjectType {
  /** The field of `GET /system/df` before API 1.52, and the field that replaces it. */
  readonly list: string;
  readonly summary: string;
  isActive(item: unknown): boolean;
  /** The bytes that removing this object alone would free. */
  ownBytes(item: unknown): number;
}

const types: readonly ObjectType[] = [
  {
    list: "Images",
    summary: "ImageUsage",
    isActive: (image) => countOf(image, "Containers") > 0,
    ownBytes: (image) => Math.max(countOf(image, "Size") - countOf(image, "SharedSize"), 0),
  },
  {
    list: "Containers",
    summary: "ContainerUsage",
    isActive: (container) => ["running", "paused", "restarting"].includes(textOf(memberOf(container, "State"))),
    ownBytes: (container) => countOf(container, "SizeRw"),
  },
  {
    list: "Volumes",
    summary: "VolumeUsage",
    isActive: (volume) => countOf(memberOf(volume, "UsageData"), "RefCount") > 0,
    ownBytes: (volume) => countOf(memberOf(volume, "UsageData"), "Size"),
  },
  {
    list: "BuildCache",
    summary: "BuildCacheUsage",
    isActive: (record) => memberOf(record, "InUse") === true,
    ownBytes: (record) => (memberOf(record, "Shared") === true ? 0 : countOf(record, "Size")),
  },
];

/** Computes the summaries of API 1.52 from an older response. Types that the client did not request stay absent. */
export function convertDiskUsage(lists: Document, isVerbose: boolean): Document {
  const summaries = types
    .filter(({ list }) => Array.isArray(lists[list]))
    .map(({ list, summary, isActive, ownBytes }) => {
      const items = listOf(lists[list]);
      const unused = items.filter((item) => !isActive(item));
      const sum = (some: readonly unknown[]): number => some.reduce<number>((total, item) => total + ownBytes(item), 0);
      // Images share layers, so their total is not a sum.
      const TotalSize = list === "Images" ? countOf(lists, "LayersSize") : sum(items);
      const usage = {
        ActiveCount: items.length - unused.length,
        TotalCount: items.length,
        // With containerd's store, the images' own sizes can add up to more than the total.
        Reclaimable: Math.min(sum(unused), TotalSize),
        TotalSize,
        ...(isVerbose && { Items: items }),
      };
      return [summary, usage] as const;
    });
  return Object.fromEntries(summaries);
}

/** Engines report -1 for a size that they have not computed. */
function countOf(object: unknown, field: string): number {
  const value = memberOf(object, field);
  return typeof value === "number" ? Math.max(value, 0) : 0;
}
