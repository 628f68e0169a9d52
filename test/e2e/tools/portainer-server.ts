import { resolve4 } from "node:dns/promises";
import { until } from "../../../deploy/tools/until.ts";
import type { Info } from "./socket-client.ts";

/*
 * Replays the requests that a Portainer server with `-H tcp://tasks.agent:9001` sends for its first snapshot
 * (api/docker/snapshot.go in portainer/portainer). The real agents route each request to a manager or to all nodes, but
 * this script does the routing itself. The script first waits for the agents, because the real server does not connect
 * until its administrator account has been created.
 */

async function get<Body>(agent: string, path: string): Promise<Body> {
  const response = await fetch(`http://${agent}:9001${path}`);
  if (!response.ok) throw new Error(`${agent}${path}: ${response.status} ${await response.text()}`);
  return (await response.json()) as Body; // The caller specifies the Docker API's response type.
}

const agents = await until({ what: "the agents", timeoutMs: 90_000 }, async () => {
  const addresses = await resolve4("tasks.agent").catch(() => []);
  const infos = addresses.map(async (address) => ({ address, info: await get<Info>(address, "/info") }));
  const found = await Promise.all(infos).catch(() => []);
  return found.length === Number(process.argv[2]) && found;
});
const manager = agents.find(({ info }) => info.Swarm.ControlAvailable)?.address ?? "";
const services = await get<{ Spec: { Name: string } }[]>(manager, "/services");
const nodes = await get<{ Description: { Hostname: string; Resources: { NanoCPUs: number } } }[]>(manager, "/nodes");

const containers: string[] = [];
for (const { address, info } of agents) {
  for (const { Id, Labels } of await get<{ Id: string; Labels: Record<string, string> }[]>(
    address,
    "/containers/json?all=1",
  )) {
    if (Labels["com.docker.stack.namespace"] !== "portainer") continue;
    await get(address, `/containers/${Id}/json`);
    containers.push(`${Labels["com.docker.swarm.service.name"]} on ${info.Name}`);
  }
  for (const path of ["/images/json", "/volumes", "/networks", "/version"]) await get(address, path);
}
const snapshot = {
  services: services.map(({ Spec }) => Spec.Name).filter((name) => name.startsWith("portainer_")),
  nodes: nodes
    .filter(({ Description }) => Description.Resources.NanoCPUs > 0)
    .map(({ Description }) => Description.Hostname),
  containers,
};
for (const list of Object.values(snapshot)) list.sort();
console.log(JSON.stringify(snapshot));
