import { hostname } from "node:os";
import type { Clock } from "../../base/clock.ts";
import { SkeinError } from "../../base/error.ts";
import type * as answer from "../../model/api/responses.ts";
import { watchAll } from "./all-events.ts";
import type { ApiLog } from "./api-log.ts";
import { attemptCluster } from "./attempt.ts";
import { type Answer, type Call, type Here, json, type LocalRoute } from "./call.ts";
import { rfc3339 } from "./convert-meta.ts";
import { apiVersion, apiVersionMin, minorMin } from "./http/api-version.ts";
import { withNegotiatedFormat } from "./http/event-format.ts";
import { listOf, memberOf, objectOf, textOf } from "./json.ts";
import { controllerWarningsOf } from "./limit-warnings.ts";
import type { SwarmState } from "./port.ts";

/** Routes whose responses combine engine and swarm data. */
export function systemRoutes(clock: Clock, log: ApiLog): readonly LocalRoute[] {
  return [
    { method: "GET", path: "/_ping", handle: ping },
    { method: "HEAD", path: "/_ping", handle: ping },
    { method: "GET", path: "/version", handle: getVersion },
    { method: "GET", path: "/info", handle: (here, call) => getInfo(here, call, clock) },
    {
      method: "GET",
      path: "/events",
      handle: async (here, call) => withNegotiatedFormat(await watchAll(here, call, { clock, log }), call),
    },
  ];
}

const pingMs = 2_000;

/** Responds even while the engine is down, because swarm calls still work. */
async function ping(here: Here, call: Call): Promise<Answer> {
  const signal = AbortSignal.any([call.signal, AbortSignal.timeout(pingMs)]);
  const engine = await here.engine.get("/_ping", signal).catch(() => undefined);
  const builder = engine?.headers["builder-version"];
  const headers = {
    "content-type": "text/plain; charset=utf-8",
    "cache-control": "no-cache, no-store, must-revalidate",
    pragma: "no-cache",
    "skein-features": "idempotency-key",
    "builder-version": builder ?? "1",
    swarm: pingState(here.node.state()),
  };
  return { status: 200, headers, body: Buffer.from("OK") };
}

function pingState({ local, role }: SwarmState): string {
  return local === "active" ? `active/${role ?? "worker"}` : local;
}

async function getVersion(here: Here, call: Call): Promise<Answer> {
  const { value } = await here.engine.get("/version", call.signal);
  const engine = objectOf(value);
  const components = listOf(engine["Components"]).map((component) =>
    memberOf(component, "Name") === "Engine" ? withOurVersions(component) : component,
  );
  const ours = {
    Name: "Skein",
    Version: here.version,
    Details: { ApiVersion: apiVersion, MinAPIVersion: apiVersionMin },
  };
  return json(200, {
    ...engine,
    ApiVersion: apiVersion,
    MinAPIVersion: apiVersionMin,
    Components: [...components, ours],
  });
}

/**
 * Reports Skein's API versions in the Engine component, because clients negotiate with Skein rather than the engine.
 */
function withOurVersions(component: unknown): unknown {
  const details = objectOf(memberOf(component, "Details"));
  return { ...objectOf(component), Details: { ...details, ApiVersion: apiVersion, MinAPIVersion: `1.${minorMin}` } };
}

async function getInfo(here: Here, call: Call, clock: Clock): Promise<Answer> {
  const [engine, swarm] = await Promise.all([engineInfo(here, call, clock), swarmInfo(here, call)]);
  // Unlike the warnings in `Swarm`, this warning is available without quorum.
  const { fullDisks } = here.node.state();
  const own = [...(fullDisks ? [fullDisks] : []), ...controllerWarningsOf(engine)].map((text) => `WARNING: ${text}`);
  const warnings = own.length > 0 && { Warnings: [...listOf(engine["Warnings"]), ...own] };
  return json(200, { ...engine, ...warnings, Swarm: swarm });
}

/** Must not fail when the engine is down, because `docker node ls` also requests `/info`. */
async function engineInfo(here: Here, call: Call, clock: Clock): Promise<Readonly<Record<string, unknown>>> {
  try {
    return objectOf((await here.engine.get("/info", call.signal)).value);
  } catch (error) {
    if (!(error instanceof SkeinError)) throw error;
    return {
      ID: "",
      Name: hostname(),
      ServerVersion: here.version,
      SystemTime: rfc3339(clock.now()),
      Warnings: [error.message],
    };
  }
}

async function swarmInfo(here: Here, call: Call): Promise<answer.SwarmInfo> {
  await here.node.settled();
  const state = here.node.state();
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
  const cluster = await attemptCluster(here, call);
  if (cluster.status === 200) return { ...info, ...objectOf(cluster.value) };
  return { ...info, Error: textOf(memberOf(cluster.value, "message")) };
}
