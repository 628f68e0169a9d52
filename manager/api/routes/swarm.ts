import type { Cluster, SwarmSpec } from "../../../model/cluster/cluster.ts";
import { clusterNameLabel } from "../../../model/cluster/name.ts";
import type { View } from "../../../model/cluster/view.ts";
import { parseSwarmSpec, validateSwarmSpec } from "../../../model/parse/swarm-spec.ts";
import { badRequest, SkeinError } from "../../../model/shared/error.ts";
import { times } from "../../../model/shared/limit.ts";
import { oldestPeerVersion } from "../../../model/shared/supported-versions.ts";
import type { ManagerBackend, ReadBackend } from "../backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, empty, json, readRoute } from "../call.ts";
import { convertSwarm } from "../convert/swarm.ts";
import { hasIdempotencyKey } from "../forwarding/idempotency.ts";
import { readJson } from "../http/body.ts";
import { parseLenientBoolean, parseObjectVersion, parseStrictBoolean } from "../http/query.ts";
import type { LocalContext, LocalRoute } from "../local-route.ts";
import { getMarkKey } from "../mark-key.ts";
import { parseInitRequest, parseJoinRequest } from "./swarm-request.ts";

/** Routes that make this node create, join or leave a swarm. */
export function localSwarmRoutes(): readonly LocalRoute[] {
  return [
    { method: "POST", path: "/swarm/init", role: "admin", handle: init },
    { method: "POST", path: "/swarm/join", role: "admin", handle: join },
    { method: "POST", path: "/swarm/leave", role: "admin", handle: leave },
  ];
}

export function clusterSwarmRoutes(): readonly ClusterRoute[] {
  return [readRoute("/swarm", "view", getSwarm)];
}

/**
 * Creates a swarm. The operation continues if the client disconnects, because a partially created swarm would be
 * unusable.
 */
async function init({ node }: LocalContext, call: Call): Promise<ApiResponse> {
  const request = parseInitRequest(readJson(call));
  return json(200, await node.init(request, AbortSignal.timeout(times.requestMs)));
}

async function join({ node }: LocalContext, call: Call): Promise<ApiResponse> {
  const request = parseJoinRequest(readJson(call));
  const signal = AbortSignal.timeout(times.requestMs);
  try {
    await node.join(request, signal);
  } catch (error) {
    if (error instanceof SkeinError || !signal.aborted) throw error;
    const reason =
      "Timeout was reached before node joined. The attempt to join the swarm will continue in the background. " +
      'Use the "docker info" command to see the current swarm status of your node.';
    throw new SkeinError("UNAVAILABLE", { reason }, error);
  }
  return empty(200);
}

async function leave({ node }: LocalContext, { query }: Call): Promise<ApiResponse> {
  await node.leave(parseLenientBoolean(query, "force"), AbortSignal.timeout(3 * times.requestMs));
  return empty(200);
}

async function getSwarm(manager: ReadBackend): Promise<ApiResponse> {
  const view = manager.view();
  return json(200, convertSwarm(getCluster(view), view.nodes()));
}

export async function updateSwarm(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const version = parseObjectVersion(call.query, "swarm");
  const shouldRotateWorkerToken = parseStrictBoolean(call.query, "rotateWorkerToken");
  const shouldRotateManagerToken = parseStrictBoolean(call.query, "rotateManagerToken");
  const rotatesUnlockKey = parseStrictBoolean(call.query, "rotateManagerUnlockKey");
  const requested = parseSwarmSpec(readJson(call));
  validateSwarmSpec(requested, getCluster(manager.view()).spec);
  rejectOutdatedCli(call, requested, getCluster(manager.view()).spec);
  const { config, root } = await manager.prepareCa(requested.CAConfig);
  const spec = { ...requested, CAConfig: config };
  const newTokens = {
    ...(shouldRotateWorkerToken && { worker: manager.mintToken() }),
    ...(shouldRotateManagerToken && { manager: manager.mintToken() }),
  };
  const hasNewTokens = shouldRotateWorkerToken || shouldRotateManagerToken;
  const unlock = { newUnlockKey: manager.mintUnlockKey(), rotatesUnlockKey };
  const markKey = getMarkKey(getCluster(manager.view()));
  const rotation = { ...(root && { root }), ...((root !== undefined || shouldRotateManagerToken) && { markKey }) };
  await manager.submit(
    { kind: "updateCluster", version, spec, ...(hasNewTokens && { newTokens }), ...unlock, ...rotation },
    call.signal,
  );
  return empty(200);
}

/**
 * An unsupported CLI removes the cluster's name by omitting its label, which now keeps the name. Such a CLI sends
 * an idempotency key and no user agent. A supported CLI never omits the label.
 */
function rejectOutdatedCli(call: Call, requested: SwarmSpec, current: SwarmSpec): void {
  if (!hasIdempotencyKey(call) || "user-agent" in call.headers) return;
  if (clusterNameLabel in requested.Labels || !(clusterNameLabel in current.Labels)) return;
  throw badRequest(
    `failed to update the swarm: the request omits the label ${clusterNameLabel}, as a CLI before ${oldestPeerVersion} does: upgrade the CLI. Another client must send that label, or a User-Agent header`,
  );
}

function getCluster(view: View): Cluster {
  const cluster = view.cluster();
  if (cluster === undefined) throw new SkeinError("MANAGER_STARTING", {});
  return cluster;
}
