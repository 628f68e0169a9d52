import { writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { type Outcome, skein } from "../../../cli/test/session.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startSwarm } from "../harness/rotation.ts";

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

async function start(workers: number): Promise<TestNode[]> {
  const nodes = await startSwarm(cluster, 1, workers);
  for (const { engine } of nodes) engine.images.add("busybox:latest");
  // Start a fake engine, because `stack deploy` requests the engine's system information and network list.
  const fake = new FakeEngine();
  fake.networks = [];
  await fake.listen(nodes[0]?.engineSocket ?? "");
  onTestFinished(() => fake.close());
  return nodes;
}

function run(via: TestNode, line: string): Promise<Outcome> {
  return skein(line.split(" "), { host: `unix://${via.socket}`, directory: cluster.directory });
}

function deploy(via: TestNode, version: number, settings: string, flags = "--timeout 0"): Promise<Outcome> {
  const file = `services:
  db: { image: busybox }
  web:
    image: busybox
    environment: { VERSION: "${version}" }
    depends_on: [db]
    deploy: { replicas: 2, update_config: { monitor: 1ms, failure_action: pause } }
    x-skein: { ${settings} }
`;
  writeFileSync(`${cluster.directory}/compose.yml`, file);
  return run(via, `stack deploy --resolve-image never ${flags} -c compose.yml shop`);
}

/** Returns the running containers of `web`, as "release VERSION=1" or "VERSION=1". */
function listRunning({ engine }: TestNode): readonly { readonly name: string; readonly text: string }[] {
  return [...engine.plans].flatMap(([name, { spec }]) => {
    if (engine.containers.get(name)?.state !== "running" || name.startsWith("shop_db")) return [];
    const { Args, Env = [] } = spec.ContainerSpec;
    return { name, text: `${Args === undefined ? "" : "release "}${Env.find((line) => line.startsWith("VERSION"))}` };
  });
}

const listVersions = (node: TestNode): readonly string[] =>
  listRunning(node)
    .map(({ text }) => text)
    .sort();

function waitForRelease(node: TestNode): Promise<string> {
  return until(
    "the release command",
    async () => listRunning(node).find(({ text }) => text.startsWith("release"))?.name,
  );
}

test("shows the log of a failed release command, keeps the old tasks, and reruns the command only on the next deploy", async () => {
  const [manager] = (await start(0)) as [TestNode];
  const release = "release: { command: [migrate, 'a b'] }";
  expect(await deploy(manager, 1, release, "--detach")).toMatchObject({ exitCode: 0, stderr: "" });
  const first = await waitForRelease(manager);
  expect(manager.engine.plans.get(first)?.spec.ContainerSpec.Args).toEqual(["migrate", "a b"]);
  const starts = manager.engine.calls.filter((call) => call.startsWith("start"));
  expect(starts).toEqual([expect.stringContaining("shop_db"), `start ${first}`]);
  expect((await run(manager, "service ls --format {{.Replicas}} --filter name=shop_web")).stdout).toBe("0/2\n");
  manager.engine.exit(first, 0);
  await until("the first tasks", async () => listVersions(manager).join() === "VERSION=1,VERSION=1");

  const failing = deploy(manager, 2, release, "--timeout 0 --atomic=false");
  const second = await waitForRelease(manager);
  manager.engine.print(second, "stderr", "column exists\u001b[2J\n", "2026-01-01T00:00:00.000000000Z");
  manager.engine.exit(second, 3);
  const { exitCode, stderr } = await failing;
  expect(exitCode).toBe(1);
  expect(stderr).toContain("Log of the release command of shop_web:\n  | column exists");
  expect(stderr).not.toContain("\u001b");
  expect(stderr).toMatch(/the release command failed in task \w+: task: non-zero exit \(3\); to retry/);
  expect((await run(manager, "service explain shop_web")).stdout).toContain(
    "The update is held: the release command failed",
  );
  expect((await run(manager, "service ps shop_web --format {{.Name}}")).stdout).toContain("shop_web.release\n");
  expect((await deploy(manager, 2, release, "--dry-run")).stdout).toContain("retries the release command");

  for (const replicas of [2, 1])
    expect((await run(manager, `service scale --timeout 0 shop_web=${replicas}`)).exitCode).toBe(0);
  await until("the scale-down", async () => listVersions(manager).join() === "VERSION=1");
  const retried = run(manager, "service update --timeout 0 shop_web");
  manager.engine.exit(await waitForRelease(manager), 0);
  expect(await retried).toMatchObject({ exitCode: 0, stderr: "" });
  expect(listVersions(manager)).toEqual(["VERSION=2"]);
});

test("runs the release command only once, even if the leader and the node that runs the command restart", async () => {
  const [manager, worker] = (await start(1)) as [TestNode, TestNode];
  const flags = "--constraint node.role==worker --env VERSION=1 --label skein.release.command=migrate";
  await run(manager, `service create --detach --no-resolve-image --name web ${flags} busybox`);
  const release = await waitForRelease(worker);
  await worker.stop();
  await manager.stop();
  worker.engine.exit(release, 0);
  await cluster.start("m1");
  await cluster.start("w1");
  await until("the first task", async () => listVersions(worker).join() === "VERSION=1");
  expect(worker.engine.calls.filter((call) => call.startsWith("start"))).toHaveLength(2);
});

test("pauses a canary update until it is promoted, either manually or automatically with `promote-after`", async () => {
  const [manager] = (await start(0)) as [TestNode];
  await deploy(manager, 1, "canary: 1");
  const held = await deploy(manager, 2, "canary: 1");
  expect(held.exitCode).toBe(0);
  expect(held.stdout).toContain("To continue, run: skein service promote shop_web");
  expect(listVersions(manager)).toEqual(["VERSION=1", "VERSION=1", "VERSION=2"]);
  expect((await manager.request("GET", "/services/shop_web")).body.UpdateStatus).toMatchObject({
    State: "paused",
    Phase: "canary_ready",
  });
  expect((await deploy(manager, 2, "canary: 1")).stdout).toContain("To continue");
  expect((await run(manager, "service promote --timeout 0 shop_web")).exitCode).toBe(0);
  await until("the old tasks to stop", async () => listVersions(manager).join() === "VERSION=2,VERSION=2");
  expect((await run(manager, "audit")).stdout).toContain("service promote shop_web");
  expect((await manager.request("POST", "/skein/v1/services/shop_web/promote")).status).toBe(400);

  expect((await deploy(manager, 3, "canary: { replicas: 100%, promote-after: 1ms }")).exitCode).toBe(0);
  await until("the old tasks to stop", async () => listVersions(manager).join() === "VERSION=3,VERSION=3");
});
