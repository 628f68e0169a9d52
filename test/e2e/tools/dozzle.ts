import assert from "node:assert/strict";
import { resolve4 } from "node:dns/promises";
import { createServer } from "node:http";
import { networkInterfaces } from "node:os";
import { type Info, type InspectedContainer, request, serviceNameLabel } from "./socket-client.ts";

/*
 * Replays the requests of Dozzle with DOZZLE_MODE=swarm (main.go and internal/support/docker/swarm_client_manager.go in
 * amir20/dozzle). On each page load, Dozzle resolves `tasks.SERVICE` and calls its peers on port 7007. Dozzle exits if
 * that DNS name has no address.
 */

await request("/_ping");
const { Name, Swarm } = await request<Info>("/info");
assert(Swarm.NodeID, "Dozzle identifies hosts by their node ID");
await request("/version");
await request("/containers/json?all=1");
const { Config } = await request<InspectedContainer>(`/containers/${process.env["HOSTNAME"]}/json`);
const ownAddresses = Object.values(networkInterfaces()).flatMap((addresses = []) =>
  addresses.map(({ address }) => address),
);

const findPeers = async (): Promise<readonly string[]> =>
  (await resolve4(`tasks.${Config.Labels[serviceNameLabel]}`)).filter((address) => !ownAddresses.includes(address));
// Simulates a page load immediately after startup.
await findPeers();

async function listHosts(): Promise<string> {
  const replies = (await findPeers()).map(async (peer) => (await fetch(`http://${peer}:7007/`)).text());
  const names = (await Promise.allSettled(replies)).flatMap((reply) =>
    reply.status === "fulfilled" ? reply.value : [],
  );
  return [Name, ...names].sort().join(" ");
}

createServer((_, response) => response.end(Name)).listen(7007);
createServer((_, response) => void listHosts().then((hosts) => response.end(hosts))).listen(8080);
