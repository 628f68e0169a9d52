import { asArray, asObject, asString, getField } from "../../../base/json.ts";
import { attachmentLabel } from "../../../model/labels/attachment.ts";
import { takeoverLabel } from "../../../model/labels/takeover.ts";
import { localDrivers } from "../../../model/network/local.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { Call } from "../call.ts";
import type { Engine } from "../engine/engine.ts";
import { type ClusterResult, tryCluster } from "../forwarding/try-cluster.ts";
import { readJson } from "../http/body.ts";
import { parseStrictBoolean } from "../http/query.ts";
import type { LocalContext } from "../local-route.ts";

/**
 * The label that marks an engine network as the local copy of a swarm network (see overlay-net). Its value is the swarm
 * network's ID.
 */
const swarmNetworkLabel = "skein.network";
/**
 * The label on the node's gateway network. Like Docker's docker_gwbridge, this network is visible to users but must not
 * be pruned.
 */
export const gatewayLabel = "skein.slice";

export function isSwarmNetwork(network: unknown): boolean {
  return getSwarmId(network) !== "";
}

/**
 * Whether the network belongs to Docker Engine's built-in swarm mode. The built-in swarm mode runs alongside Skein
 * during a migration from Docker Swarm.
 */
export function isDockerSwarmNetwork(network: unknown): boolean {
  return getField(network, "Scope") === "swarm" && !isSwarmNetwork(network);
}

/** Returns the swarm ID of an engine network, or "" if it is not a swarm network. */
export function getSwarmId(network: unknown): string {
  return getLabel(network, swarmNetworkLabel);
}

/**
 * Lists the swarm networks that exist on an engine. An engine has a swarm network only while local containers use that
 * network.
 */
export async function listSwarmNetworksOnEngine(engine: Engine, signal: AbortSignal): Promise<readonly unknown[]> {
  const filters = encodeURIComponent(JSON.stringify({ label: [swarmNetworkLabel] }));
  return asArray((await engine.get(`/networks?filters=${filters}`, signal)).value);
}

/** Converts the engine's local copy of a swarm network to the swarm's format. Used when no manager is reachable. */
export function toSwarmNetwork(network: unknown): Readonly<Record<string, unknown>> {
  const engineNetwork = asObject(network);
  const ipam = { ...asObject(engineNetwork["IPAM"]), Driver: "default" };
  const Driver = localDrivers.find((driver) => driver === engineNetwork["Driver"]) ?? "overlay";
  const [Options, Labels] = [engineNetwork["Options"], engineNetwork["Labels"]].map(withoutSkeinKeys);
  return { ...engineNetwork, Id: getSwarmId(network), Scope: "swarm", Driver, IPAM: ipam, Options, Labels };
}

function withoutSkeinKeys(values: unknown): Readonly<Record<string, unknown>> {
  return Object.fromEntries(Object.entries(asObject(values)).filter(([key]) => !key.startsWith("skein.")));
}

/** Whether this is the private gateway network of a standalone container. Users never refer to such a network. */
export function isPrivateGateway(network: unknown): boolean {
  return getLabel(network, attachmentLabel) !== "";
}

function getLabel(network: unknown, name: string): string {
  return asString(getField(getField(network, "Labels"), name));
}

export type FoundNetwork =
  | { readonly kind: "engine" }
  | { readonly kind: "swarm"; readonly id: string; readonly value: unknown };

/**
 * Resolves a network reference on the local engine or in the swarm. The precedence is full ID, then name, then ID
 * prefix. On a tie, the engine's network wins.
 */
export async function resolveNetwork(context: LocalContext, call: Call): Promise<FoundNetwork> {
  const key = call.params["id"] ?? "";
  const scope = call.query.get("scope") ?? "";
  if (scope === "swarm") return toFoundNetwork(await requestSwarmNetwork(context, call, key), key);
  const local = await context.engine.get(`/networks/${encodeURIComponent(key)}`, call.signal);
  // Return NOT_FOUND if the requested scope cannot match. Only the scopes "swarm" and "local" exist, and the engine's
  // copy of an overlay network has the scope "swarm".
  if (scope !== "" && (scope !== "local" || isSwarmNetwork(local.value)))
    throw new SkeinError("NOT_FOUND", { kind: "network", name: key });
  if (scope === "local") return { kind: "engine" };
  if (local.status === 200 && isSwarmNetwork(local.value)) {
    // The engine matched the key as an ID prefix, but the key may also be the name of a different swarm network, which
    // takes precedence.
    const nameMatch =
      getRank(local.value, key) === ranks.start ? await requestSwarmNetwork(context, call, key) : undefined;
    if (nameMatch?.status === 200) return toFoundNetwork(nameMatch, key);
    const swarm = await requestSwarmNetwork(context, call, getSwarmId(local.value));
    // If the swarm no longer has a network with this ID, look up the key itself. The engine removes its copy slightly
    // later than the swarm removes the network, so the name may already belong to a new swarm network.
    return toFoundNetwork(swarm.status === 404 ? await requestSwarmNetwork(context, call, key) : swarm, key);
  }
  const swarm = await requestSwarmNetwork(context, call, key);
  if (local.status !== 200) return isConfirmedMissing(swarm) ? notFound(local.status, key) : toFoundNetwork(swarm, key);
  if (swarm.status !== 200) return { kind: "engine" };
  if (isDockerSwarmNetwork(local.value)) return toFoundNetwork(swarm, key);
  return pickBestMatch(key, local.value, swarm);
}

