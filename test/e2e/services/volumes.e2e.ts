import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import type { VolumeDetails } from "../../../model/api/volume-responses.ts";
import {
  docker,
  dockerTry,
  engine,
  eventually,
  nodeNames,
  removeAllServices,
  skein,
  skeinTry,
  sleeper,
  splitLines,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

/* Tests that each task is placed on the node that has its volume. Uses real engines. */

const directory = mkdtempSync(`${tmpdir()}/skein-volumes-`);

beforeAll(async () => {
  await waitUntilHealthy();
  await removeAllServices();
});
afterEach(async () => {
  await removeAllServices();
  await eventually("the removal of the volumes", async () => {
    for (const host of nodeNames) {
      const names = splitLines(await engine(host, "volume", "ls", "-q", "--filter", "name=follow_"));
      if (names.length > 0) await dockerTry(host, "volume", "rm", ...names);
    }
    return !(await skein("m1", "volume", "ls", "-q")).includes("follow_") || undefined;
  });
});
afterAll(() => rmSync(directory, { recursive: true }));

function write(host: string, volume: string, text: string): Promise<string> {
  return engine(host, "run", "--rm", "-v", `${volume}:/data`, "busybox", "sh", "-c", `echo ${text} >/data/file`);
}

/** Returns the host of the service's only task, and the content of the file in that task's volume. */
async function read(service: string): Promise<string> {
  const [{ host, id } = { host: "", id: "" }] = await waitForContainers(service, 1);
  return `${host} ${await engine(host, "exec", id, "cat", "/data/file")}`;
}

function create(service: string, volume: string): Promise<string> {
  return docker("m1", "service", "create", "-d", "--name", service, "--mount", `src=${volume},dst=/data`, ...sleeper);
}

function waitForTaskError(service: string, text: string): Promise<true> {
  return eventually(`the task error "${text}"`, async () => {
    return (await docker("m1", "service", "ps", "--no-trunc", service)).includes(text) || undefined;
  });
}

test("places a task on the node that has its volume when the stack is recreated", async () => {
  const file = `${directory}/compose.yml`;
  const db = 'image: busybox, command: [sleep, "9999"], stop_grace_period: 1s, volumes: ["data:/data"]';
  writeFileSync(file, `services:\n  db: { ${db} }\nvolumes:\n  data:\n`);
  await skein("m1", "stack", "deploy", "-c", file, "follow");
  const [{ host } = { host: "" }] = await waitForContainers("follow_db", 1);
  await write(host, "follow_data", "precious");
  await skein("m1", "stack", "rm", "--yes", "follow");
  const there = ["--replicas", "2", "--constraint", `node.hostname==${host}`];
  await docker("m1", "service", "create", "-d", "--name", "busy", ...there, ...sleeper);
  await skein("m1", "stack", "deploy", "-c", file, "follow");
  expect(await read("follow_db")).toBe(`${host} precious`);

  const [details] = JSON.parse(await skein("m2", "volume", "inspect", "follow_data")) as VolumeDetails[];
  expect(details?.Copies).toMatchObject([{ Hostname: host, Size: 9, Stack: "follow", Services: ["follow_db"] }]);
  expect(await skein("m2", "volume", "ls")).toMatch(new RegExp(`follow_data +${host} +in use +9B +follow_db`));
});

test("waits for the user to choose a node when several nodes have data for the same volume", async () => {
  await engine("m2", "volume", "create", "follow_two");
  await write("w1", "follow_two", "old");
  await write("w2", "follow_two", "new");
  await eventually("both copies", async () => {
    return (await skein("m1", "volume", "ls")).match(/follow_two +w\d +available/g)?.length === 2 || undefined;
  });
  await create("two", "follow_two");
  await waitForTaskError("two", "has data on several nodes (w1, w2)");
  expect((await skeinTry("m1", "service", "explain", "two")).stdout).toContain("skein volume use follow_two --node");
  await skein("m1", "volume", "use", "follow_two", "--node", "w2");
  expect(await read("two")).toBe("w2 new");
});

test("finds a volume's data after its node rejoins the swarm", async () => {
  const token = await docker("m1", "swarm", "join-token", "-q", "worker");
  const manager = await docker("m1", "node", "inspect", "self", "-f", "{{.ManagerStatus.Addr}}");
  const nodeId = () => docker("w1", "info", "-f", "{{.Swarm.NodeID}}");
  await write("w1", "follow_rejoin", "precious");
  await create("rejoin", "follow_rejoin");
  expect(await read("rejoin")).toBe("w1 precious");

  const first = await nodeId();
  await docker("w1", "swarm", "leave", "--force");
  await docker("w1", "swarm", "join", "--token", token, manager);
  expect(await read("rejoin")).toBe("w1 precious");
  await docker("m1", "node", "rm", first);

  const second = await nodeId();
  await docker("w1", "swarm", "leave", "--force");
  await waitForTaskError("rejoin", "which is down");
  expect((await dockerTry("m1", "node", "rm", second)).stderr).toContain("stores the data of volume follow_rejoin");
  expect((await skeinTry("m1", "node", "rm", "--force", "--yes", second)).stderr).toContain(
    "follow_rejoin (used by rejoin)",
  );
  await waitForTaskError("rejoin", "skein volume forget follow_rejoin --node w1");
  await docker("w1", "swarm", "join", "--token", await docker("m1", "swarm", "join-token", "-q", "worker"), manager);
  expect(await read("rejoin")).toBe("w1 precious");
  await waitUntilHealthy();
});
