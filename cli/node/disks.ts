import { type Api, getIfAllowed } from "../../client/api/api.ts";
import { formatBytes } from "../../client/text/size.ts";
import { compareNatural } from "../../client/text/strings.ts";
import type { DiskItem, NodeDiskUsage } from "../../model/usage/disk.ts";
import type { Listing } from "../template/list.ts";

const itemPrefixes: Readonly<Record<DiskItem["kind"], string>> = { volume: "", log: "log of ", layer: "layer of " };

/** Lists the nodes' disks, fullest first. Has no rows if the leader is too old to report them. */
export async function fetchDiskListing(api: Api): Promise<Listing> {
  const nodes = (await getIfAllowed(api, "/skein/v1/usage/disks")) ?? [];
  const getShare = ({ disk }: NodeDiskUsage): number => (disk === undefined ? -1 : disk.used / (disk.size || 1));
  const format = (bytes: number | undefined): string => (bytes === undefined ? "--" : formatBytes(bytes));
  return {
    titles: {
      Node: "NODE",
      Used: "DISK %",
      Free: "FREE",
      Volumes: "VOLUMES",
      Images: "IMAGES",
      Logs: "LOGS",
      Layers: "WRITABLE LAYERS",
      Largest: "LARGEST",
    },
    table: "{{.Node}}\t{{.Used}}\t{{.Free}}\t{{.Volumes}}\t{{.Images}}\t{{.Logs}}\t{{.Layers}}\t{{.Largest}}",
    rows: nodes
      .toSorted((left, right) => getShare(right) - getShare(left) || compareNatural(left.hostname, right.hostname))
      .map((node) => {
        const { hostname, disk } = node;
        const { volumes, images, logs, layers, largest } = disk?.contents ?? {};
        return {
          Node: hostname,
          Used: disk === undefined ? "--" : `${Math.ceil(getShare(node) * 100)}%`,
          Free: format(disk && disk.size - disk.used),
          Volumes: format(volumes),
          Images: format(images),
          Logs: format(logs),
          Layers: format(layers),
          Largest: largest === undefined ? "--" : formatItem(largest),
        };
      }),
  };
}

function formatItem({ kind, name, bytes }: DiskItem): string {
  // The name of a task's container ends with the task's ID.
  const shortName = kind === "volume" ? name : name.replace(/(\.[0-9a-z]{12})[0-9a-z]{13}$/, "$1");
  return `${itemPrefixes[kind]}${shortName} (${formatBytes(bytes)})`;
}
