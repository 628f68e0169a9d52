import type { Clock } from "../../../base/clock.ts";
import { asArray, asObject, asString, getField } from "../../../base/json.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Network } from "../../../model/network/network.ts";
import { flag, objectSchema, type Parsed, readDocument, text } from "../../../model/parse/schema.ts";
import { listActiveSpecs } from "../../../model/release/hold.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { isStoppedContainer } from "../../../model/task/standalone.ts";
import { isLive } from "../../../model/task/task.ts";
import type { ReadBackend } from "../backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json, readBody, readRoute } from "../call.ts";
import { convertNetwork } from "../convert/network.ts";
import {
  type Filters,
  hasExactLabels,
  matchesAny,
  parseBooleanFilter,
  parseEnumFilter,
  parseFilters,
  readFilters,
} from "../filters.ts";
import { tryClusterUnparsed } from "../forwarding/try-cluster.ts";
import { readJson } from "../http/body.ts";
import { jsonList, prependToList } from "../http/json-list.ts";
import { parseStrictBoolean } from "../http/query.ts";
import type { LocalContext, LocalRoute } from "../local-route.ts";
import {
  getSwarmId,
  isDockerSwarmNetwork,
  isPrivateGateway,
  isSwarmNetwork,
  listSwarmNetworksOnEngine,
  rejectDuplicateName,
  resolveNetwork,
  toSwarmNetwork,
} from "../network/lookup.ts";
import { withPredefinedNetworkNames } from "../network/predefined-ids.ts";
import { pruneNetworks } from "../network/prune.ts";
import { getNetworkStatus } from "../network/status.ts";
import { getVerboseDetails } from "../network/verbose.ts";
import { findNetwork } from "../rows.ts";
import { connectRoutes } from "./container/connect.ts";

/** Routes for swarm networks, served by the managers. */
export function clusterNetworkRoutes(): readonly ClusterRoute[] {
  return [readRoute("/networks", "view", listNetworks), readRoute("/networks/:id", "view", getNetwork)];
}

/** Routes that combine swarm networks with the local engine's networks. */
export function localNetworkRoutes(clock: Clock): readonly LocalRoute[] {
  return [
    { method: "GET", path: "/networks", role: "view", handle: listAllNetworks },
    // Docker accepts this path, too, for older clients.
    {
      method: "GET",
      path: "/networks/",
      role: "view",
      handle: (context, call) => listAllNetworks(context, withoutTrailingSlash(call)),
    },
    { method: "POST", path: "/networks/create", role: "deploy", handle: createLocalOrSwarmNetwork },
    {
      method: "POST",
      path: "/networks/prune",
      role: "admin",
      handle: (context, call) => pruneNetworks(context, call, clock),
    },
    { method: "GET", path: "/networks/:id", role: "view", handle: getLocalOrSwarmNetwork },
    { method: "DELETE", path: "/networks/:id", role: "deploy", handle: removeLocalOrSwarmNetwork },
    {
      method: "POST",
      path: "/services/create",
      role: "deploy",
      handle: async (context, call) => context.cluster(await withPredefinedNetworkNames(context, call)),
    },
    ...connectRoutes(),
  ];
}

async function listNetworks(manager: ReadBackend, { query }: Call): Promise<ApiResponse> {
  const filters = readFilters(query, ["driver", "id", "label", "name", "scope", "type", "dangling"]);
  const view = manager.view();
  const dangling = parseBooleanFilter(filters, "dangling");
  const usedNetworkIds = dangling === undefined ? new Set<string>() : findUsedNetworks(view);
  const types = parseEnumFilter(filters, "type", ["builtin", "custom"]);
  // Only predefined engine networks are "builtin". All swarm networks, including ingress, are "custom".
  const isShown = types.length === 0 || types.includes("custom");
  const rows = [...view.networks()].filter(
    (network) =>
      network.removedAt === undefined &&
      network.kind !== "predefined" &&
      isShown &&
      (dangling === undefined || usedNetworkIds.has(network.id) !== dangling) &&
      matches(network, filters),
  );
  return jsonList(rows, (network) => convertNetwork(network));
}

