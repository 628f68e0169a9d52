import type { Server } from "node:http";
import { connect } from "node:net";
import type { Clock, Random } from "../../base/clock.ts";
import { realRandom } from "../../base/io/real.ts";
import { wait } from "../../base/io/wait.ts";
import { withTimeout } from "../../base/io/with-timeout.ts";
import type { Caller } from "../../model/cluster/access.ts";
import type { StateBackupReader } from "../../model/cluster/backup.ts";
import { type ErrorCode, SkeinError } from "../../model/shared/error.ts";
import { times } from "../../model/shared/limit.ts";
import { withPreviews } from "../authz/rbac/previews.ts";
import { requireRole } from "../authz/rbac/routes.ts";
import { features, loadManagerFeatures } from "../features/registry.ts";
import { withAuthorization } from "./authz/authorize-route.ts";
import { DeniedRequestRecorder, deniedRequestsRoute } from "./authz/denied-requests.ts";
import type { ClusterAccess, ForwardedRequest, ForwardedResponse, NodeBackend } from "./backend.ts";
import { type ApiLog, type ApiResponse, bufferResponse, type Call, type ClusterRoute } from "./call.ts";
import { localBackupRoutes } from "./cluster-backup/routes.ts";
import { doctorRoutes } from "./doctor/route.ts";
import { createEngine } from "./engine/engine.ts";
import { EngineRouter } from "./engine/router.ts";
import { decodeForwardedCall, encodeForwardedCall } from "./forwarding/forwarded-call.ts";
import { hasIdempotencyKey, isIdempotent, isRead, withIdempotency } from "./forwarding/idempotency.ts";
import { writeOnPresumedLeader } from "./forwarding/presumed-leader.ts";
import { rejectRevokedCaller } from "./forwarding/revoked-caller.ts";
import { prepareJson } from "./http/body.ts";
import { pageNotFound, toErrorResponse } from "./http/error-response.ts";
import { createMatcher, type RouteMatcher } from "./http/match-route.ts";
import { type ApiSocket, type Authenticator, clientDisconnectedError, createApiServer } from "./http/server.ts";
import type { LocalContext, LocalRoute } from "./local-route.ts";
import { localLogRoutes } from "./logs/follow.ts";
import { portForwardRoute } from "./port-forward/routes.ts";
import { containerRoutes } from "./routes/container/create.ts";
import { containerViewRoutes } from "./routes/container/inspect.ts";
import { lifecycleRoutes } from "./routes/container/lifecycle.ts";
import { withClusterStats } from "./routes/container/stats.ts";
import { engineCompatRoutes } from "./routes/engine-compat.ts";
import { eventRoutes } from "./routes/event.ts";
import { digestRoutes } from "./routes/image-digest.ts";
import { infoRoutes } from "./routes/info.ts";
import { logRoutes } from "./routes/log.ts";
import { clusterNetworkRoutes, localNetworkRoutes } from "./routes/network.ts";
import { nodeRoutes } from "./routes/node.ts";
import { secretAndConfigRoutes } from "./routes/secret-config.ts";
import { serviceRoutes } from "./routes/service.ts";
import { accessRoutes, whoamiRoutes } from "./routes/skein/access.ts";
import { auditRoutes } from "./routes/skein/audit.ts";
import { clusterVolumeRoutes } from "./routes/skein/cluster-volume.ts";
import { explainRoutes, operationRoutes } from "./routes/skein/explain.ts";
import { hostPathRoutes } from "./routes/skein/host-path.ts";
import { liveRoutes } from "./routes/skein/live.ts";
import { metricsRoutes } from "./routes/skein/metrics.ts";
import { outageRoutes } from "./routes/skein/outage.ts";
import { rebalanceRoutes } from "./routes/skein/rebalance.ts";
import { serviceHistoryRoutes } from "./routes/skein/service-history.ts";
import { statusRoutes } from "./routes/skein/status.ts";
import { clusterSwarmRoutes, localSwarmRoutes } from "./routes/swarm.ts";
import { systemRoutes } from "./routes/system.ts";
import { taskRoutes } from "./routes/task.ts";
import { clusterUnlockRoutes, localUnlockRoutes } from "./routes/unlock.ts";
import { volumeRoutes } from "./routes/volume.ts";

