import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import type { View } from "../../../model/cluster/view.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startSwarm } from "../harness/rotation.ts";
import { hasLayer, PushClient } from "../images/push-client.ts";
import { connect, getState, listSavedLogs, writeFile } from "./preview-cluster.ts";

/* Expires a preview across a leader change while the node with one of its volumes is down. */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

function createFile(nodes: readonly TestNode[]): string {
  const [kept, lost] = nodes.map(
    ({ node }) =>
      `deploy: { placement: { constraints: [node.id == ${node.state().nodeId}] }, update_config: { monitor: 1ms } }`,
  );
  return `name: shop
services:
  db: { image: busybox, volumes: ["data:/data"], secrets: [key], configs: [site], ${kept} }
  files: { image: busybox, volumes: ["files:/data"], profiles: [files], ${lost} }
volumes: { data: {}, files: {} }
secrets: { key: { file: compose.yml } }
configs: { site: { content: site } }`;
}

function describeProduction(state: View): object {
  const isOwn = (name: string): boolean => name.startsWith("shop_");
  const rows = [...state.services(), ...state.networks(), ...state.secrets(), ...state.configs()];
  return {
    specs: rows.flatMap(({ id, spec }) => (isOwn(spec.Name) ? { id, spec } : [])),
    tasks: [...state.tasks()].flatMap(({ id, serviceName, status }) => (isOwn(serviceName) ? [id, status.state] : [])),
    volumes: [...state.volumes()].filter(({ name }) => isOwn(name)),
  };
}

function listRemains(state: View): readonly string[] {
  const tables = [
    "services",
    "tasks",
    "networks",
    "secrets",
    "configs",
    "volumes",
    "images",
    "layerUploads",
    "stacks",
    "stackSpecs",
    "backupRuns",
    "certificates",
  ] as const;
  return tables.filter((table) => JSON.stringify([...state[table]()]).includes("shop--pr42"));
}

test("removes all of an expired preview and nothing of production, across a leader change with a node down", async () => {
  const nodes = await startSwarm(cluster, 3, 2);
  const [leader, manager, , kept, lost] = nodes as [TestNode, TestNode, TestNode, TestNode, TestNode];
  for (const { engine } of nodes) engine.images.add("busybox:latest");
  const admin = await connect(cluster, manager, { name: "admin", role: "admin" });
  const pipeline = await connect(cluster, manager, { name: "pr", role: "deploy", stacks: ["shop--*"] });
  writeFile(cluster, "compose.yml", createFile([kept, lost]));
  expect(await admin.deploy("shop")).toMatchObject({ exitCode: 0 });
  await new PushClient(admin.socket, "shop").push("app:1", ["base"]);

  const deployed = await pipeline.deploy("--preview pr42 --profile files");
  expect(deployed.stdout, deployed.stderr).toContain("Preview shop--pr42 expires in 3 days\n");
  await new PushClient(pipeline.socket, "shop--pr42").push("app:2", ["base", "change"]);
  // The preview has not created this volume, although the name has its prefix.
  await lost.engine.createVolume("shop--pr42_export", {});
  await until("the volumes", async () => [...getState(manager).volumes()].length === 4);
  for (const { engine } of nodes)
    for (const name of engine.containers.keys())
      engine.print(name, "stdout", "a customer's address", "2026-01-02T03:04:05.000000000Z");
  const production = describeProduction(getState(manager));
  const containers = [...kept.engine.containers.keys()].filter((name) => name.startsWith("shop_"));

  expect(await pipeline.deploy("--preview pr42 --profile files --expires 15s")).toMatchObject({ exitCode: 0 });
  const lostId = assertPresent(lost.node.state().nodeId, "the node ID");
  await lost.stop();
  expect(leader.node.presumedLeader()).toBeDefined();
  await leader.stop();
  expect(getState(manager).stack("shop--pr42")?.preview?.removal).toBeUndefined();
  await until("the removal on the available node", async () => !kept.engine.volumeStore.has("shop--pr42_data"));
  await until("the node to be down", async () => getState(manager).node(lostId)?.status.state === "down");
  expect((await admin.run("stack ls --format {{.Name}}")).stdout).toBe("shop\n");
  expect((await pipeline.deploy("--preview pr42")).stderr).toContain("is still being removed: choose another name");
  expect(lost.engine.volumeStore.has("shop--pr42_files")).toBe(true);

  const restarted = await cluster.start(leader.name);
  await cluster.start(lost.name);
  await until("the removal on the returned node", async () => !lost.engine.volumeStore.has("shop--pr42_files"));
  await until("the end of the removal", async () => getState(manager).stack("shop--pr42") === undefined);
  expect([...getState(manager).volumes()].map(({ name }) => name).sort()).toEqual(["shop--pr42_export", "shop_data"]);
  expect(listRemains(getState(manager))).toEqual(["volumes"]);
  expect(await listSavedLogs(nodes)).toEqual([]);
  expect(lost.engine.volumeStore.has("shop--pr42_export")).toBe(true);
  expect(nodes.flatMap(({ engine }) => [...engine.containers.keys()])).toEqual(containers);
  expect(describeProduction(getState(manager))).toEqual(production);
  expect(kept.engine.volumeStore.has("shop_data")).toBe(true);
  expect([...getState(manager).images()].flatMap(({ owners }) => owners.flatMap(({ tags }) => tags))).toEqual([
    "app:1",
  ]);
  expect([restarted, ...nodes].some((node) => hasLayer(node, "base"))).toBe(true);
}, 300_000);
