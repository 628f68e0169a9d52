import type { Clock, Instant } from "../../base/clock.ts";
import { SkeinError } from "../../base/error.ts";
import { attemptCluster } from "./attempt.ts";
import { type Answer, bytesOf, type Call, type Here, json } from "./call.ts";
import { type Filters, filtersOf, hasAnyLabel, hasExactLabels, untilOf } from "./filters.ts";
import { listOf, memberOf, objectOf, textOf } from "./json.ts";
import { gatewayLabel, isOwn, isPrivateGateway, predefined } from "./network-lookup.ts";

/**
 * Removes unused swarm networks and local engine networks. The engine's own prune would also remove the networks that
 * Skein manages, because its filters can exclude only one kind of them.
 */
export async function pruneNetworks(here: Here, call: Call, clock: Clock): Promise<Answer> {
  const filters = filtersOf(call.query, ["label", "label!", "until"]);
  const until = untilOf(filters, clock.now());
  const isWanted = (network: unknown): boolean => isAsked(network, filters, until);
  const [ofSwarm, ofEngine] = [await unusedInSwarm(here, call), await unusedOnEngine(here, call)];
  const removed: string[] = [];
  for (const network of ofSwarm.filter(isWanted)) {
    if (await isRemoved(here.cluster(removal(call, network)))) removed.push(nameOf(network));
  }
  for (const network of ofEngine.filter(isWanted)) {
    if (await isRemoved(here.engine.relay(removal(call, network)))) removed.push(nameOf(network));
  }
  return json(200, { NetworksDeleted: removed.length === 0 ? null : removed });
}

/** As in Docker, swarm networks are not pruned if the managers are unavailable, for example on a worker. */
async function unusedInSwarm(here: Here, call: Call): Promise<readonly unknown[]> {
  const query = unused({ scope: ["swarm"] });
  const path = "/networks";
  const url = `/v1.${call.minor}${path}?${query}`;
  const { status, value } = await attemptCluster(here, { ...call, method: "GET", path, url, query, body: nothing });
  // The ingress network can only be removed explicitly.
  return status === 200 ? listOf(value).filter((network) => memberOf(network, "Ingress") !== true) : [];
}

async function unusedOnEngine(here: Here, call: Call): Promise<readonly unknown[]> {
  const { status, value } = await here.engine.get(`/networks?${unused({})}`, call.signal);
  if (status !== 200) throw new SkeinError("UNKNOWN", { reason: textOf(memberOf(value, "message")) });
  return listOf(value).filter((network) => !isKept(network));
}

function isKept(network: unknown): boolean {
  const isOurs = isOwn(network) || isPrivateGateway(network) || gatewayLabel in objectOf(memberOf(network, "Labels"));
  return isOurs || predefined.includes(nameOf(network)) || memberOf(network, "ConfigOnly") === true;
}

const nothing = new Uint8Array();

function unused(more: Readonly<Record<string, readonly string[]>>): URLSearchParams {
  return new URLSearchParams({ filters: JSON.stringify({ dangling: ["true"], ...more }) });
}

function isAsked(network: unknown, filters: Filters, until: Instant | undefined): boolean {
  const labels = objectOf(memberOf(network, "Labels")) as Readonly<Record<string, string>>; // The cast follows Docker's API schema.
  const isOldEnough = until === undefined || Date.parse(textOf(memberOf(network, "Created"))) <= until;
  return isOldEnough && hasExactLabels(filters, "label", labels) && !hasAnyLabel(filters, "label!", labels);
}

function removal(call: Call, network: unknown): Call {
  const path = `/networks/${textOf(memberOf(network, "Id"))}`;
  const url = `/v1.${call.minor}${path}`;
  return { ...call, method: "DELETE", path, url, query: new URLSearchParams(), body: nothing };
}

/** Whether the network was removed. Removal fails if the network came into use after it was listed. */
async function isRemoved(asked: Promise<Answer>): Promise<boolean> {
  try {
    const answer = await asked;
    await bytesOf(answer);
    return answer.status === 204;
  } catch (error) {
    if (error instanceof SkeinError) return false;
    throw error;
  }
}

function nameOf(network: unknown): string {
  return textOf(memberOf(network, "Name"));
}
