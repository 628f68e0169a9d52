import type { Server } from "node:http";
import { connect } from "node:net";
import type { Clock, Random } from "../../base/clock.ts";
import { type ErrorCode, SkeinError } from "../../base/error.ts";
import { realRandom } from "../../base/io/real.ts";
import { wait } from "../../base/io/wait.ts";
import { withTimeout } from "../../base/io/with-timeout.ts";
import { times } from "../../base/limit.ts";
import { requireRole } from "../rights/route-right.ts";
import type { ApiLog } from "./api-log.ts";
import { clusterBackupRoutes, localBackupRoutes } from "./backup/routes.ts";
import type { Answer, Call, ClusterRoute, Here, LocalRoute } from "./call.ts";
import { hasKey, isRepeatable, underKey } from "./change-key.ts";
import { withClusterStats } from "./cluster-stats.ts";
import { doctorRoutes } from "./doctor/route.ts";
import { createEngine } from "./engine/engine.ts";
import { Engines } from "./engine/engines.ts";
import { guarded } from "./guarded-route.ts";
import { handedCall, handedRequest } from "./handed-call.ts";
import { failureAnswer, pageNotFound } from "./http/failure.ts";
import { createMatcher, type RouteMatcher } from "./http/match-route.ts";
import { type ApiSocket, type CallerOf, createEdge } from "./http/server.ts";
import { localLogRoutes } from "./logs/follow.ts";
import type { ClusterAccess, HandedRequest, HandedResponse, NodePort } from "./port.ts";
import { changeAtPresumedLeader } from "./presumed-leader.ts";
import { RefusedRequests, refusalsRoute } from "./refused-requests.ts";
import { accessRoutes, whoamiRoutes } from "./route-access.ts";
import { alertRoutes } from "./route-alert.ts";
import { auditRoutes } from "./route-audit.ts";
import { clusterVolumeRoutes } from "./route-cluster-volume.ts";
import { containerRoutes } from "./route-container.ts";
import { containerViewRoutes } from "./route-container-view.ts";
import { digestRoutes } from "./route-digest.ts";
import { engineCompatRoutes } from "./route-engine-compat.ts";
import { eventRoutes } from "./route-event.ts";
import { explainRoutes } from "./route-explain.ts";
import { infoRoutes } from "./route-info.ts";
import { liveRoutes } from "./route-live.ts";
import { logRoutes } from "./route-log.ts";
import { metricsRoutes } from "./route-metrics.ts";
import { clusterNetworkRoutes, localNetworkRoutes } from "./route-network.ts";
import { nodeRoutes } from "./route-node.ts";
import { outageRoutes } from "./route-outage.ts";
import { payloadRoutes } from "./route-payload.ts";
import { rebalanceRoutes } from "./route-rebalance.ts";
import { serviceRoutes } from "./route-service.ts";
import { serviceActionRoutes } from "./route-service-action.ts";
import { serviceHistoryRoutes } from "./route-service-history.ts";
import { statusRoutes } from "./route-status.ts";
import { clusterSwarmRoutes, localSwarmRoutes } from "./route-swarm.ts";
import { systemRoutes } from "./route-system.ts";
import { taskRoutes } from "./route-task.ts";
import { clusterUnlockRoutes, localUnlockRoutes } from "./route-unlock.ts";
import { usageRoutes } from "./route-usage.ts";
import { volumeRoutes } from "./route-volume.ts";
import { lifeCycleRoutes } from "./standalone/route-life-cycle.ts";

export interface ApiOptions {
  readonly node: NodePort;
  /** Unix socket of this node's Docker Engine. */
  readonly engineSocket: string;
  /** Skein's own version. */
  readonly version: string;
  readonly log: ApiLog;
  readonly clock: Clock;
  readonly random?: Random;
}

/**
 * A complete Docker API endpoint. Skein serves the swarm mode routes and proxies all other requests to this node's
 * engine.
 */
