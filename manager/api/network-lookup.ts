import { SkeinError } from "../../base/error.ts";
import { attachmentLabel } from "../../model/labels/attachment.ts";
import { localDrivers } from "../../model/network/local.ts";
import { type Attempt, attemptCluster } from "./attempt.ts";
import type { Call, Here } from "./call.ts";
import type { Engine } from "./engine/engine.ts";
import { strictFlag } from "./http/query.ts";
import { listOf, memberOf, objectOf, textOf } from "./json.ts";

/**
 * The label on engine networks that a node creates for swarm networks (see overlay-net). Its value is the swarm
 * network's ID.
 */
const ownLabel = "skein.network";
/**
 * The label on the node's gateway network. Like Docker's docker_gwbridge, this network is visible to users but must not
 * be pruned.
 */
export const gatewayLabel = "skein.slice";

export function isOwn(network: unknown): boolean {
  return swarmIdOf(network) !== "";
}

/** Returns the swarm ID of an engine network, or "" if it is not a swarm network. */
export function swarmIdOf(network: unknown): string {
  return labelOf(network, ownLabel);
}

/** Lists the swarm networks that exist on an engine because it has containers on them. */
export async function ownNetworks(engine: Engine, signal: AbortSignal): Promise<readonly unknown[]> {
  const filters = encodeURIComponent(JSON.stringify({ label: [ownLabel] }));
  return listOf((await engine.get(`/networks?filters=${filters}`, signal)).value);
}

/** Presents an engine network as its swarm network. Used when no manager is reachable. */
export function asInSwarm(network: unknown): Readonly<Record<string, unknown>> {
  const side = objectOf(network);
  const ipam = { ...objectOf(side["IPAM"]), Driver: "default" };
  const Driver = localDrivers.find((driver) => driver === side["Driver"]) ?? "overlay";
  const [Options, Labels] = [side["Options"], side["Labels"]].map(withoutOurs);
  return { ...side, Id: swarmIdOf(network), Scope: "swarm", Driver, IPAM: ipam, Options, Labels };
}

function withoutOurs(values: unknown): Readonly<Record<string, unknown>> {
  return Object.fromEntries(Object.entries(objectOf(values)).filter(([key]) => !key.startsWith("skein.")));
}

/** Whether this is a standalone container's private gateway network, which users never refer to. */
export function isPrivateGateway(network: unknown): boolean {
  return labelOf(network, attachmentLabel) !== "";
}

function labelOf(network: unknown, name: string): string {
  return textOf(memberOf(memberOf(network, "Labels"), name));
}

export type FoundNetwork =
  | { readonly kind: "engine" }
  | { readonly kind: "swarm"; readonly id: string; readonly value: unknown };

/**
 * Resolves a network reference on the local engine or in the swarm. The precedence is full ID, then name, then ID
 * prefix. On a tie, the engine's network wins.
 */
export async function findNamed(here: Here, call: Call): Promise<FoundNetwork> {
  const key = call.params["id"] ?? "";
  const scope = call.query.get("scope") ?? "";
  if (scope === "swarm") return inSwarm(await askCluster(here, call, key), key);
  const local = await here.engine.get(`/networks/${encodeURIComponent(key)}`, call.signal);
  // Only the scopes "swarm" and "local" exist. The engine's copy of an overlay network has the scope "swarm".
  if (scope !== "" && (scope !== "local" || isOwn(local.value)))
    throw new SkeinError("NOT_FOUND", { kind: "network", name: key });
  if (scope === "local") return { kind: "engine" };
  if (local.status === 200 && isOwn(local.value)) {
    // The engine matched the key as an ID prefix, but it may also be another network's name.
    const named = rankOf(local.value, key) === ranks.start ? await askCluster(here, call, key) : undefined;
    if (named?.status === 200) return inSwarm(named, key);
    const swarm = await askCluster(here, call, swarmIdOf(local.value));
    // The engine removes a network slightly later than the swarm does, so a new network may already have its name.
    return inSwarm(swarm.status === 404 ? await askCluster(here, call, key) : swarm, key);
  }
  const swarm = await askCluster(here, call, key);
  if (local.status !== 200) return isKnownAbsent(swarm) ? notFound(local.status, key) : inSwarm(swarm, key);
  if (swarm.status !== 200) return { kind: "engine" };
  return closer(key, local.value, swarm);
}

