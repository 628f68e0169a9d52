import { asObject } from "../../../base/json.ts";
import { type ApiResponse, type Call, json } from "../call.ts";
import { readJson } from "../http/body.ts";
import type { LocalContext, LocalRoute } from "../local-route.ts";
import { pruneVolumes } from "./volume-prune.ts";

/** Volume routes that Skein intercepts, because the engine's own behavior would differ from what clients expect. */
export function volumeRoutes(): readonly LocalRoute[] {
  return [
    { method: "POST", path: "/volumes/prune", role: "admin", handle: pruneVolumes },
    { method: "POST", path: "/volumes/create", role: "admin", handle: createVolume },
    { method: "PUT", path: "/volumes/:id", role: "admin", handle: rejectClusterVolume },
  ];
}

async function createVolume(context: LocalContext, call: Call): Promise<ApiResponse> {
  const keys = Object.keys(asObject(readJson(call))).map((key) => key.toLowerCase());
  if (keys.includes("clustervolumespec")) return rejectClusterVolume();
  return context.engine.relay(call);
}

async function rejectClusterVolume(): Promise<ApiResponse> {
  return json(501, { message: "cluster volumes (CSI) are not supported by this version" });
}