export interface Api {
  /**
   * Resolves when clients can connect. Replaces a stale socket file. `authenticate` identifies the caller of a request
   * and throws if the caller has no access. By default, every caller is root.
   */
  listen(socket: ApiSocket, callerOf?: CallerOf): Promise<Server>;
  /**
   * Serves a request that a follower forwarded, and never forwards it again. Throws NO_LEADER if this manager is not
   * the leader and did nothing, or OUTCOME_UNKNOWN. The call is canceled when `signal` aborts or the reader abandons
   * the body.
   */
  handle(request: HandedRequest, signal?: AbortSignal): Promise<HandedResponse>;
  /** Cancels all calls and closes all connections. */
  close(): Promise<void>;
}

export function createApi(options: ApiOptions): Api {
  const { node, log, clock, random = realRandom } = options;
  const clusterRoutes = clusterRoutesWith({ clock, random });
  const localRoutes = withClusterStats(localRoutesWith({ clock, log }), clock);
  const ofCluster = createMatcher<ClusterRoute>([...clusterRoutes, refusalsRoute]);
  const ofHere = createMatcher<LocalRoute>(localRoutes);
  const alone = {
    node,
    engine: createEngine(() => connect(options.engineSocket)),
    version: options.version,
    cluster: (call: Call) => runCluster(node, ofCluster, call),
  };
  const here: Here = { ...alone, engines: new Engines(alone) };
  const serve = async (call: Call): Promise<Answer> => {
    const local = ofHere(call.method, call.path);
    requireRole(call.caller, (local ?? ofCluster(call.method, call.path))?.route, call);
    if (local === undefined) return here.cluster(call);
    // On NOT_FOUND, an earlier attempt of the same idempotent request may have removed the object. Only the managers
    // have that result.
    const isShared = hasKey(call) && ofCluster(call.method, call.path) !== undefined;
    const missing: readonly ErrorCode[] = isShared ? ["NOT_FOUND"] : [];
    const limited = { ...here, engine: here.engines.ownFor(call.caller) };
    const answer = await unless(missing, () => local.route.handle(limited, { ...call, params: local.params }));
    return answer ?? here.cluster(call);
  };
  const refused = new RefusedRequests(here.cluster, log);
  const edge = createEdge({ serve, refused, engines: here.engines, log, routes: [...localRoutes, ...clusterRoutes] });
  return {
    listen: (socket, callerOf = localRoot) => edge.listen(socket, callerOf),
    close: () => edge.close(),
    handle: (request, signal) => handHere({ node, matchRoute: ofCluster, log, request, signal }),
  };
}

const localRoot: CallerOf = () => ({ name: "root", role: "admin" });

/** Returns the routes that the receiving node serves itself. */
export function localRoutesWith({ clock, log }: Pick<ApiOptions, "clock" | "log">): LocalRoute[] {
  return [
    ...localSwarmRoutes(),
    ...localUnlockRoutes(),
    ...localBackupRoutes(),
    ...localNetworkRoutes(clock),
    ...containerRoutes(),
    ...containerViewRoutes(),
    ...lifeCycleRoutes(),
    ...volumeRoutes(),
    ...systemRoutes(clock, log),
    ...digestRoutes(),
    ...engineCompatRoutes(),
    ...metricsRoutes(),
    ...statusRoutes(),
    ...whoamiRoutes(),
    ...liveRoutes(clock),
    ...localLogRoutes(clock),
  ];
}

/** Returns the routes that the swarm's managers serve. */
export function clusterRoutesWith({ clock, random }: Required<Pick<ApiOptions, "clock" | "random">>): ClusterRoute[] {
  return [
    ...clusterSwarmRoutes(),
    ...clusterUnlockRoutes(),
    ...clusterBackupRoutes(),
    ...nodeRoutes(),
    ...serviceRoutes(random),
    ...serviceActionRoutes(),
    ...serviceHistoryRoutes(),
    ...auditRoutes(),
    ...rebalanceRoutes(),
    ...doctorRoutes(clock, random),
    ...explainRoutes(),
    ...outageRoutes(),
    ...clusterVolumeRoutes(),
    ...logRoutes(),
    ...taskRoutes(),
    ...usageRoutes(),
    ...clusterNetworkRoutes(),
    ...payloadRoutes(),
    ...infoRoutes(),
    ...eventRoutes(clock),
    ...accessRoutes(),
    ...alertRoutes(),
  ];
}

