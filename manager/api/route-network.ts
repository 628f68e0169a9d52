import type { Clock } from "../../base/clock.ts";
import { SkeinError } from "../../base/error.ts";
import type * as answer from "../../model/api/responses.ts";
import type { View } from "../../model/cluster/view.ts";
import type { Network } from "../../model/network/network.ts";
import { parseNetworkSpec, validateNetworkSpec } from "../../model/parse/network-spec.ts";
import { flag, objectSchema, readDocument, text } from "../../model/parse/schema.ts";
import { isStoppedContainer } from "../../model/task/standalone.ts";
import { isLive } from "../../model/task/task.ts";
import { attemptClusterUnparsed } from "./attempt.ts";
import {
  type Answer,
  bytesOf,
  type Call,
  type ClusterRoute,
  empty,
  type Here,
  json,
  type LocalRoute,
  readRoute,
} from "./call.ts";
import { madeId } from "./convert-meta.ts";
import { convertNetwork } from "./convert-network.ts";
import { anyOf, booleanFilter, type Filters, filtersOf, hasExactLabels, parseFilters, wordsOf } from "./filters.ts";
import { readJson } from "./http/body.ts";
import { strictFlag } from "./http/query.ts";
import { listOf, memberOf, objectOf, textOf } from "./json.ts";
import { jsonList, prependToList } from "./json-list.ts";
import {
  asInSwarm,
  findNamed,
  isOwn,
  isPrivateGateway,
  ownNetworks,
  refuseTakenName,
  swarmIdOf,
} from "./network-lookup.ts";
import { membersOf } from "./network-members.ts";
import { networkStatus } from "./network-status.ts";
import type { ManagerPort, ReadPort } from "./port.ts";
import { pruneNetworks } from "./prune-networks.ts";
import { connectRoutes } from "./route-connect.ts";
import { findNetwork } from "./rows.ts";

/** Routes for swarm networks, served by the managers. */
export function clusterNetworkRoutes(): readonly ClusterRoute[] {
  return [
    readRoute("/networks", listNetworks),
    { method: "POST", path: "/networks/create", handle: createNetwork },
    readRoute("/networks/:id", getNetwork),
    { method: "DELETE", path: "/networks/:id", handle: removeNetwork },
  ];
}

/** Routes that combine swarm networks with the local engine's networks. */
export function localNetworkRoutes(clock: Clock): readonly LocalRoute[] {
  return [
    { method: "GET", path: "/networks", handle: listAll },
    // Docker accepts this path, too, for older clients.
    { method: "GET", path: "/networks/", handle: (here, call) => listAll(here, withoutSlash(call)) },
    { method: "POST", path: "/networks/create", handle: createAnywhere },
    { method: "POST", path: "/networks/prune", handle: (here, call) => pruneNetworks(here, call, clock) },
    { method: "GET", path: "/networks/:id", handle: getAnywhere },
    { method: "DELETE", path: "/networks/:id", handle: removeAnywhere },
    ...connectRoutes(),
  ];
}

async function listNetworks(manager: ReadPort, { query }: Call): Promise<Answer> {
  const filters = filtersOf(query, ["driver", "id", "label", "name", "scope", "type", "dangling"]);
  const view = manager.view();
  const dangling = booleanFilter(filters, "dangling");
  const used = dangling === undefined ? new Set<string>() : usedNetworks(view);
  const types = wordsOf(filters, "type", ["builtin", "custom"]);
  // Only predefined engine networks are "builtin". All swarm networks, including ingress, are "custom".
  const isShown = types.length === 0 || types.includes("custom");
  const rows = [...view.networks()].filter(
    (network) =>
      network.removedAt === undefined &&
      network.kind !== "predefined" &&
      isShown &&
      (dangling === undefined || used.has(network.id) !== dangling) &&
      matches(network, filters),
  );
  return jsonList(rows, (network) => convertNetwork(network));
}

