import { hostname } from "node:os";
import type { Clock } from "../../../base/clock.ts";
import { asArray, asObject, asString, getField } from "../../../base/json.ts";
import type * as answer from "../../../model/api/responses.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { SwarmState } from "../backend.ts";
import type { ApiLog } from "../call.ts";
import { type ApiResponse, type Call, json } from "../call.ts";
import { formatRfc3339 } from "../convert/meta.ts";
import { tryCluster } from "../forwarding/try-cluster.ts";
import { apiVersion, minApiMinor, minApiVersion } from "../http/api-version.ts";
import { withNegotiatedFormat } from "../http/event-format.ts";
import type { LocalContext, LocalRoute } from "../local-route.ts";
import { getControllerWarnings } from "./limit-warnings.ts";
import { watchAllEvents } from "./merged-events.ts";

/** Routes whose responses combine engine and swarm data. */
export function systemRoutes(clock: Clock, log: ApiLog): readonly LocalRoute[] {
  return [
    { method: "GET", path: "/_ping", role: "view", handle: ping },
    { method: "HEAD", path: "/_ping", role: "view", handle: ping },
    { method: "GET", path: "/version", role: "view", handle: getVersion },
    { method: "GET", path: "/info", role: "view", handle: (context, call) => getInfo(context, call, clock) },
    {
      method: "GET",
      path: "/events",
      role: "view",
      handle: async (context, call) => withNegotiatedFormat(await watchAllEvents(context, call, { clock, log }), call),
    },
  ];
}

const pingTimeoutMs = 2_000;

/** Responds even while the engine is down, because swarm calls still work. */
async function ping(context: LocalContext, call: Call): Promise<ApiResponse> {
  const signal = AbortSignal.any([call.signal, AbortSignal.timeout(pingTimeoutMs)]);
  const engine = await context.engine.get("/_ping", signal).catch(() => undefined);
  const builder = engine?.headers["builder-version"];
  const headers = {
    "content-type": "text/plain; charset=utf-8",
    "cache-control": "no-cache, no-store, must-revalidate",
    pragma: "no-cache",
    "skein-features": "idempotency-key",
    "skein-version": context.version,
    "builder-version": builder ?? "1",
    swarm: formatSwarmHeader(context.node.state()),
  };
  return { status: 200, headers, body: Buffer.from("OK") };
}

function formatSwarmHeader({ local, role }: SwarmState): string {
  return local === "active" ? `active/${role ?? "worker"}` : local;
}

async function getVersion(context: LocalContext, call: Call): Promise<ApiResponse> {
  const { value } = await context.engine.get("/version", call.signal);
  const engine = asObject(value);
  const components = asArray(engine["Components"]).map((component) =>
    getField(component, "Name") === "Engine" ? withSkeinApiVersions(component) : component,
  );
  const skeinComponent = {
    Name: "Skein",
    Version: context.version,
    Details: { ApiVersion: apiVersion, MinAPIVersion: minApiVersion },
  };
  return json(200, {
    ...engine,
    ApiVersion: apiVersion,
    MinAPIVersion: minApiVersion,
    Components: [...components, skeinComponent],
  });
}

/**
 * Reports Skein's API versions in the Engine component, because clients negotiate with Skein rather than the engine.
 */
function withSkeinApiVersions(component: unknown): unknown {
  const details = asObject(getField(component, "Details"));
  return { ...asObject(component), Details: { ...details, ApiVersion: apiVersion, MinAPIVersion: `1.${minApiMinor}` } };
}

async function getInfo(context: LocalContext, call: Call, clock: Clock): Promise<ApiResponse> {
  const [engine, swarm] = await Promise.all([getEngineInfo(context, call, clock), getSwarmInfo(context, call)]);
  // This warning comes from the local node, so it is available without a quorum. In contrast, the warnings in the
  // `Swarm` field require a quorum.
  const { fullDisks } = context.node.state();
  const localWarnings = [...(fullDisks ? [fullDisks] : []), ...getControllerWarnings(engine)].map(
    (text) => `WARNING: ${text}`,
  );
  const warnings = localWarnings.length > 0 && { Warnings: [...asArray(engine["Warnings"]), ...localWarnings] };
  return json(200, { ...engine, ...warnings, Swarm: swarm });
}

/**
 * Returns the engine's info. This must not fail when the engine is down, because `docker node ls` also requests
 * `/info`.
 */
async function getEngineInfo(
  context: LocalContext,
  call: Call,
  clock: Clock,
): Promise<Readonly<Record<string, unknown>>> {
  try {
    return asObject((await context.engine.get("/info", call.signal)).value);
  } catch (error) {
    if (!(error instanceof SkeinError)) throw error;
    return {
      ID: "",
      Name: hostname(),
      ServerVersion: context.version,
      SystemTime: formatRfc3339(clock.now()),
      Warnings: [error.message],
    };
  }
}

async function getSwarmInfo(context: LocalContext, call: Call): Promise<answer.SwarmInfo> {
  await context.node.waitUntilSettled();
  const state = context.node.state();
  const managers = state.remoteManagers.map(({ nodeId, address }) => ({ NodeID: nodeId, Addr: address }));
  const info: answer.SwarmInfo = {
    NodeID: state.nodeId ?? "",
    NodeAddr: state.nodeAddress ?? "",
    LocalNodeState: state.local,
    ControlAvailable: state.controlAvailable,
    Error: state.error ?? (state.isDiskFull ? state.fullDisks : undefined) ?? "",
    RemoteManagers: managers.length === 0 ? null : managers,
  };
  if (state.role !== "manager" || state.local !== "active") return info;
  const cluster = await tryCluster(context, call);
  if (cluster.status === 200) return { ...info, ...asObject(cluster.value) };
  return { ...info, Error: asString(getField(cluster.value, "message")) };
}
