import { formatAge } from "../../base/duration.ts";
import type { Api, Query } from "../../client/api/api.ts";
import { getIfAllowed } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import { isOnNode } from "../../client/standby.ts";
import { escapeLine } from "../../client/text/escape.ts";
import { formatBytes } from "../../client/text/size.ts";
import type { StandbyCopy } from "../../model/api/standby-responses.ts";
import { describeStorageInUse, getStorageName } from "../../model/shared/standby-storage.ts";

/* The standby copies in `volume ls` and `volume rm`. Kept copies and snapshots appear under their Docker volume's name. */

const path = "/skein/v1/standby-copies";

type Row = Record<"Name" | "Node" | "NodeID" | "Status" | "Size" | "Services" | "Age", string>;

export async function listStandbyRows(
  api: Api,
  { node, withSize }: { readonly node: string | undefined; readonly withSize: boolean },
): Promise<readonly Row[]> {
  const copies = (await getIfAllowed(api, path, { size: `${withSize}` })) ?? [];
  // The statuses add the copies that are incomplete.
  const statuses = (await getIfAllowed(api, "/skein/v1/standbys")) ?? [];
  const otherRows = statuses.flatMap(({ Volumes, Target, Copy, ServiceName: Services }) => {
    if (Target === undefined || copies.some(({ ID }) => ID === Copy?.ID)) return [];
    const Age = Copy === undefined ? "N/A" : formatAge(Copy.AgeSeconds * 1_000);
    const Status = Copy === undefined ? "standby (incomplete)" : `standby (${Age} old)`;
    return Volumes.map((Name) => ({
      Name,
      Node: Target.Hostname,
      NodeID: Target.NodeID,
      Status,
      Size: "N/A",
      Services,
      Age,
    }));
  });
  return [...copies.flatMap(toRows), ...otherRows].filter(({ NodeID, Node }) =>
    isOnNode({ NodeID, Hostname: Node }, node),
  );
}

function toRows(copy: StandbyCopy): readonly Row[] {
  const { ID, Kind, NodeID, Hostname: Node, Volumes, ServiceName: Services = "" } = copy;
  const Age = formatAge(copy.AgeSeconds * 1_000);
  const toRow = (Name: string, Status: string, bytes: number | undefined): Row => {
    return { Name, Node, NodeID, Status, Size: bytes === undefined ? "N/A" : formatBytes(bytes), Services, Age };
  };
  if (Kind === "standby") return Volumes.map(({ Name, Size }) => toRow(Name, `standby (${Age} old)`, Size));
  return [
    toRow(getStorageName(ID), `${Kind === "kept" ? "kept copy" : "snapshot"} of ${formatNames(copy)}`, copy.Size),
  ];
}

function formatNames({ Volumes }: StandbyCopy): string {
  return Volumes.map(({ Name }) => Name).join(",");
}

export function fetchStandbyCopies(api: Api, query: Query = {}): Promise<readonly StandbyCopy[]> {
  return api.get(path, query);
}

/** Returns the description of a kept copy, and the function that removes it. Throws for any other copy. */
export async function prepareCopyRemoval(
  api: Api,
  id: string,
  { node }: { readonly node: string },
): Promise<{ readonly effects: readonly string[]; readonly run: () => Promise<unknown> }> {
  const copy = (await fetchStandbyCopies(api, { authorize: "true" })).find(
    (each) => each.ID === id && isOnNode(each, node),
  );
  if (copy === undefined) throw new CliError(escapeLine(`volume ${getStorageName(id)} on node ${node} not found`));
  if (copy.Kind !== "kept") throw new CliError(describeStorageInUse(id));
  return {
    effects: [
      `delete the kept copy of ${formatNames(copy)} on ${copy.Hostname} from ${copy.CapturedAt}, although it may be the only copy of that data`,
    ],
    run: () => api.delete(`${path}/${id}`),
  };
}