function matches({ id, spec }: Network, filters: Filters): boolean {
  return (
    anyOf(filters, "id", (value) => isFoundIn(id, value)) &&
    anyOf(filters, "name", (value) => isFoundIn(spec.Name, value)) &&
    anyOf(filters, "driver", (value) => spec.Driver === value) &&
    anyOf(filters, "scope", (value) => value === "swarm") &&
    hasExactLabels(filters, "label", spec.Labels)
  );
}

/** Treats the filter as a regular expression, as engines do. Scripts rely on patterns such as `^web$`. */
function isFoundIn(name: string, value: string): boolean {
  try {
    return new RegExp(value).test(name);
  } catch {
    return false; // An invalid regular expression matches nothing.
  }
}

/** Returns the networks that are in use by a live task or by a service, even a service without tasks. */
function usedNetworks(view: View): Set<string> {
  const tasks = [...view.tasks()].filter(isLive);
  const stopped = new Set(
    tasks.filter((task) => isStoppedContainer(view.service(task.serviceId), task)).map(({ serviceId }) => serviceId),
  );
  const services = [...view.services()].filter(({ id, removedAt }) => removedAt === undefined && !stopped.has(id));
  const asked = services.flatMap(({ spec }) => [...(spec.TaskTemplate.Networks ?? []), ...(spec.Networks ?? [])]);
  const held = tasks.filter(({ serviceId }) => !stopped.has(serviceId)).flatMap((task) => task.attachments);
  return new Set([...asked.map(({ Target }) => Target), ...held.map(({ networkId }) => networkId)]);
}

async function createNetwork(manager: ManagerPort, call: Call): Promise<Answer> {
  const spec = parseNetworkSpec(readJson(call));
  validateNetworkSpec(spec);
  const { id, warnings } = await manager.submit({ kind: "createNetwork", spec }, call.signal);
  const created: answer.NetworkCreateResponse = { Id: madeId(id), Warning: warnings.join("; ") };
  return json(201, created);
}

async function getNetwork(manager: ReadPort, { params, query, minor }: Call): Promise<Answer> {
  const view = manager.view();
  const key = params["id"] ?? "";
  // As in Swarm, names in the scope "swarm" match in any letter case. The docker CLI sends `--network name=Name` in lower case.
  const isNamed = ({ spec, removedAt }: Network): boolean =>
    removedAt === undefined && spec.Name !== key && spec.Name.toLowerCase() === key.toLowerCase();
  const named = query.get("scope") === "swarm" ? [...view.networks()].find(isNamed) : undefined;
  const network = findNetwork(view, named?.id ?? key);
  return json(200, {
    ...convertNetwork(network),
    ...(minor >= 52 && { Status: networkStatus(view, network) }),
    ...(strictFlag(query, "verbose") && membersOf(view, network)),
  });
}

async function removeNetwork(manager: ManagerPort, { params, signal }: Call): Promise<Answer> {
  const network = findNetwork(manager.view(), params["id"] ?? "");
  if (network.kind === "predefined") {
    throw new SkeinError("FORBIDDEN", {
      reason: `${network.spec.Name} is a pre-defined network and cannot be removed`,
    });
  }
  await manager.submit({ kind: "removeNetwork", id: network.id }, signal);
  return empty(204);
}

function withoutSlash(call: Call): Call {
  return { ...call, path: "/networks", url: call.url.replace("/networks/", "/networks") };
}

/**
 * Lists engine and swarm networks. If the managers are unavailable, falls back to the swarm networks on the local
 * engine.
 */
