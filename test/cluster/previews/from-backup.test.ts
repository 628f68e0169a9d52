import { generateX25519Identity } from "age-encryption";
import { afterEach, expect, test, vi } from "vitest";
import { NodeQueryClient } from "../../../manager/io/dispatcher/node-queries.ts";
import type { JobPoll, JobReport, SnapshotQuery } from "../../../model/backup/job.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { SimulatedNode, SimulatedTarget } from "../../model/storage/simulated-node.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startSwarm } from "../harness/rotation.ts";
import { connect, getState, listSavedLogs, writeFile } from "./preview-cluster.ts";

/* The managers, the workers and the CLI are real. The replies to the leader's backup queries are simulated. */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});
afterEach(() => vi.restoreAllMocks());

const file = `name: shop
services:
  cache: { image: busybox, volumes: ["cache:/data"], deploy: { update_config: { monitor: 1ms } } }
  app:
    image: busybox
    volumes: ["data:/data"]
    depends_on: [cache]
    deploy: { update_config: { monitor: 1ms } }
    x-skein: { release: { command: migrate }, backup: { to: offsite, schedule: "@daily", mode: live } }
volumes: { data: {}, cache: {} }`;

function simulateBackups(nodes: readonly TestNode[], disk: SimulatedNode, target: SimulatedTarget): void {
  const replyToPoll = async ({ id }: JobPoll): Promise<JobReport> => {
    const run = nodes
      .flatMap((node) => [...(node.node.appliedRows()?.backupRuns() ?? [])])
      .find(({ job }) => job?.id === id);
    if (run?.job === undefined || disk.getReport(id) !== undefined) return disk.getReport(id) ?? { state: "running" };
    const { spec: job } = run.job;
    const engine = nodes.find(({ node }) => node.state().nodeId === run.nodeId)?.engine;
    for (const { name } of job.kind === "install" ? job.volumes : []) {
      await engine?.createVolume(name, { [stackLabel]: run.service?.stack ?? "" });
      engine?.volumeStore.set(name, "data");
    }
    disk.work({ kind: "backupJob", id, runId: run.id, job });
    return disk.getReport(id) ?? { state: "running" };
  };
  const { sendQuery, supports } = NodeQueryClient.prototype;
  vi.spyOn(NodeQueryClient.prototype, "supports").mockImplementation(function (this: NodeQueryClient, topic) {
    return supports.call(this, topic.startsWith("backup") ? "volumes" : topic);
  });
  vi.spyOn(NodeQueryClient.prototype, "sendQuery").mockImplementation(async function (this: NodeQueryClient, ...query) {
    const [topic, body] = query;
    if (topic === "backupJob") return await replyToPoll(body as JobPoll);
    if (topic !== "backupList") return await sendQuery.apply(this, query);
    return { snapshots: (body as SnapshotQuery).repository.path === "stacks/shop" ? target.snapshots : [] };
  });
}

/** Lets the next release command of the service succeed, and returns its node. */
async function finishRelease(nodes: readonly TestNode[], service: string): Promise<TestNode> {
  const { node, name } = await until(`the release command of ${service}`, async () =>
    nodes
      .flatMap((node) => [...node.engine.plans].map(([name, { spec }]) => ({ node, name, spec })))
      .find(
        ({ node, name, spec }) =>
          name.startsWith(service) &&
          spec.ContainerSpec.Args !== undefined &&
          node.engine.containers.get(name)?.state === "running",
      ),
  );
  node.engine.print(name, "stdout", `migrated ${service}`, "2026-01-02T03:04:05.000000000Z");
  node.engine.exit(name, 0);
  return node;
}

