import { NodeQuery } from "../node/query.ts";
import type { DiskUsage } from "../usage/disk.ts";
import { sanitizeText } from "./node-message.ts";
import { choice, count, type Field, objectSchema, readDocument, text } from "./schema.ts";

const name: Field<string> = { ...text, read: (value, path) => sanitizeText(text.read(value, path) ?? "") };
export const diskItemSchema = objectSchema(
  {
    kind: choice("volume", "log", "layer"),
    /** The name of the volume or the container. */
    name,
    bytes: count,
  },
  { defaults: { kind: "volume", name: "", bytes: 0 } },
);
export const diskContentsSchema = objectSchema(
  {
    /** Includes the host paths to which the node's tasks write. */
    volumes: count,
    /** Includes the build cache and the cluster's image store. */
    images: count,
    /** Includes the saved logs of removed tasks. */
    logs: count,
    layers: count,
    largest: diskItemSchema,
  },
  { defaults: { volumes: 0, images: 0, logs: 0, layers: 0 } },
);
export const diskUsageSchema = objectSchema(
  {
    /** The used space and the size of the fullest disk on which the engine or skeind stores data. */
    used: count,
    size: count,
    /** Absent while the node is still measuring, or if its engine has failed to measure. */
    contents: diskContentsSchema,
  },
  { defaults: { used: 0, size: 0 } },
);

export const diskUsageQuery = new NodeQuery<null, DiskUsage>("disk-usage", (json) =>
  readDocument(diskUsageSchema, json),
);