export interface ApiOptions {
  readonly node: NodeBackend;
  /** Unix socket of this node's Docker Engine. */
  readonly engineSocket: string;
  /** Skein's own version. */
  readonly version: string;
  readonly log: ApiLog;
  readonly clock: Clock;
  readonly random?: Random;
  readonly readStateBackup?: StateBackupReader;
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
  listen(socket: ApiSocket, authenticate?: Authenticator): Promise<Server>;
  /**
   * Serves a request that a follower forwarded. The request is never forwarded again. Throws NO_LEADER if this manager
   * is not the leader and the request had no effect, and OUTCOME_UNKNOWN if it may have had an effect. The call is
   * canceled when `signal` aborts or the caller stops reading the response body.
   */
  handle(request: ForwardedRequest, signal?: AbortSignal): Promise<ForwardedResponse>;
  /** Runs a cluster route, which may be internal, on this node or on the leader. The caller's role is not checked. */
  readonly cluster: (call: Call) => Promise<ApiResponse>;
  /** Cancels all calls and closes all connections. */
  close(): Promise<void>;
}

export function createApi(options: ApiOptions): Api {
  const { node, log, clock, random = realRandom } = options;
  const clusterRoutes = createClusterRoutes({ clock, random });
  const localRoutes = withClusterStats(createLocalRoutes({ clock, log }), clock);
  const findClusterRoute = createRouteFinder([...clusterRoutes, deniedRequestsRoute]);
  const matchLocalRoute = createMatcher<LocalRoute>(localRoutes);
  const baseContext = {
    node,
    engine: createEngine(() => connect(options.engineSocket)),
    version: options.version,
    readStateBackup: options.readStateBackup,
    cluster: (call: Call) => runClusterRoute(node, findClusterRoute, call),
  };
  const context: LocalContext = { ...baseContext, engines: new EngineRouter(baseContext) };
  const serve = async (call: Call): Promise<ApiResponse> => {
    const localMatch = matchLocalRoute(call.method, call.path);
    requireRole(call.caller, (localMatch ?? (await findClusterRoute(call.method, call.path)))?.route, call);
    if (localMatch === undefined) return context.cluster(call);
    const restrictedContext = { ...context, engine: context.engines.getLocalEngine(call.caller) };
    await prepareJson(call);
    try {
      return (
        (await localMatch.route.handle(restrictedContext, { ...call, params: localMatch.params })) ??
        context.cluster(call)
      );
    } catch (error) {
      // Forward the request to the managers if it has an idempotency key and gets NOT_FOUND locally. The request may be
      // a retry whose first attempt already removed the object. The managers have stored the result of that attempt.
      const mayBeRetry = error instanceof SkeinError && error.code === "NOT_FOUND" && hasIdempotencyKey(call);
      if (!mayBeRetry || (await findClusterRoute(call.method, call.path)) === undefined) throw error;
      return context.cluster(call);
    }
  };
  const deniedRequests = new DeniedRequestRecorder(context.cluster, log);
  const server = createApiServer({
    serve,
    deniedRequests,
    engines: context.engines,
    log,
    routes: [...localRoutes, ...clusterRoutes.filter(({ isInternal }) => isInternal !== true)],
    hasCommandRoute: async (method, path) => {
      const match = await findClusterRoute(method, path);
      return match !== undefined && match.route.isInternal !== true;
    },
  });
  return {
    listen: (socket, authenticate = authenticateAsRoot) => server.listen(socket, includePreviews(authenticate, node)),
    cluster: context.cluster,
    close: () => server.close(),
    handle: (request, signal) => serveForwardedRequest({ node, findRoute: findClusterRoute, log, request, signal }),
  };
}

function includePreviews(authenticate: Authenticator, node: NodeBackend): Authenticator {
  const expand = (caller: Caller): Caller => (caller.stacks ? withPreviews(caller, node.appliedRows()) : caller);
  return (request) => {
    const caller = authenticate(request);
    return caller instanceof Promise ? caller.then(expand) : expand(caller);
  };
}

const authenticateAsRoot: Authenticator = () => ({ name: "root", role: "admin" });

