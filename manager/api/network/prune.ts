import type { Clock, Instant } from "../../../base/clock.ts";
import { asArray, asObject, asString, getField } from "../../../base/json.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { type ApiResponse, type Call, json, readBody } from "../call.ts";
import { type Filters, hasAnyLabel, hasExactLabels, parseUntilFilter, readFilters } from "../filters.ts";
import { tryCluster } from "../forwarding/try-cluster.ts";
import type { LocalContext } from "../local-route.ts";
import { gatewayLabel, isPrivateGateway, isSwarmNetwork, predefinedNetworks } from "./lookup.ts";

/**
 * Removes unused swarm networks and local engine networks. The engine's own prune cannot be used, because it would also
 * remove networks that Skein manages. Those networks have several different labels, and a prune filter can exclude only
 * one label.
 */
export async function pruneNetworks(context: LocalContext, call: Call, clock: Clock): Promise<ApiResponse> {
  const filters = readFilters(call.query, ["label", "label!", "until"]);
  const until = parseUntilFilter(filters, clock.now());
  const shouldPrune = (network: unknown): boolean => matchesPruneFilters(network, filters, until);
  const [swarmNetworks, engineNetworks] = [
    await listUnusedSwarmNetworks(context, call),
    await listUnusedEngineNetworks(context, call),
  ];
  const removed: string[] = [];
  for (const network of swarmNetworks.filter(shouldPrune)) {
    if (await tryRemove(context.cluster(toDeleteCall(call, network)))) removed.push(getName(network));
  }
  for (const network of engineNetworks.filter(shouldPrune)) {
    if (await tryRemove(context.engine.relay(toDeleteCall(call, network)))) removed.push(getName(network));
  }
  return json(200, { NetworksDeleted: removed.length === 0 ? null : removed });
}

/** As in Docker, swarm networks are not pruned if the managers are unavailable, for example on a worker. */
async function listUnusedSwarmNetworks(context: LocalContext, call: Call): Promise<readonly unknown[]> {
  const query = buildDanglingQuery({ scope: ["swarm"] });
  const path = "/networks";
  const url = `/v1.${call.minor}${path}?${query}`;
  const { status, value } = await tryCluster(context, { ...call, method: "GET", path, url, query, body: emptyBody });
  // The ingress network can only be removed explicitly.
  return status === 200 ? asArray(value).filter((network) => getField(network, "Ingress") !== true) : [];
}

async function listUnusedEngineNetworks(context: LocalContext, call: Call): Promise<readonly unknown[]> {
  const { status, value } = await context.engine.get(`/networks?${buildDanglingQuery({})}`, call.signal);
  if (status !== 200) throw new SkeinError("UNKNOWN", { reason: asString(getField(value, "message")) });
  return asArray(value).filter((network) => !isProtected(network));
}

function isProtected(network: unknown): boolean {
  const isManagedBySkein =
    isSwarmNetwork(network) || isPrivateGateway(network) || gatewayLabel in asObject(getField(network, "Labels"));
  return isManagedBySkein || predefinedNetworks.includes(getName(network)) || getField(network, "ConfigOnly") === true;
}

const emptyBody = new Uint8Array();

function buildDanglingQuery(more: Readonly<Record<string, readonly string[]>>): URLSearchParams {
  return new URLSearchParams({ filters: JSON.stringify({ dangling: ["true"], ...more }) });
}

function matchesPruneFilters(network: unknown, filters: Filters, until: Instant | undefined): boolean {
  const labels = asObject(getField(network, "Labels")) as Readonly<Record<string, string>>; // The cast follows Docker's API schema.
  const isOldEnough = until === undefined || Date.parse(asString(getField(network, "Created"))) <= until;
  return isOldEnough && hasExactLabels(filters, "label", labels) && !hasAnyLabel(filters, "label!", labels);
}

function toDeleteCall(call: Call, network: unknown): Call {
  const path = `/networks/${asString(getField(network, "Id"))}`;
  const url = `/v1.${call.minor}${path}`;
  return { ...call, method: "DELETE", path, url, query: new URLSearchParams(), body: emptyBody };
}

/** Whether the network was removed. Removal fails if the network came into use after it was listed. */
async function tryRemove(pending: Promise<ApiResponse>): Promise<boolean> {
  try {
    const response = await pending;
    await readBody(response);
    return response.status === 204;
  } catch (error) {
    if (error instanceof SkeinError) return false;
    throw error;
  }
}

function getName(network: unknown): string {
  return asString(getField(network, "Name"));
}
