import { SkeinError } from "../../../base/error.ts";
import { asArray, asObject, asString, getField } from "../../../base/json.ts";
import { type ApiResponse, type Call, json, readBody } from "../call.ts";
import { type Filters, hasAnyLabel, hasExactLabels, parseBooleanFilter, parseFilters } from "../filters.ts";
import { readJson } from "../http/body.ts";
import type { LocalContext, LocalRoute } from "../local-route.ts";

/** Volume routes that Skein intercepts, because the engine's own behavior would differ from what clients expect. */
export function volumeRoutes(): readonly LocalRoute[] {
  return [
    { method: "POST", path: "/volumes/prune", role: "admin", handle: pruneVolumes },
    { method: "POST", path: "/volumes/create", role: "admin", handle: createVolume },
    { method: "PUT", path: "/volumes/:id", role: "admin", handle: rejectClusterVolume },
  ];
}

/** Since API 1.42, `docker volume prune` removes only anonymous volumes unless `all` is set. */
const anonymousPruneMinor = 42;

/**
 * Emulates the prune behavior of API 1.42 on older engines. Those engines would also remove named volumes, without
 * warning the user.
 */
async function pruneVolumes(context: LocalContext, call: Call): Promise<ApiResponse> {
  if (call.minor < anonymousPruneMinor || (await context.engine.getApiMinor()) >= anonymousPruneMinor)
    return context.engine.relay(call);
  const { all: _, ...rest } = Object.fromEntries(parseFilters(call.query.get("filters") ?? ""));
  if (parseBooleanFilter(parseFilters(call.query.get("filters") ?? ""), "all") === true) {
    const query = new URLSearchParams({ filters: JSON.stringify(rest) });
    return context.engine.relay(call, `/v1.${call.minor}/volumes/prune?${query}`);
  }
  const removed = await removeAnonymousVolumes(context, call, new Map(Object.entries(rest)));
  const SpaceReclaimed = removed.reduce((sum, { size }) => sum + size, 0);
  return json(200, { VolumesDeleted: removed.map(({ name }) => name), SpaceReclaimed });
}

interface Volume {
  readonly name: string;
  readonly size: number;
}

async function removeAnonymousVolumes(context: LocalContext, call: Call, filters: Filters): Promise<readonly Volume[]> {
  const usage = await context.engine.get("/system/df", call.signal);
  if (usage.status !== 200) throw new SkeinError("UNKNOWN", { reason: asString(getField(usage.value, "message")) });
  const unusedVolumes = asArray(getField(usage.value, "Volumes")).filter((volume) => shouldPrune(volume, filters));
  const removed: Volume[] = [];
  for (const volume of unusedVolumes) {
    const name = asString(getField(volume, "Name"));
    const path = `/volumes/${name}`;
    const response = await context.engine.relay({ ...call, method: "DELETE", body: new Uint8Array() }, path);
    await readBody(response);
    // A status other than 204 means that a container started using the volume after the volume was listed.
    if (response.status === 204) removed.push({ name, size: Number(getField(getField(volume, "UsageData"), "Size")) });
  }
  return removed;
}

/** Whether the volume is anonymous and unused, and its labels match the filters. */
function shouldPrune(volume: unknown, filters: Filters): boolean {
  // Old engines do not label anonymous volumes, so they are recognized by their name.
  const isAnonymous = /^[0-9a-f]{64}$/.test(asString(getField(volume, "Name")));
  const labels = asObject(getField(volume, "Labels")) as Readonly<Record<string, string>>; // The cast follows Docker's API schema.
  const isUnused = getField(getField(volume, "UsageData"), "RefCount") === 0;
  return isAnonymous && isUnused && hasExactLabels(filters, "label", labels) && !hasAnyLabel(filters, "label!", labels);
}

async function createVolume(context: LocalContext, call: Call): Promise<ApiResponse> {
  const keys = Object.keys(asObject(readJson(call))).map((key) => key.toLowerCase());
  if (keys.includes("clustervolumespec")) return rejectClusterVolume();
  return context.engine.relay(call);
}

async function rejectClusterVolume(): Promise<ApiResponse> {
  return json(501, { message: "cluster volumes (CSI) are not supported by this version" });
}
