import { stat } from "node:fs/promises";
import { SkeinError } from "../../../../model/shared/error.ts";
import { type ApiResponse, type Call, json } from "../../call.ts";
import type { LocalContext, LocalRoute } from "../../local-route.ts";

/** `GET /skein/v1/host-path?path=PATH`: returns whether a bind mount source exists on this node. */
export function hostPathRoutes(): readonly LocalRoute[] {
  return [{ method: "GET", path: "/skein/v1/host-path", role: "deploy", handle: checkHostPath }];
}

async function checkHostPath(_: LocalContext, { caller, query }: Call): Promise<ApiResponse> {
  // Only callers that could mount the path may learn whether it exists.
  if (caller.role !== "admin" && caller.privileged !== true) {
    const reason = `${caller.name} needs permission to use bind mounts (\`skein access grant --privileged\`)`;
    throw new SkeinError("FORBIDDEN", { reason });
  }
  const path = query.get("path") ?? "";
  if (!path.startsWith("/")) throw new SkeinError("BAD_REQUEST", { reason: "path: an absolute path is required" });
  return json(200, { Exists: (await stat(path).catch(() => undefined)) !== undefined });
}
