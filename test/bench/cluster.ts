import { Lab, type UpOptions } from "../../deploy/lab/lab.ts";
import type { HostPlan } from "../../deploy/lab/plan.ts";
import { silentSteps } from "../../deploy/tools/steps.ts";
import { until } from "../../deploy/tools/until.ts";
import { labName, lab as skeinLab } from "../e2e/harness/cluster.ts";
import { benchImage, RestClient } from "./rest-client.ts";

/** A Skein or Swarm cluster that is accessed through the Docker API. */
export interface Cluster {
  readonly name: string;
  readonly lab: Lab;
  readonly socketOf: (host: HostPlan) => string;
}

export const skeinCluster: Cluster = { name: "Skein", lab: skeinLab, socketOf: (host) => host.skeinSocket };

/** A second lab with the same hosts and engines, running Docker Swarm mode. */
export const swarmCluster: Cluster = {
  name: "Docker Swarm",
  lab: new Lab(`${labName}swarm`),
  socketOf: (host) => host.engineSocket,
};

const swarmPort = 2377;

/** Starts the engines of `swarmCluster`, and joins them into a swarm. */
export async function startSwarm(
  { images, steps = silentSteps }: Pick<UpOptions, "images" | "steps">,
  imageName: string = benchImage,
): Promise<void> {
  const { lab } = swarmCluster;
  const needed = images.filter(({ name }) => name === imageName);
  await lab.up({ managers: 3, workers: 2, agents: false, images: needed, steps });
  await steps.step("swarm", () => formSwarm(lab.nodes));
}

/** Connects to the cluster's leader, so that no request is forwarded. */
export async function connectToLeader(cluster: Cluster): Promise<RestClient> {
  return new RestClient(cluster.socketOf((await findManagers(cluster)).leader), 4);
}

/** Returns the cluster's leader and one of its followers. */
export async function findManagers({ name, lab, socketOf }: Cluster): Promise<Record<"leader" | "follower", HostPlan>> {
  const found = await until({ what: `a leader of ${name}`, timeoutMs: 30_000 }, async () => {
    const nodes = await getNodes(socketOf(lab.host("m1")));
    return nodes.find((node) => node.ManagerStatus?.Leader === true);
  });
  const leader = lab.host(found.Description.Hostname);
  return { leader, follower: lab.host(leader.name === "m2" ? "m1" : "m2") };
}

async function formSwarm(hosts: readonly HostPlan[]): Promise<void> {
  const [first, ...others] = hosts;
  if (first === undefined) return;
  const listening = (host: HostPlan) => ({ ListenAddr: `0.0.0.0:${swarmPort}`, AdvertiseAddr: host.address });
  await withEngineClient(first, (rest) => rest.requestOk("POST", "/swarm/init", listening(first)));
  const { JoinTokens } = (await withEngineClient(first, (rest) => rest.requestOk("GET", "/swarm"))) as {
    JoinTokens: { Manager: string; Worker: string };
  };
  // Join one at a time, because each new manager changes the quorum.
  for (const host of others) {
    const JoinToken = host.role === "manager" ? JoinTokens.Manager : JoinTokens.Worker;
    const body = { ...listening(host), RemoteAddrs: [`${first.address}:${swarmPort}`], JoinToken };
    await withEngineClient(host, (rest) => rest.requestOk("POST", "/swarm/join", body));
  }
  await until({ what: `${hosts.length} nodes of the swarm to be ready`, timeoutMs: 60_000 }, async () => {
    const nodes = await getNodes(first.engineSocket);
    return nodes.filter((node) => node.Status.State === "ready").length === hosts.length;
  });
}

interface NodeResponse {
  readonly Description: { readonly Hostname: string };
  readonly Status: { readonly State: string };
  readonly ManagerStatus?: { readonly Leader?: boolean };
}

async function getNodes(socket: string): Promise<readonly NodeResponse[]> {
  const rest = new RestClient(socket, 1);
  try {
    const { status, body } = await rest.request("GET", "/nodes");
    return status === 200 ? (body as readonly NodeResponse[]) : []; // The cast matches the Docker API's response type.
  } finally {
    await rest.close();
  }
}

async function withEngineClient<Result>(host: HostPlan, call: (rest: RestClient) => Promise<Result>): Promise<Result> {
  const rest = new RestClient(host.engineSocket, 1);
  try {
    return await call(rest);
  } finally {
    await rest.close();
  }
}