function matches({ id, spec }: Network, filters: Filters): boolean {
  return (
    matchesAny(filters, "id", (value) => matchesRegex(id, value)) &&
    matchesAny(filters, "name", (value) => matchesRegex(spec.Name, value)) &&
    matchesAny(filters, "driver", (value) => spec.Driver === value) &&
    matchesAny(filters, "scope", (value) => value === "swarm") &&
    hasExactLabels(filters, "label", spec.Labels)
  );
}

/** Treats the filter as a regular expression, as engines do. Scripts rely on patterns such as `^web$`. */
function matchesRegex(name: string, value: string): boolean {
  try {
    return new RegExp(value).test(name);
  } catch {
    return false; // An invalid regular expression matches nothing.
  }
}

/** Returns the networks that a live task or a service uses. This includes services that have no tasks. */
function findUsedNetworks(view: View): Set<string> {
  const tasks = [...view.tasks()].filter(isLive);
  const stoppedServiceIds = new Set(
    tasks.filter((task) => isStoppedContainer(view.service(task.serviceId), task)).map(({ serviceId }) => serviceId),
  );
  const services = [...view.services()].filter(
    ({ id, removedAt }) => removedAt === undefined && !stoppedServiceIds.has(id),
  );
  const requested = services
    .flatMap(listActiveSpecs)
    .flatMap((spec) => [...(spec.TaskTemplate.Networks ?? []), ...(spec.Networks ?? [])]);
  const taskAttachments = tasks
    .filter(({ serviceId }) => !stoppedServiceIds.has(serviceId))
    .flatMap((task) => task.attachments);
  return new Set([...requested.map(({ Target }) => Target), ...taskAttachments.map(({ networkId }) => networkId)]);
}

async function getNetwork(manager: ReadBackend, { params, query, minor }: Call): Promise<ApiResponse> {
  const view = manager.view();
  const key = params["id"] ?? "";
  // As in Swarm, names in the scope "swarm" are case-insensitive. This matters because the docker CLI lowercases the
  // name in `--network name=Name`.
  const hasRequestedName = ({ spec, removedAt }: Network): boolean =>
    removedAt === undefined && spec.Name !== key && spec.Name.toLowerCase() === key.toLowerCase();
  const networkByName = query.get("scope") === "swarm" ? [...view.networks()].find(hasRequestedName) : undefined;
  const network = findNetwork(view, networkByName?.id ?? key);
  return json(200, {
    ...convertNetwork(network),
    ...(minor >= 52 && { Status: getNetworkStatus(view, network) }),
    ...(parseStrictBoolean(query, "verbose") && getVerboseDetails(view, network)),
  });
}

function withoutTrailingSlash(call: Call): Call {
  return { ...call, path: "/networks", url: call.url.replace("/networks/", "/networks") };
}

/**
 * Lists engine and swarm networks. If the managers are unavailable, falls back to the swarm networks on the local
 * engine.
 */
async function listAllNetworks(context: LocalContext, call: Call): Promise<ApiResponse> {
  const scopes = parseFilters(call.query.get("filters") ?? "").get("scope") ?? [];
  const includesSwarmScope = scopes.length === 0 || scopes.includes("swarm");
  const isSwarmOnly = includesSwarmScope && scopes.length === 1;
  if (isSwarmOnly) return context.cluster(call);
  const engine = await context.engine.relay(call);
  if (engine.status !== 200) return engine;
  const all = asArray(JSON.parse((await readBody(engine)).toString("utf8")));
  const localNetworks = all.filter(
    (network) => !isPrivateGateway(network) && !isSwarmNetwork(network) && !isDockerSwarmNetwork(network),
  );
  if (!includesSwarmScope) return json(200, localNetworks);
  const cluster = await tryClusterUnparsed(context, call);
  if (cluster.unreachableError !== undefined)
    return json(200, [...localNetworks, ...all.filter(isSwarmNetwork).map(toSwarmNetwork)]);
  return cluster.status === 200 ? prependToList(localNetworks, cluster) : cluster;
}