/**
 * Throws NETWORK_EXISTS if the name is taken in the other scope (swarm or local engine), because the name would become
 * ambiguous.
 */
export async function refuseTakenName(here: Here, call: Call, name: string, other: "swarm" | "engine"): Promise<void> {
  const asked =
    other === "swarm"
      ? await askCluster(here, call, name)
      : await here.engine.get(`/networks/${encodeURIComponent(name)}`, call.signal);
  const isNamed = asked.status === 200 && memberOf(asked.value, "Name") === name;
  // Predefined networks exist in both scopes. The engine may also still have a network that the swarm is removing.
  const isShared = predefined.includes(name) || (other === "engine" && isOwn(asked.value));
  if (isNamed && !isShared) throw new SkeinError("NETWORK_EXISTS", { name });
}

/** The networks that every engine creates. */
export const predefined: readonly string[] = ["bridge", "host", "none"];

/**
 * Whether the network is definitely not in the swarm: either the leader returned 404, or this node is not a manager and
 * serves only its own engine. An unreachable swarm may still have the network.
 */
function isKnownAbsent({ status, refusal }: Attempt): boolean {
  return refusal === undefined ? status === 404 : refusal.code === "NOT_MANAGER" || refusal.code === "WORKER_ONLY";
}

function closer(key: string, local: unknown, swarm: Attempt): FoundNetwork {
  const [localRank, swarmRank] = [rankOf(local, key), rankOf(swarm.value, key)];
  if (localRank === ranks.start && swarmRank === ranks.start) {
    throw new SkeinError("AMBIGUOUS", { kind: "network", name: key, matches: "2" });
  }
  return localRank <= swarmRank ? { kind: "engine" } : inSwarm(swarm, key);
}

const ranks = { id: 0, name: 1, start: 2 } as const;

function rankOf(network: unknown, key: string): number {
  if (memberOf(network, "Id") === key) return ranks.id;
  return memberOf(network, "Name") === key ? ranks.name : ranks.start;
}

/**
 * Requests a network from the managers. If they are unavailable, as on a worker, falls back to the local engine's copy.
 */
async function askCluster(here: Here, call: Call, key: string): Promise<Attempt> {
  const path = `/networks/${encodeURIComponent(key)}`;
  const query = new URLSearchParams({
    ...(strictFlag(call.query, "verbose") && { verbose: "true" }),
    ...(call.query.get("scope") === "swarm" && { scope: "swarm" }),
  });
  const url = `/v1.${call.minor}${path}${query.size > 0 ? `?${query}` : ""}`;
  const asked = { ...call, method: "GET", path, url, body: new Uint8Array() };
  const attempt = await attemptCluster(here, asked);
  if (attempt.refusal === undefined) return attempt;
  const known = (await ownNetworks(here.engine, call.signal)).map(asInSwarm);
  const exact = known.find((network) => rankOf(network, key) !== ranks.start);
  const [started, ...others] = known.filter((network) => textOf(network["Id"]).startsWith(key));
  const found = exact ?? (others.length === 0 ? started : undefined);
  return found === undefined ? attempt : { status: 200, value: found };
}

function inSwarm(swarm: Attempt, key: string): FoundNetwork {
  if (swarm.refusal !== undefined) throw swarm.refusal;
  if (swarm.status === 200) return { kind: "swarm", id: textOf(memberOf(swarm.value, "Id")), value: swarm.value };
  if (swarm.status === 404) throw new SkeinError("NOT_FOUND", { kind: "network", name: key });
  const reason = textOf(memberOf(swarm.value, "message"));
  throw new SkeinError(swarm.status === 400 ? "BAD_REQUEST" : "UNKNOWN", { reason });
}

/** For engine errors other than 404, such as an ambiguous ID prefix, lets the engine report the error. */
function notFound(engineStatus: number, key: string): FoundNetwork {
  if (engineStatus === 404) throw new SkeinError("NOT_FOUND", { kind: "network", name: key });
  return { kind: "engine" };
}
