import { asArray, asObject, asString, getField } from "../../../base/json.ts";
import { isAnonymousVolumeName } from "../../../model/cluster/volume.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { stagingLabel } from "../../../model/volume/move-protocol.ts";
import { type ApiResponse, type Call, json, readBody } from "../call.ts";
import { hasAnyLabel, hasExactLabels, parseBooleanFilter, readFilters } from "../filters.ts";
import type { LocalContext } from "../local-route.ts";

/** From this API version on, a prune skips named volumes unless `all` is set, and engines label anonymous volumes. */
const anonymousPruneMinor = 42;
const anonymousLabel = "com.docker.volume.anonymous";

/**
 * Removes the unused local volumes of this node. The engine's own prune cannot be used, because it would also remove the
 * data of a service that has no container at the moment, standby copies, and the files of a move or a restore.
 */
export async function pruneVolumes({ engine, node }: LocalContext, call: Call): Promise<ApiResponse> {
  const filters = readFilters(call.query, ["label", "label!", "all"]);
  const includesNamed = parseBooleanFilter(filters, "all") === true || call.minor < anonymousPruneMinor;
  const hasAnonymousLabel = (await engine.getApiMinor()) >= anonymousPruneMinor;
  // The version is fixed, because the format of the response changes in API 1.52.
  const usage = await engine.get(await engine.translatePath("/v1.42/system/df?type=volume"), call.signal);
  if (usage.status !== 200) throw new SkeinError("UNKNOWN", { reason: asString(getField(usage.value, "message")) });
  const shouldPrune = (name: string, volume: unknown): boolean => {
    const labels = asObject(getField(volume, "Labels")) as Readonly<Record<string, string>>; // The cast follows Docker's API schema.
    const isAnonymous = hasAnonymousLabel ? anonymousLabel in labels : isAnonymousVolumeName(name);
    const isUnused = getField(getField(volume, "UsageData"), "RefCount") === 0;
    const isSelected = hasExactLabels(filters, "label", labels) && !hasAnyLabel(filters, "label!", labels);
    const isSpared = stagingLabel in labels || node.usedVolumes().some((used) => used.name === name);
    return (includesNamed || isAnonymous) && isUnused && isSelected && !isSpared;
  };
  const VolumesDeleted: string[] = [];
  let SpaceReclaimed = 0;
  // The list has only volumes of the local driver without options, which are the volumes that Docker prunes.
  for (const volume of asArray(getField(usage.value, "Volumes"))) {
    const name = asString(getField(volume, "Name"));
    if (!shouldPrune(name, volume)) continue;
    const response = await engine.relay({ ...call, method: "DELETE", body: new Uint8Array() }, `/volumes/${name}`);
    await readBody(response);
    // Any other status means that a container has started to use the volume since it was listed.
    if (response.status !== 204) continue;
    VolumesDeleted.push(name);
    SpaceReclaimed += Math.max(0, Number(getField(getField(volume, "UsageData"), "Size")));
  }
  return json(200, { VolumesDeleted, SpaceReclaimed });
}