/** Returns the routes that the receiving node serves itself. */
export function createLocalRoutes({ clock, log }: Pick<ApiOptions, "clock" | "log">): LocalRoute[] {
  return [
    ...localSwarmRoutes(),
    ...localUnlockRoutes(),
    ...localBackupRoutes(),
    ...localNetworkRoutes(clock),
    ...containerRoutes(),
    ...containerViewRoutes(),
    ...lifecycleRoutes(),
    ...volumeRoutes(),
    ...systemRoutes(clock, log),
    ...digestRoutes(),
    ...engineCompatRoutes(),
    ...metricsRoutes(),
    ...statusRoutes(),
    ...hostPathRoutes(),
    ...whoamiRoutes(),
    ...liveRoutes(clock),
    ...localLogRoutes(clock),
    portForwardRoute,
    ...features.flatMap((feature) => feature.createLocalRoutes?.() ?? []),
  ];
}

/** Returns the routes that the swarm's managers serve, except for the routes of commands. */
export function createClusterRoutes({ clock, random }: Required<Pick<ApiOptions, "clock" | "random">>): ClusterRoute[] {
  return [
    ...clusterSwarmRoutes(),
    ...clusterUnlockRoutes(),
    ...nodeRoutes(),
    ...serviceRoutes(),
    ...serviceHistoryRoutes(),
    ...auditRoutes(),
    ...rebalanceRoutes(),
    ...doctorRoutes(clock, random),
    ...explainRoutes(),
    ...operationRoutes(),
    ...outageRoutes(),
    ...clusterVolumeRoutes(),
    ...logRoutes(),
    ...taskRoutes(),
    ...clusterNetworkRoutes(),
    ...secretAndConfigRoutes(),
    ...infoRoutes(),
    ...eventRoutes(clock),
    ...accessRoutes(),
    ...features.flatMap((feature) => feature.createRoutes?.() ?? []),
  ];
}

/** Imports the command definitions, which a manager has already loaded, and returns their routes. */
export async function loadCommandRoutes(): Promise<readonly ClusterRoute[]> {
  const { listCommandRoutes } = await import("../control/commands/table.ts");
  return listCommandRoutes(await loadManagerFeatures());
}

type RouteFinder = (method: string, path: string) => Promise<ReturnType<RouteMatcher<ClusterRoute>>>;

/** Loads the routes of commands only if none of `routes` matches, so that an idle worker does not load them. */
function createRouteFinder(routes: readonly ClusterRoute[]): RouteFinder {
  const matchRoute = createMatcher(routes);
  let matchCommandRoute: RouteMatcher<ClusterRoute> | undefined;
  return async (method, path) => {
    const match = matchRoute(method, path);
    if (match !== undefined) return match;
    matchCommandRoute ??= createMatcher(await loadCommandRoutes());
    return matchCommandRoute(method, path);
  };
}

async function runClusterRoute(node: NodeBackend, findRoute: RouteFinder, call: Call): Promise<ApiResponse> {
  const match = await findRoute(call.method, call.path);
  if (match === undefined) return pageNotFound;
  const route = withIdempotency(withAuthorization(match.route), call);
  const serve = async (within: AbortSignal): Promise<ApiResponse> => {
    const signal = route.streams ? call.signal : within;
    const matchedCall = { ...call, params: match.params, signal };
    for (;;) {
      const response = await tryClusterRoute({ node, route, call: matchedCall, within });
      if (response !== undefined) return response;
      await wait(retryDelayMs, within);
    }
  };
  return await withTimeout(times.requestMs, call.signal, serve, { outlivesWork: true });
}

/** The delay before retrying a call after the leader was lost. */
const retryDelayMs = 50;

interface ClusterRequest {
  readonly node: NodeBackend;
  readonly route: ClusterRoute;
  readonly call: Call;
  readonly within: AbortSignal;
}

type FollowerAccess = ClusterAccess & { readonly kind: "follower" };

/**
 * Makes one attempt to serve a cluster route. Returns undefined if the leader changed and the call can be retried
 * safely. A retry is safe if the call had no effect or is idempotent.
 */