async function listAll(here: Here, call: Call): Promise<Answer> {
  const scopes = parseFilters(call.query.get("filters") ?? "").get("scope") ?? [];
  const wantsSwarm = scopes.length === 0 || scopes.includes("swarm");
  const isSwarmOnly = wantsSwarm && scopes.length === 1;
  if (isSwarmOnly) return here.cluster(call);
  const engine = await here.engine.relay(call);
  if (engine.status !== 200) return engine;
  const all = listOf(JSON.parse((await bytesOf(engine)).toString("utf8")));
  const locals = all.filter((network) => !isPrivateGateway(network) && !isOwn(network));
  if (!wantsSwarm) return json(200, locals);
  const cluster = await attemptClusterUnparsed(here, call);
  if (cluster.refusal !== undefined) return json(200, [...locals, ...all.filter(isOwn).map(asInSwarm)]);
  return cluster.status === 200 ? prependToList(locals, cluster) : cluster;
}

interface Destination {
  readonly Name: string;
  readonly Driver: string;
  readonly Scope: string;
  readonly Ingress: boolean;
  readonly ConfigOnly: boolean;
}

const destination = objectSchema<Destination>(
  { Name: text, Driver: text, Scope: text, Ingress: flag, ConfigOnly: flag },
  { defaults: { Name: "", Driver: "", Scope: "", Ingress: false, ConfigOnly: false } },
);

async function createAnywhere(here: Here, call: Call): Promise<Answer> {
  const body = readJson(call);
  const asked = readDocument(destination, body);
  refuseMismatch(asked);
  const isLocal = (asked.Driver !== "overlay" || asked.ConfigOnly) && asked.Scope !== "swarm" && !asked.Ingress;
  if (asked.Name !== "") await refuseTakenName(here, call, asked.Name, isLocal ? "swarm" : "engine");
  if (isLocal) {
    // Since API 1.44, clients no longer send CheckDuplicate, so an older engine would allow duplicate names.
    const whole = Buffer.from(JSON.stringify({ CheckDuplicate: true, ...objectOf(body) }));
    return here.engine.relay({ ...call, body: call.minor >= 44 ? whole : call.body });
  }
  return here.cluster(call).catch((error: unknown) => {
    if (!(error instanceof SkeinError) || error.code !== "NOT_MANAGER") throw error;
    throw new SkeinError("FORBIDDEN", { reason: error.message }, error);
  });
}

/** Rejects a node-local overlay network and a non-overlay ingress network, with Docker's messages. */
function refuseMismatch({ Driver: driver, Scope: scope, Ingress: ingress }: Destination): void {
  if (driver === "overlay" && scope === "local") {
    throw new SkeinError("FORBIDDEN", { reason: "cannot downgrade network scope for overlay networks" });
  }
  if (ingress && driver !== "" && driver !== "overlay") {
    throw new SkeinError("FORBIDDEN", { reason: "Ingress network can only be global scope network" });
  }
}

async function getAnywhere(here: Here, call: Call): Promise<Answer> {
  const found = await findNamed(here, call);
  if (found.kind === "engine") return here.engine.relay(call);
  const containers = await containersOf(here, { id: found.id, signal: call.signal });
  return json(200, { ...objectOf(found.value), Containers: containers });
}

async function removeAnywhere(here: Here, call: Call): Promise<Answer> {
  const found = await findNamed(here, call);
  if (found.kind === "engine") return here.engine.relay(call);
  const path = `/networks/${encodeURIComponent(found.id)}`;
  return here.cluster({ ...call, path, url: `/v1.${call.minor}${path}` });
}

/** Returns the local engine's containers on a swarm network. */
async function containersOf(
  here: Here,
  { id, signal }: { readonly id: string; readonly signal: AbortSignal },
): Promise<unknown> {
  try {
    const side = (await ownNetworks(here.engine, signal)).find((network) => swarmIdOf(network) === id);
    if (side === undefined) return {};
    const path = `/networks/${textOf(memberOf(side, "Id"))}`;
    return memberOf((await here.engine.get(path, signal)).value, "Containers") ?? {};
  } catch (error) {
    // If the engine is unavailable, the network is returned without containers.
    if (error instanceof SkeinError && error.code === "UNAVAILABLE") return {};
    throw error;
  }
}
