import assert from "node:assert/strict";
import { resolve4 } from "node:dns/promises";
import { createServer } from "node:http";
import { hostname } from "node:os";
import { call } from "../../../deploy/tools/unix-http.ts";
import { until } from "../../../deploy/tools/until.ts";
import { type Info, type InspectedContainer, request, serviceNameLabel, socket } from "./socket-client.ts";

/*
 * Replays the startup of Portainer's agent (cmd/agent/main.go and docker/docker.go in portainer/agent). Afterwards,
 * this script proxies GET requests to the Docker socket, without TLS.
 */

const { Name, Swarm } = await request<Info>("/info");
assert(Swarm.NodeID, "the agent would run in standalone mode");
if (Swarm.ControlAvailable) assert((await request<{ ManagerStatus?: object }>(`/nodes/${Swarm.NodeID}`)).ManagerStatus);

const { Config, NetworkSettings } = await request<InspectedContainer>(`/containers/${hostname()}/json`);
const advertised: string[] = [];
for (const { NetworkID, IPAddress } of Object.values(NetworkSettings.Networks)) {
  const { Scope, Ingress } = await request<{ Scope: string; Ingress: boolean }>(`/networks/${NetworkID}`);
  if (Scope === "swarm" && !Ingress) advertised.push(IPAddress);
}
// The real agent advertises an arbitrary address from this list, so the list must contain only the overlay address.
assert.equal(advertised.length, 1);

// The real agent waits three seconds, resolves this name once, and exits if it gets no address. This script resolves
// the name without waiting, which is a stricter test.
const findPeers = (): Promise<string[]> => resolve4(`tasks.${Config.Labels[serviceNameLabel]}`);
assert((await findPeers()).includes(advertised[0] ?? ""));
const peers = await until({ what: "the other agent", timeoutMs: 60_000 }, async () => {
  const found = await findPeers();
  return found.length > 1 && found;
});
console.log(JSON.stringify({ node: Name, isManager: Swarm.ControlAvailable, peers: peers.length }));

createServer(({ url: path = "" }, response) => {
  void call({ socket, path, timeoutMs: 20_000 }).then(({ status, body }) => response.writeHead(status).end(body));
}).listen(9001);
