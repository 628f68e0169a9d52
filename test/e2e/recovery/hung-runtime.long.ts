import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { docker, engine, eventually, lab, measureSeconds, skein, sleeper } from "../harness/cluster.ts";

async function runOn(host: string, script: string): Promise<void> {
  expect(await lab.exec(host, ["sh", "-ec", script])).toMatchObject({ code: 0 });
}

async function createOnW2(name: string, ...options: readonly string[]): Promise<void> {
  await docker("m1", "node", "update", "--availability", "pause", "w1");
  const create = `service create -d --no-resolve-image --constraint node.role==worker --name ${name}`;
  await docker("m1", ...create.split(" "), ...options, ...sleeper);
  await eventually(`${name} on w2`, async () => (await engine("w2", "ps", "-aq", "-f", `name=${name}`)) !== "");
  await docker("m1", "node", "update", "--availability", "active", "w1");
}

const runsOn = async (host: string, name: string): Promise<boolean> =>
  (await engine(host, "ps", "-q", "-f", `name=${name}`)) !== "";

async function expectMoveToW1(name: string): Promise<void> {
  const seconds = await measureSeconds(() => eventually(`${name} on w1`, () => runsOn("w1", name), 120_000));
  console.log(`${name} runs on w1 after ${seconds} s`);
}

beforeAll(async () => {
  await lab.down();
  const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));
  await lab.up({ managers: 1, workers: 2, agents: true, images });
  await createOnW2("solo");
  await eventually("solo on w2", () => runsOn("w2", "solo"));
});

afterAll(() => lab.down());

test("moves a task whose start hangs, and no other task", async () => {
  // The runtime reads the container's /etc/group, and blocks if that is a FIFO.
  await runOn("w1", "touch /run/group");
  await runOn("w2", "mkfifo /run/group");
  await createOnW2("stuck", "--mount", "type=bind,src=/run/group,dst=/etc/group,readonly");
  await expectMoveToW1("stuck");
  expect(await docker("m1", "service", "ps", "--no-trunc", "stuck")).toContain("runtime did not respond");
  expect(await runsOn("w1", "solo")).toBe(false);
});

test("moves a stateless task away from a node whose containerd hangs", async () => {
  const signal = (name: string) => runOn("w2", `kill -${name} "$(cat /run/docker/containerd/containerd.pid)"`);
  await signal("STOP");
  onTestFinished(() => signal("CONT"));
  await expectMoveToW1("solo");
  expect(await skein("m1", "node", "ls")).toContain("runtime hung");
  await signal("CONT");
  await eventually("the recovery", async () => !(await skein("m1", "node", "ls")).includes("runtime hung"));
});