async function tryClusterRoute({ node, route, call, within }: ClusterRequest): Promise<ApiResponse | undefined> {
  const unknownOutcomeRetryCodes: readonly ErrorCode[] = isIdempotent(call) ? ["OUTCOME_UNKNOWN"] : [];
  const leaderLossRetryCodes: readonly ErrorCode[] = ["NO_LEADER", ...unknownOutcomeRetryCodes];
  const directResponse = await ignoreErrors(leaderLossRetryCodes, () => writeOnPresumedLeader(node, route, call));
  if (directResponse !== undefined) return directResponse;
  const access = await node.access(within);
  switch (access.kind) {
    case "leader":
      await prepareJson(call);
      return await ignoreErrors(leaderLossRetryCodes, () => route.handle(access.manager, call));
    case "follower":
      // Do not retry after a NO_LEADER error from `forward`, because `forward` has already waited for a leader.
      return (
        (await readOnFollower(access, route, call)) ??
        (await ignoreErrors(unknownOutcomeRetryCodes, () => forwardToLeader(access, route, call)))
      );
  }
}

async function ignoreErrors<Result>(
  codes: readonly ErrorCode[],
  work: () => Promise<Result>,
): Promise<Result | undefined> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof SkeinError && codes.includes(error.code)) return undefined;
    throw error;
  }
}

/** Serves a read from this follower's state. Returns undefined if only the leader can serve it. */
async function readOnFollower(
  access: FollowerAccess,
  { read }: ClusterRoute,
  call: Call,
): Promise<ApiResponse | undefined> {
  if (read === undefined) return undefined;
  const rows = await access.rows(call.signal);
  return rows && (await ignoreErrors(["NO_LEADER"], () => read(rows, call)));
}

async function forwardToLeader(access: FollowerAccess, route: ClusterRoute, call: Call): Promise<ApiResponse> {
  const response = await access.forward(encodeForwardedCall(call), call.signal);
  if (route.streams || isRead(call)) return response;
  // The response to a write is short, and sending it to the client in one piece is cheaper than streaming it.
  return await bufferResponse(Promise.resolve(response)).catch((error: unknown) => {
    throw call.signal.aborted ? call.signal.reason : new SkeinError("OUTCOME_UNKNOWN", {}, error);
  });
}

const leaderLostCodes: readonly ErrorCode[] = ["NO_LEADER", "OUTCOME_UNKNOWN"];

interface ForwardedCallOptions {
  readonly node: NodeBackend;
  readonly findRoute: RouteFinder;
  readonly log: ApiLog;
  readonly request: ForwardedRequest;
  readonly signal: AbortSignal | undefined;
}

async function serveForwardedRequest({
  node,
  findRoute,
  log,
  request,
  signal,
}: ForwardedCallOptions): Promise<ForwardedResponse> {
  const cancellation = new AbortController();
  const combinedSignal = signal === undefined ? cancellation.signal : AbortSignal.any([signal, cancellation.signal]);
  const serveAsLeader = async (): Promise<ApiResponse> => {
    const call = decodeForwardedCall(request, combinedSignal);
    rejectRevokedCaller(node.presumedLeader()?.manager.view(), call.caller);
    const match = await findRoute(call.method, call.path);
    if (match === undefined) return pageNotFound;
    const matchedCall = { ...call, params: match.params };
    const route = withIdempotency(withAuthorization(match.route), matchedCall);
    const directResponse = await writeOnPresumedLeader(node, route, matchedCall);
    if (directResponse !== undefined) return directResponse;
    await prepareJson(matchedCall);
    const access = await node.access(combinedSignal);
    if (access.kind !== "leader") throw new SkeinError("NO_LEADER", {});
    return route.handle(access.manager, matchedCall);
  };
  const response = await serveAsLeader().catch((error: unknown) => {
    // Do not turn leadership errors into a response for the client. The follower that forwarded the call needs these
    // errors so that it can retry with the next leader.
    if (error instanceof SkeinError && leaderLostCodes.includes(error.code)) throw error;
    return toErrorResponse(error, log);
  });
  return { ...response, body: streamBody(response, cancellation) };
}

/** Streams the response body. When the reader stops, `cancellation` aborts the body's producer. */
async function* streamBody({ body }: ApiResponse, cancellation: AbortController): AsyncGenerator<Uint8Array> {
  try {
    if (!(body instanceof Uint8Array)) yield* body;
    else if (body.length > 0) yield body;
  } finally {
    cancellation.abort(clientDisconnectedError);
  }
}
