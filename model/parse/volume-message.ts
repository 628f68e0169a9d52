import { toPrintable } from "../../base/printable.ts";
import { maxVolumesPerNode, type ReportedVolume, type VolumeInventory, type VolumeUsage } from "../cluster/volume.ts";
import { maxReplacedStores, type VolumeMark } from "../volume/mark.ts";
import { maxStandbysPerNode } from "../volume/standby-protocol.ts";
import {
  choice,
  count,
  type Field,
  flag,
  keepZero,
  list,
  objectSchema,
  type Parsed,
  readDocument,
  text,
} from "./schema.ts";

/* Parses node reports about volumes, following the same rules as node-message.ts. */

export type InventoryReply = Parsed<typeof inventoryReply>;

/** Throws BAD_REQUEST. */
export function parseInventoryReply(json: unknown): InventoryReply {
  return readDocument(inventoryReply, json);
}

/** Throws BAD_REQUEST. */
export function parseVolumeUsage(json: unknown): readonly VolumeUsage[] {
  return readDocument(usageReply, { volumes: json }).volumes;
}

/** A local volume's name is used as a file name, so it is limited to 255 bytes. */
export const name: Field<string> = {
  ...text,
  read: (value, path) => toPrintable((text.read(value, path) ?? "").slice(0, 255)),
};

const mark = objectSchema<Omit<VolumeMark, "isUnverified" | "isProvisional">>(
  { at: count, isSuperseded: flag, replacedBy: name, replaces: list(name, maxReplacedStores), signature: name },
  { defaults: { at: 0 } },
);

const volume = objectSchema<ReportedVolume>(
  {
    name: { ...text, read: (value, path) => toPrintable((text.read(value, path) ?? "").slice(0, 4_096)) }, // May be a host path.
    content: choice("data", "mounted", "empty", "remote"),
    stack: name,
    mark,
    isUnmounted: flag,
    isStaging: flag,
    isFile: flag,
    directoryId: name,
    randomId: name,
  },
  { defaults: { name: "", content: "data" } },
);

const emptyInventory = { storeId: "", volumes: [] };
const inventory = objectSchema<Omit<VolumeInventory, "isOverdue">>(
  {
    storeId: name,
    volumes: list(volume, maxVolumesPerNode),
    staging: list(volume, maxVolumesPerNode),
    isPartial: flag,
    hasHostPaths: flag,
    standbyIds: list(name, maxStandbysPerNode),
  },
  { defaults: emptyInventory },
);

const inventoryReply = objectSchema(
  { version: count, inventory },
  { defaults: { version: 0, inventory: emptyInventory } },
);

const usage = objectSchema<VolumeUsage>(
  { name, bytes: keepZero(count), containers: list(name) },
  { defaults: { name: "" } },
);
const usageReply = objectSchema({ volumes: list(usage) }, { defaults: { volumes: [] } });