type NetworkScopeFields = Parsed<typeof networkScopeSchema>;

const networkScopeSchema = objectSchema(
  { Name: text, Driver: text, Scope: text, Ingress: flag, ConfigOnly: flag },
  { defaults: { Name: "", Driver: "", Scope: "", Ingress: false, ConfigOnly: false } },
);

async function createLocalOrSwarmNetwork(context: LocalContext, call: Call): Promise<ApiResponse> {
  const body = readJson(call);
  const requested = readDocument(networkScopeSchema, body);
  rejectScopeMismatch(requested);
  const isLocal =
    (requested.Driver !== "overlay" || requested.ConfigOnly) && requested.Scope !== "swarm" && !requested.Ingress;
  if (requested.Name !== "") await rejectDuplicateName(context, call, requested.Name, isLocal ? "swarm" : "engine");
  if (isLocal) {
    // Since API 1.44, clients no longer send CheckDuplicate, so an older engine would allow duplicate names.
    const bodyWithCheckDuplicate = Buffer.from(JSON.stringify({ CheckDuplicate: true, ...asObject(body) }));
    return context.engine.relay({ ...call, body: call.minor >= 44 ? bodyWithCheckDuplicate : call.body });
  }
  return context.cluster(call).catch((error: unknown) => {
    if (!(error instanceof SkeinError) || error.code !== "NOT_MANAGER") throw error;
    throw new SkeinError("FORBIDDEN", { reason: error.message }, error);
  });
}

/** Rejects a node-local overlay network and a non-overlay ingress network, with Docker's messages. */
function rejectScopeMismatch({ Driver: driver, Scope: scope, Ingress: ingress }: NetworkScopeFields): void {
  if (driver === "overlay" && scope === "local") {
    throw new SkeinError("FORBIDDEN", { reason: "cannot downgrade network scope for overlay networks" });
  }
  if (ingress && driver !== "" && driver !== "overlay") {
    throw new SkeinError("FORBIDDEN", { reason: "Ingress network can only be global scope network" });
  }
}

async function getLocalOrSwarmNetwork(context: LocalContext, call: Call): Promise<ApiResponse> {
  const found = await resolveNetwork(context, call);
  if (found.kind === "engine") return context.engine.relay(call);
  const containers = await listLocalContainers(context, { id: found.id, signal: call.signal });
  return json(200, { ...asObject(found.value), Containers: containers });
}

async function removeLocalOrSwarmNetwork(context: LocalContext, call: Call): Promise<ApiResponse> {
  const found = await resolveNetwork(context, call);
  if (found.kind === "engine") return context.engine.relay(call);
  const path = `/networks/${encodeURIComponent(found.id)}`;
  return context.cluster({ ...call, path, url: `/v1.${call.minor}${path}` });
}

/** Returns the local engine's containers on a swarm network. */
async function listLocalContainers(
  context: LocalContext,
  { id, signal }: { readonly id: string; readonly signal: AbortSignal },
): Promise<unknown> {
  try {
    const engineNetwork = (await listSwarmNetworksOnEngine(context.engine, signal)).find(
      (network) => getSwarmId(network) === id,
    );
    if (engineNetwork === undefined) return {};
    const path = `/networks/${asString(getField(engineNetwork, "Id"))}`;
    return getField((await context.engine.get(path, signal)).value, "Containers") ?? {};
  } catch (error) {
    // If the engine is unavailable, the network is returned without containers.
    if (error instanceof SkeinError && error.code === "UNAVAILABLE") return {};
    throw error;
  }
}
