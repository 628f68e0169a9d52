import type { VolumeCopy } from "../model/api/volume-responses.ts";
import type { ClientContext } from "./context.ts";
import { CliError } from "./error.ts";

const unavailableStatuses = { unreachable: "node unreachable", missing: "missing", removed: "node removed" } as const;

interface StateDisplay {
  /** Whether tasks run on the copy, or wait for it. */
  readonly isFollowed: boolean;
  /** Set for a state that takes precedence over the copy's availability. */
  readonly status?: string;
}

const states: Readonly<Record<VolumeCopy["State"], StateDisplay>> = {
  current: { isFollowed: true },
  chosen: { isFollowed: true },
  unconfirmed: { isFollowed: true },
  deleted: { isFollowed: true },
  outdated: { isFollowed: true, status: "outdated" },
  abandoned: { isFollowed: false, status: "abandoned" },
  old: { isFollowed: false, status: "old copy" },
  reserved: { isFollowed: false, status: "reserved" },
};

/** Returns the status of one node's copy of a volume, for `skein volume ls` and the dashboard. */
export function formatCopyStatus(copy: VolumeCopy): string {
  const { Availability, Content, Tasks } = copy;
  const kind = copy.State;
  const { status } = states[kind];
  // The hostname of a removed node may belong to another node now.
  if (status !== undefined) return Availability === "removed" ? `${status}, node removed` : status;
  if (Availability !== "available") return unavailableStatuses[Availability];
  if (kind === "unconfirmed") return kind;
  if (Tasks.length > 0 || Content === "mounted") return "in use";
  if (kind === "chosen") return kind;
  // The files from before a restore or a failback may be the only record of some writes.
  if (Content === "data" && /^[^/]+\.before-[a-z0-9]+$/.test(copy.Name)) return "old copy";
  return Content === "data" ? "available" : Content;
}

/** Whether tasks can still mount the copy, or are waiting for it. */
export function isCurrentCopy(copy: VolumeCopy): boolean {
  return states[copy.State].isFollowed;
}

/** Whether the copy's node has files that tasks use or wait for. */
export function hasCurrentData(copy: VolumeCopy): boolean {
  return (copy.Content === "data" || copy.Content === "mounted") && isCurrentCopy(copy) && copy.State !== "deleted";
}

/** Lists the volumes whose current data is on the node. */
export async function findVolumesWithData({ api }: ClientContext, node: string): Promise<readonly VolumeCopy[]> {
  try {
    const copies = await api.get("/skein/v1/volumes", { node });
    return copies.filter((copy) => hasCurrentData(copy) && copy.Availability !== "removed");
  } catch (error) {
    // If the lookup fails, skip the warning about the node's data. The remove request that follows reports
    // the problem.
    if (error instanceof CliError) return [];
    throw error;
  }
}