/**
 * Throws NETWORK_EXISTS if the name is taken in the other scope (swarm or local engine), because the name would become
 * ambiguous.
 */
export async function rejectDuplicateName(
  context: LocalContext,
  call: Call,
  name: string,
  other: "swarm" | "engine",
): Promise<void> {
  const lookup =
    other === "swarm"
      ? await requestSwarmNetwork(context, call, name)
      : await context.engine.get(`/networks/${encodeURIComponent(name)}`, call.signal);
  const isNameMatch = lookup.status === 200 && getField(lookup.value, "Name") === name;
  // A predefined network is not a conflict, because it exists in both scopes. The engine's leftover copy of a swarm
  // network that is being removed is not a conflict either.
  const isShared = predefinedNetworks.includes(name) || (other === "engine" && isSwarmNetwork(lookup.value));
  const isTakeoverRequest =
    other === "engine" && isDockerSwarmNetwork(lookup.value) && getLabel(readJson(call), takeoverLabel) !== "";
  if (isNameMatch && !isShared && !isTakeoverRequest) throw new SkeinError("NETWORK_EXISTS", { name });
}

/** The networks that every engine creates. */
export const predefinedNetworks: readonly string[] = ["bridge", "host", "none"];

/**
 * Whether the network is definitely not a swarm network. This is the case if the leader returned 404, or if this node
 * is not a manager and therefore serves only its own engine. Returns false if the managers are merely unreachable,
 * because the network may still exist.
 */
function isConfirmedMissing({ status, unreachableError }: ClusterResult): boolean {
  return unreachableError === undefined
    ? status === 404
    : unreachableError.code === "NOT_MANAGER" || unreachableError.code === "WORKER_ONLY";
}

function pickBestMatch(key: string, local: unknown, swarm: ClusterResult): FoundNetwork {
  const [localRank, swarmRank] = [getRank(local, key), getRank(swarm.value, key)];
  if (localRank === ranks.start && swarmRank === ranks.start) {
    throw new SkeinError("AMBIGUOUS", { kind: "network", name: key, matches: "2" });
  }
  return localRank <= swarmRank ? { kind: "engine" } : toFoundNetwork(swarm, key);
}

const ranks = { id: 0, name: 1, start: 2 } as const;

function getRank(network: unknown, key: string): number {
  if (getField(network, "Id") === key) return ranks.id;
  return getField(network, "Name") === key ? ranks.name : ranks.start;
}

/**
 * Requests a network from the managers. Falls back to the local engine's copy if the managers are unavailable, for
 * example on a worker.
 */
async function requestSwarmNetwork(context: LocalContext, call: Call, key: string): Promise<ClusterResult> {
  const path = `/networks/${encodeURIComponent(key)}`;
  const query = new URLSearchParams({
    ...(parseStrictBoolean(call.query, "verbose") && { verbose: "true" }),
    ...(call.query.get("scope") === "swarm" && { scope: "swarm" }),
  });
  const url = `/v1.${call.minor}${path}${query.size > 0 ? `?${query}` : ""}`;
  const lookup = { ...call, method: "GET", path, url, body: new Uint8Array() };
  const attempt = await tryCluster(context, lookup);
  if (attempt.unreachableError === undefined) return attempt;
  const engineNetworks = (await listSwarmNetworksOnEngine(context.engine, call.signal)).map(toSwarmNetwork);
  const exactMatch = engineNetworks.find((network) => getRank(network, key) !== ranks.start);
  const [prefixMatch, ...rest] = engineNetworks.filter((network) => asString(network["Id"]).startsWith(key));
  const found = exactMatch ?? (rest.length === 0 ? prefixMatch : undefined);
  return found === undefined ? attempt : { status: 200, value: found };
}

function toFoundNetwork(swarm: ClusterResult, key: string): FoundNetwork {
  if (swarm.unreachableError !== undefined) throw swarm.unreachableError;
  if (swarm.status === 200) return { kind: "swarm", id: asString(getField(swarm.value, "Id")), value: swarm.value };
  if (swarm.status === 404) throw new SkeinError("NOT_FOUND", { kind: "network", name: key });
  const reason = asString(getField(swarm.value, "message"));
  throw new SkeinError(swarm.status === 400 ? "BAD_REQUEST" : "UNKNOWN", { reason });
}

/**
 * Throws NOT_FOUND if the engine returned 404. After any other engine error, such as an ambiguous ID prefix, the
 * request is passed to the engine so that the client gets that error.
 */
function notFound(engineStatus: number, key: string): FoundNetwork {
  if (engineStatus === 404) throw new SkeinError("NOT_FOUND", { kind: "network", name: key });
  return { kind: "engine" };
}
