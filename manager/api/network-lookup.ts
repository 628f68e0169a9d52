import { SkeinError } from "../../base/error.ts";
import { attachmentLabel } from "../../model/labels/attachment.ts";
import { localDrivers } from "../../model/network/local.ts";
import { type Attempt, attemptCluster } from "./attempt.ts";
import type { Call, Here } from "./call.ts";
import type { Engine } from "./engine/engine.ts";
import { strictFlag } from "./http/query.ts";
import { listOf, memberOf, objectOf, textOf } from "./json.ts";

/**
 * The label on networks that a node creates on its engine for networks of the swarm (overlay-net). Its value is the id
 * of the swarm's network.
 */
const ownLabel = "skein.network";
/**
 * The label on the node's gateway network. Users see that network, as they see Docker's docker_gwbridge, but must not
 * prune it.
 */
export const gatewayLabel = "skein.slice";

export function isOwn(network: unknown): boolean {
  return swarmIdOf(network) !== "";
}

/** The swarm's id of a network on this node's engine; "" if the network is not the swarm's. */
export function swarmIdOf(network: unknown): string {
  return labelOf(network, ownLabel);
}

/** The networks that an engine has for those of the swarm, because its containers are on them. */
export async function ownNetworks(engine: Engine, signal: AbortSignal): Promise<readonly unknown[]> {
  const filters = encodeURIComponent(JSON.stringify({ label: [ownLabel] }));
  return listOf((await engine.get(`/networks?filters=${filters}`, signal)).value);
}

/** An engine's network, shown with the swarm's id and labels, for when no manager can be asked. */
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

/** Whether this is the gateway network of a single container started by hand, which users never name. */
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
 * Finds the network that a user means, on this node's engine or in the swarm. An id wins over a name, a name over the
 * start of an id, and otherwise the engine's network over the swarm's.
 */
export async function findNamed(here: Here, call: Call): Promise<FoundNetwork> {
  const key = call.params["id"] ?? "";
  const scope = call.query.get("scope") ?? "";
  if (scope === "swarm") return inSwarm(await askCluster(here, call, key), key);
  const local = await here.engine.get(`/networks/${encodeURIComponent(key)}`, call.signal);
  // The engine's side of an overlay network belongs to the scope "swarm", too. Only the scopes "swarm" and "local"
  // exist.
  if (scope !== "" && (scope !== "local" || isOwn(local.value)))
    throw new SkeinError("NOT_FOUND", { kind: "network", name: key });
  if (scope === "local") return { kind: "engine" };
  if (local.status === 200 && isOwn(local.value)) {
    // The engine has taken the key for the start of an id, but it may be another network's name.
    const named = rankOf(local.value, key) === ranks.start ? await askCluster(here, call, key) : undefined;
    if (named?.status === 200) return inSwarm(named, key);
    const swarm = await askCluster(here, call, swarmIdOf(local.value));
    // The engine loses a network a little later than the swarm: by now another one may have its name.
    return inSwarm(swarm.status === 404 ? await askCluster(here, call, key) : swarm, key);
  }
  const swarm = await askCluster(here, call, key);
  if (local.status !== 200) return isKnownAbsent(swarm) ? notFound(local.status, key) : inSwarm(swarm, key);
  if (swarm.status !== 200) return { kind: "engine" };
  return closer(key, local.value, swarm);
}

/**
 * Throws NETWORK_EXISTS if a network of the other kind, of the swarm or of this node's engine, has this name: then
 * nobody could say any more which one is meant.
 */
export async function refuseTakenName(here: Here, call: Call, name: string, other: "swarm" | "engine"): Promise<void> {
  const asked =
    other === "swarm"
      ? await askCluster(here, call, name)
      : await here.engine.get(`/networks/${encodeURIComponent(name)}`, call.signal);
  const isNamed = asked.status === 200 && memberOf(asked.value, "Name") === name;
  // The predefined networks of every engine exist on both sides. And the engine may still have a network that the swarm
  // is removing.
  const isShared = predefined.includes(name) || (other === "engine" && isOwn(asked.value));
  if (isNamed && !isShared) throw new SkeinError("NETWORK_EXISTS", { name });
}

/** Networks that come with every engine. */
export const predefined: readonly string[] = ["bridge", "host", "none"];

/**
 * Whether the swarm surely has no such network: the leader says so, or this node is no manager and answers for its
 * engine only. A swarm that cannot answer may have it.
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
 * Asks the managers for a network. If they cannot be asked, as on a worker, the answer is the network as this node's
 * engine has it.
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

/** If the engine's error is not "not found", but for example an ambiguous start of an id, the engine answers itself. */
function notFound(engineStatus: number, key: string): FoundNetwork {
  if (engineStatus === 404) throw new SkeinError("NOT_FOUND", { kind: "network", name: key });
  return { kind: "engine" };
}
