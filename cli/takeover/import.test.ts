import { expect, it, onTestFinished } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import type { Network, Service } from "../../model/api/responses.ts";
import { defaultSwarmSpec } from "../../model/parse/swarm-spec.ts";
import { createApi } from "../api/client.ts";
import { type NodeApi, toNodeApi } from "../machine/node-api.ts";
import { Cluster } from "../test/cluster.ts";
import { importObjects } from "./import.ts";
import { createPlan } from "./plan.ts";
import type { Snapshot } from "./snapshot.ts";
import type { Takeover } from "./takeover.ts";
import { createSpec } from "./test/fake-takeover.ts";

function createNetwork(Name: string, Subnet: string, rest: Partial<Network> = {}): Network {
  return { Id: `${Name}-id`, Name, Driver: "overlay", IPAM: { Config: [{ Subnet }] }, ...rest } as Network;
}

async function startSkein(): Promise<NodeApi> {
  const server = await Cluster.start();
  onTestFinished(() => server.stop());
  const [node] = server.world.state.nodes();
  const { id, description } = assertPresent(node, "the manager");
  server.world.observe({
    kind: "nodeStatus",
    nodeId: id,
    state: "ready",
    message: "",
    address: "192.168.0.1",
    description: { ...assertPresent(description, "the description"), encryption: { problem: "" } },
  });
  const endpoint = { kind: "unix", path: server.host.slice("unix://".length), text: server.host } as const;
  return toNodeApi(createApi(endpoint, undefined, { warn: () => undefined, signal: new AbortController().signal }));
}

function createSnapshot(networks: readonly Network[]): Snapshot {
  const cluster = { Spec: defaultSwarmSpec, DefaultAddrPool: [], SubnetSize: 24, DataPathPort: 4789 };
  return {
    now: 0,
    cluster,
    networks,
    nodes: [],
    secrets: [],
    configs: [],
    services: [],
    tasks: [],
    containers: new Map(),
  };
}

/** Imports the networks twice, to simulate running the command again, and returns Skein's networks. */
async function importNetworks(networks: readonly Network[]): Promise<readonly Network[]> {
  const [skein, snapshot] = [await startSkein(), createSnapshot(networks)];
  const takeover = { skein, session: { log: () => undefined }, state: { ids: {} }, save: async () => undefined };
  const plan = createPlan(snapshot, { discardsAnonymousVolumes: false });
  for (const _ of ["first", "repeated"])
    await importObjects(takeover as unknown as Takeover, snapshot, plan, async () => undefined);
  return await skein.get<readonly Network[]>("/networks");
}

it("imports a network that uses the same subnet as Skein's ingress network", async () => {
  const networks = await importNetworks([
    createNetwork("ingress", "10.255.0.0/16", { Ingress: true }),
    createNetwork("app", "10.0.0.0/24"),
  ]);
  expect(networks.find(({ Name }) => Name === "app")?.IPAM.Config).toMatchObject([{ Subnet: "10.0.0.0/24" }]);
  expect(networks.filter(({ Ingress }) => Ingress)).toHaveLength(1);
});

it("removes a service that was removed from Swarm since the last takeover, and keeps a service created in Skein", async () => {
  const [skein, snapshot] = [await startSkein(), createSnapshot([])];
  for (const name of ["old", "own"]) await skein.post("/services/create", createSpec(name, 0));
  const lines: string[] = [];
  const state = { ids: {}, services: [{ spec: createSpec("old", 1) }] };
  const takeover = { skein, session: { log: (line: string) => lines.push(line) }, state, save: async () => undefined };
  const plan = createPlan(snapshot, { discardsAnonymousVolumes: false });
  await importObjects(takeover as unknown as Takeover, snapshot, plan, async () => undefined);
  expect((await skein.get<readonly Service[]>("/services")).map(({ Spec }) => Spec.Name)).toEqual(["own"]);
  expect(lines).toContain("Removed service old from Skein, because it was removed from Swarm");
});

it("encrypts the ingress network when Swarm's ingress network is encrypted", async () => {
  const networks = await importNetworks([
    createNetwork("ingress", "10.0.0.0/24", { Ingress: true, Options: { encrypted: "" } }),
  ]);
  expect(networks.find(({ Ingress }) => Ingress)?.Options).toHaveProperty("encrypted");
});
