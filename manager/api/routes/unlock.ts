import { withTimeout } from "../../../base/io/with-timeout.ts";
import { getField } from "../../../base/json.ts";
import type * as answer from "../../../model/api/responses.ts";
import { getNewestUnlockKey } from "../../../model/cluster/unlock-keys.ts";
import { objectSchema, readDocument, text } from "../../../model/parse/schema.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { times } from "../../../model/shared/limit.ts";
import type { ManagerBackend, ReadBackend } from "../backend.ts";
import { type ApiResponse, bufferResponse, type Call, type ClusterRoute, empty, json } from "../call.ts";
import { readJson } from "../http/body.ts";
import type { LocalContext, LocalRoute } from "../local-route.ts";

/** Routes for `docker swarm unlock` and `docker swarm unlock-key`. */
export function localUnlockRoutes(): readonly LocalRoute[] {
  return [
    { method: "POST", path: "/swarm/unlock", role: "admin", handle: unlock },
    { method: "GET", path: "/swarm/unlockkey", role: "admin", handle: revealUnlockKey },
  ];
}

export function clusterUnlockRoutes(): readonly ClusterRoute[] {
  return [{ method: "GET", path: "/swarm/unlockkey", role: "admin", handle: getUnlockKey, read: readUnlockKey }];
}

const unlockBody = objectSchema<answer.UnlockKey>({ UnlockKey: text }, { defaults: { UnlockKey: "" } });

/** Unlocks the manager. The operation continues if the client disconnects, because the manager is already starting. */
async function unlock({ node }: LocalContext, call: Call): Promise<ApiResponse> {
  const { UnlockKey } = readDocument(unlockBody, readJson(call));
  await node.unlock(UnlockKey.trim(), AbortSignal.timeout(times.requestMs));
  return empty(200);
}

/**
 * Returns the unlock key, but only after the managers have encrypted their disks with that key. If a manager failed
 * right after the response was sent, the user would need the returned key to unlock it.
 */
async function revealUnlockKey(context: LocalContext, call: Call): Promise<ApiResponse> {
  const response = await bufferResponse(context.cluster(call));
  const key = response.status === 200 ? getField(JSON.parse(response.body.toString("utf8")), "UnlockKey") : "";
  if (typeof key !== "string" || key === "") return response;
  await withTimeout(times.requestMs, call.signal, (signal) => context.node.waitUntilLockedWith(key, signal));
  return response;
}

/**
 * Returns the unlock key. A new key takes effect when it is first shown to a user. Only the leader can record that the
 * key was shown.
 */
async function getUnlockKey(manager: ManagerBackend, { signal }: Call): Promise<ApiResponse> {
  const newest = getNewestKey(manager);
  if (newest?.isTold === false) await manager.submit({ kind: "activateUnlockKey", unlockKey: newest.key }, signal);
  return toUnlockKeyResponse(newest?.key);
}

async function readUnlockKey(rows: ReadBackend): Promise<ApiResponse> {
  const newest = getNewestKey(rows);
  if (newest?.isTold === false) throw new SkeinError("NO_LEADER", {});
  return toUnlockKeyResponse(newest?.key);
}

function getNewestKey(rows: ReadBackend): ReturnType<typeof getNewestUnlockKey> {
  const cluster = rows.view().cluster();
  if (cluster === undefined) throw new SkeinError("MANAGER_STARTING", {});
  return getNewestUnlockKey(cluster);
}

function toUnlockKeyResponse(UnlockKey = ""): ApiResponse {
  const key: answer.UnlockKey = { UnlockKey };
  return json(200, key);
}
