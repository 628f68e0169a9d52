import { writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { type Outcome, skein } from "../../../cli/test/session.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import type { Task } from "../../../model/api/responses.ts";
import { sendRequest, type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startSwarm } from "../harness/rotation.ts";

const file = `services:
  db:
    image: busybox
    deploy: { replicas: 2, update_config: { monitor: 1ms } }
    x-skein:
      ready: { tcp: 1, interval: 100ms }
      primary: { tcp: 2, interval: 100ms }
  web: { image: busybox, depends_on: [db], deploy: { update_config: { monitor: 1ms } } }
`;

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

test("holds a deploy and its dependents until the tasks are ready, and shows the results", async () => {
  const [manager] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  manager.engine.images.add("busybox:latest");
  const fake = new FakeEngine();
  fake.networks = [];
  await fake.listen(manager.engineSocket);
  onTestFinished(() => fake.close());
  const run = (line: string): Promise<Outcome> =>
    skein(line.split(" "), { host: `unix://${manager.socket}`, directory: cluster.directory });
  const untilTasks = (expected: string): Promise<unknown> =>
    until(expected, async () => {
      const { stdout } = await run("service ps --no-trunc --format {{.Name}}/{{.Checks}}/{{.Error}} shop_db");
      return stdout === expected;
    });
  const listDockerProgress = async (): Promise<readonly string[]> => {
    const filters = encodeURIComponent(JSON.stringify({ service: ["shop_db"], "_up-to-date": ["true"] }));
    const headers = { "user-agent": "Docker-Client/28.2.2 (linux)" };
    const { body } = await sendRequest(
      { socketPath: manager.socket, path: `/tasks?filters=${filters}`, headers },
      undefined,
    );
    return (body as readonly Task[]).map(({ Status }) => [Status.State, Status.Err ?? []].flat().join(": ")).sort();
  };
  let isCatchingUp = true;
  manager.engine.onProbe = (name, probe) =>
    name.startsWith("shop_db.2") && (isCatchingUp || (probe.kind === "tcp" && probe.port === 2)) ? "lag" : undefined;

  writeFileSync(`${cluster.directory}/compose.yml`, file);
  const deploy = run("stack deploy --resolve-image never -c compose.yml shop");
  await untilTasks('shop_db.1/ready, primary/\nshop_db.2/not ready/"ready check fails: lag"\n');
  expect((await run("service ps shop_db")).stdout).toMatch(/CURRENT STATE +CHECKS +ERROR/);
  expect((await run("service ls")).stdout).toMatch(/shop_db +replicated +2\/2 \(1 not ready\) /);
  expect(await listDockerProgress()).toEqual(["running", "starting: ready check fails: lag"]);
  const metrics = `${(await manager.request("GET", "/skein/v1/metrics")).body}`;
  expect(metrics).toMatch(/^skein_task_ready\{service="shop_db",slot="2",node="\S+"\} 0$/m);
  expect(metrics).toMatch(/^skein_task_primary\{service="shop_db",slot="1",node="\S+"\} 1$/m);
  expect(manager.engine.calls.filter((call) => call.startsWith("start shop_web"))).toEqual([]);
  isCatchingUp = false;
  expect((await deploy).exitCode).toBe(0);
  await untilTasks("shop_db.1/ready, primary/\nshop_db.2/ready/\n");
  expect((await run("stack export shop")).stdout).toContain("skein.primary.tcp");

  await run("service update -d --no-resolve-image --label-rm skein.ready.tcp --label-rm skein.ready.interval shop_db");
  await untilTasks("shop_db.1/primary/\nshop_db.2//\n");
  expect(manager.engine.calls.filter((call) => call.startsWith("start shop_db"))).toHaveLength(2);

  manager.engine.onProbe = () => "standby";
  await untilTasks("shop_db.1//\nshop_db.2//\n");
  expect(await listDockerProgress()).toEqual(
    Array(2).fill(expect.stringContaining("starting: no task passes the primary check")),
  );
});
