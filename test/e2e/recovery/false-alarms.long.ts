import { afterAll, beforeAll, expect, test } from "vitest";
import { until } from "../../../deploy/tools/until.ts";
import { docker, lab, skein, splitLines } from "../harness/cluster.ts";
import { busyboxLayer, pushImage, randomLayer } from "../images/generated-image.ts";

/* Checks that nodes keep their tasks and report no condition while they pull a large image or start 250 tasks. */

async function listTasks(service: string): Promise<readonly string[]> {
  const lines = splitLines(await docker("m1", "service", "ps", "--format", "{{.ID}} {{.CurrentState}}", service));
  return lines.map((line) => line.split(" ", 2).join(" ")).sort();
}

/** Waits for the tasks of a new service. Returns every distinct state of the nodes and of the bystander's tasks. */
async function start(name: string, image: string, replicas: number): Promise<ReadonlySet<string>> {
  const options = ["--name", name, "--replicas", `${replicas}`, "--network", "net"];
  await docker("m1", "service", "create", "--detach", ...options, image);
  const states = new Set<string>();
  const isRunning = async (): Promise<boolean> => {
    states.add(await describeCluster());
    return (await listTasks(name)).filter((task) => task.endsWith("Running")).length >= replicas;
  };
  await until({ what: `the tasks of ${name}`, timeoutMs: 600_000, everyMs: 2_000 }, isRunning);
  const replaced = ["--no-trunc", "--filter", "desired-state=shutdown", "--format", "{{.Node}} {{.Error}}"];
  expect.soft([...new Set(splitLines(await docker("m1", "service", "ps", ...replaced, name)))]).toEqual([]);
  return states;
}

async function describeCluster(): Promise<string> {
  return [await skein("m1", "node", "ls"), ...(await listTasks("bystander"))].join("\n");
}

beforeAll(async () => {
  await lab.down();
  await lab.up({ managers: 3, workers: 2, agents: true, images: [] });
  await pushImage(lab.host("m1").skeinSocket, "small:v1", [busyboxLayer]);
  await docker("m1", "network", "create", "--driver", "overlay", "--subnet", "10.77.0.0/22", "net");
  const options = ["--name", "bystander", "--replicas", "5", "--network", "net", "--publish", "8080:80"];
  await docker("m1", "service", "create", ...options, "small:v1");
});

afterAll(() => lab.down());

test("moves no task while all five nodes pull a 600 MB image", async () => {
  const before = await describeCluster();
  await pushImage(lab.host("m1").skeinSocket, "large:v1", [busyboxLayer, randomLayer(600)]);
  expect([...(await start("large", "large:v1", 5))]).toEqual([before]);
  expect(new Set(splitLines(await docker("m1", "service", "ps", "--format", "{{.Node}}", "large"))).size).toBe(5);
});

test("moves no task while 250 tasks start", async () => {
  const before = await describeCluster();
  expect([...(await start("many", "small:v1", 250))]).toEqual([before]);
});
