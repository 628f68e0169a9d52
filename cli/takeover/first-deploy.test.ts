import { readFileSync } from "node:fs";
import { expect, it, onTestFinished } from "vitest";
import type { Network, Service } from "../../model/api/responses.ts";
import { createApi } from "../api/client.ts";
import { toNodeApi } from "../machine/node-api.ts";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";
import { dropFinishedSlot } from "./scaling.ts";
import { getNetworkIds, getUserNetworks } from "./snapshot.ts";
import { type ServiceRecord, toNetworkRequest, toServiceRecord, translateSpec } from "./specs.ts";

/* defaults.json has the responses of Docker Swarm 20.10.24 after `docker stack deploy -c defaults.yml app`. */

const directory = `${import.meta.dirname}/test`;
const swarm: { readonly services: readonly Service[]; readonly networks: readonly Network[] } = JSON.parse(
  readFileSync(`${directory}/defaults.json`, "utf8"),
);

async function importStack(cluster: Cluster, change = (record: ServiceRecord) => record): Promise<void> {
  const endpoint = { kind: "unix", path: cluster.host.slice("unix://".length), text: cluster.host } as const;
  const api = toNodeApi(
    createApi(endpoint, undefined, { warn: () => undefined, signal: new AbortController().signal }),
  );
  // The only network that Swarm does not list is the predefined network `host`.
  const ids = Object.fromEntries(swarm.services.flatMap(({ Spec }) => getNetworkIds(Spec)).map((id) => [id, "host"]));
  for (const network of getUserNetworks(swarm))
    ids[network.Id] = (await api.post<{ Id: string }>("/networks/create", toNetworkRequest(network))).Id;
  const secret = await api.post<{ ID: string }>("/secrets/create", { Name: "key", Data: "eA==" });
  const config = await api.post<{ ID: string }>("/configs/create", { Name: "page", Data: "eA==" });
  for (const service of swarm.services) {
    const { Secrets = [], Configs = [] } = service.Spec.TaskTemplate.ContainerSpec;
    for (const { SecretID } of Secrets) ids[SecretID] = secret.ID;
    for (const { ConfigID } of Configs) ids[ConfigID] = config.ID;
    await api.post("/services/create", translateSpec(change(toServiceRecord(service, [])).spec, ids));
  }
}

it.each(["skein", "docker"])("keeps all tasks and ports when %s deploys the unchanged compose file", async (cli) => {
  const cluster = await Cluster.start();
  onTestFinished(() => cluster.stop());
  await importStack(cluster);
  const { state } = cluster.world;
  const describeServices = () =>
    [...state.services()].map(({ id, spec, endpoint }) => ({
      name: spec.Name,
      ports: endpoint.ports.map(({ PublishedPort }) => PublishedPort).sort(),
      tasks: [...state.tasksOfService(id)].map((task) => `${task.id} ${task.status.state}`),
    }));
  const before = describeServices();
  expect(before.map(({ tasks }) => tasks)).toEqual(Array(5).fill([expect.stringContaining("running")]));
  const args = ["stack", "deploy", "--detach=true", "--resolve-image", "never", "-c", "defaults.yml", "app"];
  const dryRun = await skein([...args, "--dry-run"], { host: cluster.host, directory });
  expect(dryRun).toMatchObject({ exitCode: 0, stdout: expect.not.stringContaining("restart") });
  const outcome = await (cli === "skein"
    ? skein(args, { host: cluster.host, directory })
    : cluster.docker(args, directory));
  expect(outcome.exitCode, outcome.stderr).toBe(0);
  expect(describeServices()).toEqual(before);
});

it.each(["skein", "docker"])("runs a finished one-off task again only when %s deploys a change", async (cli) => {
  const cluster = await Cluster.start();
  onTestFinished(() => cluster.stop());
  const { state } = cluster.world;
  const names = ["app_bare", "app_full"];
  const nodeIds = [...state.nodes()].map(({ id }) => id);
  await importStack(cluster, (record) => {
    if (!names.includes(record.spec.Name)) return record;
    const finished = nodeIds.map((nodeId) => ({ id: nodeId, slot: "1", nodeId }));
    return finished.reduce(dropFinishedSlot, { ...record, slots: { 1: "node" } });
  });
  const deploy = async (file: string, ...flags: readonly string[]): Promise<string> => {
    const args = ["stack", "deploy", "--detach=true", "--resolve-image", "never", "-c", "defaults.yml", "-c", file];
    const outcome = await (cli === "skein" || flags.length > 0
      ? skein([...args, ...flags, "app"], { host: cluster.host, directory })
      : cluster.docker([...args, "app"], directory));
    expect(outcome.exitCode, outcome.stderr).toBe(0);
    return outcome.stdout;
  };
  const countTasks = () =>
    [...state.services()]
      .filter(({ spec }) => names.includes(spec.Name))
      .map(({ id }) => state.tasksOfService(id).length);
  // Swarm has stored its own default order and failure action, which the file does not set.
  expect(await deploy("unchanged.yml", "--dry-run")).not.toMatch(/app_bare:|app_full:(?! update config\n)/);
  for (const file of ["unchanged.yml", "unchanged.yml", "changed.yml"]) {
    expect(countTasks()).toEqual([0, 0]);
    await deploy(file);
  }
  expect(countTasks()).toEqual([1, 1]);
});
