import { SkeinError } from "../../base/error.ts";
import { withTimeout } from "../../base/io/with-timeout.ts";
import { times } from "../../base/limit.ts";
import type * as answer from "../../model/api/responses.ts";
import { getNewestUnlockKey } from "../../model/cluster/unlock-keys.ts";
import { objectSchema, readDocument, text } from "../../model/parse/schema.ts";
import { type Answer, type Call, type ClusterRoute, empty, type Here, json, type LocalRoute, whole } from "./call.ts";
import { readJson } from "./http/body.ts";
import { memberOf } from "./json.ts";
import type { ManagerPort, ReadPort } from "./port.ts";

/** Routes that unlock this manager after a restart and return the unlock key. */
export function localUnlockRoutes(): readonly LocalRoute[] {
  return [
    { method: "POST", path: "/swarm/unlock", handle: unlock },
    { method: "GET", path: "/swarm/unlockkey", handle: tellUnlockKey },
  ];
}

export function clusterUnlockRoutes(): readonly ClusterRoute[] {
  return [{ method: "GET", path: "/swarm/unlockkey", handle: getUnlockKey, read: readUnlockKey }];
}

const unlockBody = objectSchema<answer.UnlockKey>({ UnlockKey: text }, { defaults: { UnlockKey: "" } });

/** Continues if the client disconnects, because the manager is already starting. */
async function unlock({ node }: Here, call: Call): Promise<Answer> {
  const { UnlockKey } = readDocument(unlockBody, readJson(call));
  await node.unlock(UnlockKey.trim(), AbortSignal.timeout(times.requestMs));
  return empty(200);
}

/**
 * Waits until the managers' disks are encrypted with the key before returning it, because any manager could fail right
 * afterwards.
 */
async function tellUnlockKey(here: Here, call: Call): Promise<Answer> {
  const told = await whole(here.cluster(call));
  const key = told.status === 200 ? memberOf(JSON.parse(told.body.toString("utf8")), "UnlockKey") : "";
  if (typeof key !== "string" || key === "") return told;
  await withTimeout(times.requestMs, call.signal, (signal) => here.node.lockedWith(key, signal));
  return told;
}

/** A new key takes effect when it is first revealed to a user. Only the leader can record that. */
async function getUnlockKey(manager: ManagerPort, { signal }: Call): Promise<Answer> {
  const newest = newestOf(manager);
  if (newest?.isTold === false) await manager.submit({ kind: "tellUnlockKey", unlockKey: newest.key }, signal);
  return answerWith(newest?.key);
}

async function readUnlockKey(rows: ReadPort): Promise<Answer> {
  const newest = newestOf(rows);
  if (newest?.isTold === false) throw new SkeinError("NO_LEADER", {});
  return answerWith(newest?.key);
}

function newestOf(rows: ReadPort): ReturnType<typeof getNewestUnlockKey> {
  const cluster = rows.view().cluster();
  if (cluster === undefined) throw new SkeinError("MANAGER_STARTING", {});
  return getNewestUnlockKey(cluster);
}

function answerWith(UnlockKey = ""): Answer {
  const key: answer.UnlockKey = { UnlockKey };
  return json(200, key);
}