async function runCluster(node: NodePort, matchRoute: RouteMatcher<ClusterRoute>, call: Call): Promise<Answer> {
  const match = matchRoute(call.method, call.path);
  if (match === undefined) return pageNotFound;
  const route = underKey(guarded(match.route), call);
  return await withTimeout(times.requestMs, call.signal, async (within) => {
    const signal = route.streams ? call.signal : within;
    const matched = { ...call, params: match.params, signal };
    for (;;) {
      const answer = await attempt({ node, route, call: matched, within });
      if (answer !== undefined) return answer;
      await wait(retryMs, within);
    }
  });
}

/** The delay before retrying a call after the leader was lost. */
const retryMs = 50;

interface Asked {
  readonly node: NodePort;
  readonly route: ClusterRoute;
  readonly call: Call;
  readonly within: AbortSignal;
}

type Follower = ClusterAccess & { readonly kind: "follower" };

/** Returns undefined if the leader was lost and a retry is safe, because the call had no effect or is idempotent. */
async function attempt({ node, route, call, within }: Asked): Promise<Answer | undefined> {
  const ifUnknown: readonly ErrorCode[] = isRepeatable(call) ? ["OUTCOME_UNKNOWN"] : [];
  const ifLost: readonly ErrorCode[] = ["NO_LEADER", ...ifUnknown];
  const changed = await unless(ifLost, () => changeAtPresumedLeader(node, route, call));
  if (changed !== undefined) return changed;
  const access = await node.access(within);
  switch (access.kind) {
    case "leader":
      return await unless(ifLost, () => route.handle(access.manager, call));
    case "follower":
      // `forward` already waits for a leader, so its NO_LEADER error is final.
      return (await readHere(access, route, call)) ?? (await unless(ifUnknown, () => handOver(access, call)));
  }
}

async function unless<Result>(codes: readonly ErrorCode[], work: () => Promise<Result>): Promise<Result | undefined> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof SkeinError && codes.includes(error.code)) return undefined;
    throw error;
  }
}

/** Serves a read from this follower's state. Returns undefined if only the leader can serve it. */
async function readHere(access: Follower, { read }: ClusterRoute, call: Call): Promise<Answer | undefined> {
  if (read === undefined) return undefined;
  const rows = await access.rows(call.signal);
  return rows && (await unless(["NO_LEADER"], () => read(rows, call)));
}

function handOver(access: Follower, call: Call): Promise<Answer> {
  return access.forward(handedRequest(call), call.signal);
}

const leaderLost: readonly ErrorCode[] = ["NO_LEADER", "OUTCOME_UNKNOWN"];

interface Handed {
  readonly node: NodePort;
  readonly matchRoute: RouteMatcher<ClusterRoute>;
  readonly log: ApiLog;
  readonly request: HandedRequest;
  readonly signal: AbortSignal | undefined;
}

async function handHere({ node, matchRoute, log, request, signal }: Handed): Promise<HandedResponse> {
  const gone = new AbortController();
  const whole = signal === undefined ? gone.signal : AbortSignal.any([signal, gone.signal]);
  const leaderOnly = async (): Promise<Answer> => {
    const call = handedCall(request, whole);
    const match = matchRoute(call.method, call.path);
    if (match === undefined) return pageNotFound;
    const matched = { ...call, params: match.params };
    const route = underKey(guarded(match.route), matched);
    const changed = await changeAtPresumedLeader(node, route, matched);
    if (changed !== undefined) return changed;
    const access = await node.access(whole);
    if (access.kind !== "leader") throw new SkeinError("NO_LEADER", {});
    return route.handle(access.manager, matched);
  };
  const answer = await leaderOnly().catch((error: unknown) => {
    // These errors do not go to the client. The follower that forwarded the call retries with the next leader.
    if (error instanceof SkeinError && leaderLost.includes(error.code)) throw error;
    return failureAnswer(error, log);
  });
  return { ...answer, body: bodyOf(answer, gone) };
}

/** Streams the response body. When the reader stops, `gone` cancels the body's producer. */
async function* bodyOf({ body }: Answer, gone: AbortController): AsyncGenerator<Uint8Array> {
  try {
    if (!(body instanceof Uint8Array)) yield* body;
    else if (body.length > 0) yield body;
  } finally {
    gone.abort();
  }
}
