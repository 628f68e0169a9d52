import { SkeinError } from "../../base/error.ts";
import { type Answer, bytesOf, type Call, type Here, json, type LocalRoute } from "./call.ts";
import { booleanFilter, type Filters, hasAnyLabel, hasExactLabels, parseFilters } from "./filters.ts";
import { readJson } from "./http/body.ts";
import { listOf, memberOf, objectOf, textOf } from "./json.ts";

/** Volume routes that the engine alone would not handle as clients expect. */
export function volumeRoutes(): readonly LocalRoute[] {
  return [
    { method: "POST", path: "/volumes/prune", handle: pruneVolumes },
    { method: "POST", path: "/volumes/create", handle: createVolume },
    { method: "PUT", path: "/volumes/:id", handle: refuseClusterVolume },
  ];
}

/** Since API 1.42, `docker volume prune` removes only anonymous volumes unless `all` is set. */
const sparingMinor = 42;

/**
 * Emulates the new prune behavior on older engines, which would also remove named volumes without any warning to the
 * user.
 */
async function pruneVolumes(here: Here, call: Call): Promise<Answer> {
  if (call.minor < sparingMinor || (await here.engine.minor()) >= sparingMinor) return here.engine.relay(call);
  const { all: _, ...rest } = Object.fromEntries(parseFilters(call.query.get("filters") ?? ""));
  if (booleanFilter(parseFilters(call.query.get("filters") ?? ""), "all") === true) {
    const query = new URLSearchParams({ filters: JSON.stringify(rest) });
    return here.engine.relay(call, `/v1.${call.minor}/volumes/prune?${query}`);
  }
  const removed = await removeAnonymous(here, call, new Map(Object.entries(rest)));
  const SpaceReclaimed = removed.reduce((sum, { size }) => sum + size, 0);
  return json(200, { VolumesDeleted: removed.map(({ name }) => name), SpaceReclaimed });
}

interface Volume {
  readonly name: string;
  readonly size: number;
}

async function removeAnonymous(here: Here, call: Call, filters: Filters): Promise<readonly Volume[]> {
  const usage = await here.engine.get("/system/df", call.signal);
  if (usage.status !== 200) throw new SkeinError("UNKNOWN", { reason: textOf(memberOf(usage.value, "message")) });
  const unused = listOf(memberOf(usage.value, "Volumes")).filter((volume) => isWanted(volume, filters));
  const removed: Volume[] = [];
  for (const volume of unused) {
    const name = textOf(memberOf(volume, "Name"));
    const path = `/volumes/${name}`;
    const answer = await here.engine.relay({ ...call, method: "DELETE", body: new Uint8Array() }, path);
    await bytesOf(answer);
    // Any other status means that a container started using the volume after it was listed.
    if (answer.status === 204) removed.push({ name, size: Number(memberOf(memberOf(volume, "UsageData"), "Size")) });
  }
  return removed;
}

/** Whether the volume is anonymous and unused, and its labels match the filters. */
function isWanted(volume: unknown, filters: Filters): boolean {
  const isAnonymous = /^[0-9a-f]{64}$/.test(textOf(memberOf(volume, "Name"))); // Old engines do not label anonymous volumes.
  const labels = objectOf(memberOf(volume, "Labels")) as Readonly<Record<string, string>>; // The cast follows Docker's API schema.
  const isUnused = memberOf(memberOf(volume, "UsageData"), "RefCount") === 0;
  return isAnonymous && isUnused && hasExactLabels(filters, "label", labels) && !hasAnyLabel(filters, "label!", labels);
}

async function createVolume(here: Here, call: Call): Promise<Answer> {
  const keys = Object.keys(objectOf(readJson(call))).map((key) => key.toLowerCase());
  if (keys.includes("clustervolumespec")) return refuseClusterVolume();
  return here.engine.relay(call);
}

async function refuseClusterVolume(): Promise<Answer> {
  return json(501, { message: "cluster volumes (CSI) are not supported by this version" });
}