test("runs a new preview's release command on the parent's newest backup, and hides that preview from pull requests", async () => {
  const [target, nodes] = [new SimulatedTarget(), await startSwarm(cluster, 1, 1)];
  const [manager] = nodes as [TestNode];
  const disk = new SimulatedNode(target);
  simulateBackups(nodes, disk, target);
  for (const { engine } of nodes) engine.images.add("busybox:latest");
  const developer = await connect(cluster, manager, { name: "dev", role: "deploy", stacks: ["shop"] });
  const pipeline = await connect(cluster, manager, { name: "pr", role: "deploy", stacks: ["shop--*"] });
  const Credentials = { AccessKeyId: "id", SecretAccessKey: "secret" };
  const request = {
    Name: "offsite",
    URL: "s3:http://127.0.0.1:9/bucket",
    Key: await generateX25519Identity(),
    Credentials,
  };
  expect((await manager.request("POST", "/skein/v1/backups/targets", request)).status).toBe(200);
  writeFile(cluster, "compose.yml", file);
  const [production] = await Promise.all([developer.deploy("shop"), finishRelease(nodes, "shop_app")]);
  expect(production.exitCode, production.stderr).toBe(0);

  const deploy = () => developer.deploy("--preview pr42 --from-backup");
  expect((await deploy()).stderr).toContain("shop_app in target offsite not found");
  for (const version of [1, 2]) {
    disk.volumes.set("shop_data", version);
    expect(await developer.run("backup run shop_app")).toMatchObject({ exitCode: 0 });
  }
  const [open] = await Promise.all([pipeline.deploy("--preview open"), finishRelease(nodes, "shop--open_app")]);
  expect(open.exitCode, open.stderr).toBe(0);
  const admin = await connect(cluster, manager, { name: "root", role: "admin" });
  expect((await admin.run("backup restore -y --from shop_app --target offsite shop--open_app")).stderr).toContain(
    "deploy a new preview with --from-backup",
  );
  await admin.run("stack rm --detach=false shop--open");
  disk.volumes.set("shop_data", 3);
  disk.failing = "restore";
  expect(await deploy()).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("no space left") });
  expect((await developer.deploy("--preview pr42")).stderr).toContain("have not been restored yet");
  expect([...getState(manager).tasks()].filter(({ serviceName }) => serviceName.startsWith("shop--"))).toEqual([]);

  disk.failing = undefined;
  const deploying = deploy();
  const { engine } = await Promise.race([
    finishRelease(nodes, "shop--pr42_app"),
    deploying.then(({ stderr }) => expect.fail(stderr)),
  ]);
  expect(Object.fromEntries(disk.volumes)).toEqual({ shop_data: 3, "shop--pr42_data": 2 });
  const { exitCode, stdout, stderr } = await deploying;
  expect(exitCode, stderr).toBe(0);
  expect(stdout).toMatch(/^Restoring the backup of shop_app from \S+ into shop--pr42_app$/m);
  expect(nodes.filter((node) => node.engine.volumeStore.has("shop--pr42_data")).map((node) => node.engine)).toEqual([
    engine,
  ]);
  expect(Object.keys(getState(manager).serviceByName("shop--pr42_app")?.spec.Labels ?? {}).join()).not.toContain(
    "backup",
  );

  disk.volumes.set("shop--pr42_data", 4);
  expect(await deploy()).toMatchObject({ exitCode: 0, stderr: expect.stringContaining("keeps its data") });
  expect(disk.volumes.get("shop--pr42_data")).toBe(4);
  expect((await pipeline.run("service ls --quiet")).stdout).toBe("");
  for (const { stderr } of [await pipeline.deploy("--preview pr42"), await pipeline.run("stack rm shop--pr42")])
    expect(stderr).toContain("lacks access to stack shop, whose data preview shop--pr42 contains");

  // A task that is replaced while the preview exists keeps its log.
  expect(await developer.run("service rm shop--pr42_app")).toMatchObject({ exitCode: 0 });
  await until("the saved log", async () => (await listSavedLogs(nodes)).includes("shop--pr42_app"));
  expect((await developer.run("stack logs --all shop--pr42")).stdout).toContain("migrated shop--pr42_app");
  expect(await developer.run("service rm shop_app")).toMatchObject({ exitCode: 0 });

  expect(await developer.run("stack rm --detach=false shop--pr42")).toMatchObject({ exitCode: 0 });
  expect(engine.volumeStore.has("shop--pr42_data")).toBe(false);
  await expect.poll(() => listSavedLogs(nodes), { timeout: 30_000 }).toEqual(["shop_app"]);
  expect(await pipeline.deploy("--preview pr42 --detach")).toMatchObject({ exitCode: 0 });
  expect(await pipeline.run("stack logs --all shop--pr42")).toMatchObject({ exitCode: 0, stdout: "" });
  expect([...getState(manager).backupRuns()].map(({ service }) => service?.name)).toEqual(["shop_app", "shop_app"]);
});
