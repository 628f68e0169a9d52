import { NodeQuery } from "../node/query.ts";
import type { DiskContents, DiskItem, DiskUsage } from "../usage/disk.ts";
import { sanitizeText } from "./node-message.ts";
import { choice, count, type Field, objectSchema, readDocument, text } from "./schema.ts";

const name: Field<string> = { ...text, read: (value, path) => sanitizeText(text.read(value, path) ?? "") };
const item = objectSchema<DiskItem>(
  { kind: choice("volume", "log", "layer"), name, bytes: count },
  { defaults: { kind: "volume", name: "", bytes: 0 } },
);
const contents = objectSchema<DiskContents>(
  { volumes: count, images: count, logs: count, layers: count, largest: item },
  { defaults: { volumes: 0, images: 0, logs: 0, layers: 0 } },
);
const usage = objectSchema<DiskUsage>({ used: count, size: count, contents }, { defaults: { used: 0, size: 0 } });

export const diskUsageQuery = new NodeQuery<null, DiskUsage>("disk-usage", (json) => readDocument(usage, json));
