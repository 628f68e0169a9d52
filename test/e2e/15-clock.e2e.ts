import { X509Certificate } from "node:crypto";
import { globSync, readFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { demoImages } from "../../deploy/images/build.ts";
import { startDaemons } from "../../deploy/lab/daemons.ts";
import { Lab } from "../../deploy/lab/lab.ts";
import { eventually, labName, sleeper } from "./world.ts";

/* Real daemons whose clocks libfaketime shifts. The lab is one of its own, because its certificates end up in the future. */

const lab = new Lab(`${labName}clock`);
const dayMs = 86_400_000;

async function docker(host: string, ...words: readonly string[]): Promise<string> {
  const { stdout, stderr } = await lab.exec(host, ["docker", ...words]);
  return (stdout + stderr).trim();
}

async function restart(host: string, daysAhead: number): Promise<void> {
  const [library] = globSync("/usr/lib{,64,/*}/faketime/libfaketimeMT.so.1");
  if (library === undefined) throw new Error("libfaketime is not installed");
  const shift = `FAKETIME=${daysAhead < 0 ? "" : "+"}${daysAhead}d`;
  const agentEnvironment = [`LD_PRELOAD=${library}`, shift, "DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0"];
  await lab.killAgent(host);
  await startDaemons({ ...lab.host(host), ...(daysAhead !== 0 && { agentEnvironment }) }, true);
}

const stateOf = (host: string) => docker(host, "info", "--format", "{{.Swarm.LocalNodeState}}: {{.Swarm.Error}}");

/** Shows that the worker has a session. */
async function workerStarts(name: string): Promise<void> {
  await eventually("a leader", async () => (await docker("m1", "node", "ls")).includes("Leader"));
  await docker("m1", "service", "create", "-d", "--name", name, "--constraint", "node.role==worker", ...sleeper);
  await eventually(`a container of ${name}`, async () => (await docker("w1", "ps")).includes(`${name}.1.`));
}

beforeAll(async () => {
  await lab.down();
  const images = (await demoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));
  await lab.up({ managers: 1, workers: 1, agents: true, images });
});
afterAll(() => lab.down());

test.each([-1_500, 1_500])(
  "a worker whose clock is off by %i days names it, and works once it is set",
  async (days) => {
    await restart("w1", days);
    await eventually("the cause", async () => (await stateOf("w1")).includes("set the one that is wrong"));
    expect(await stateOf("w1")).toMatch(/^error: .*this machine's clock says/);
    await restart("w1", 0);
    await workerStarts(`after${days}`);
  },
);

test("nodes that were off for longer than their certificates live get new ones by themselves", async () => {
  await lab.killAgent("w1");
  for (const host of ["m1", "w1"]) await restart(host, 200);
  await workerStarts("later");
  for (const { name, stateDirectory } of lab.nodes) {
    const { certificate } = JSON.parse(readFileSync(`${stateDirectory}/skein/identity.json`, "utf8"));
    expect(new X509Certificate(certificate).validToDate.getTime()).toBeGreaterThan(Date.now() + 280 * dayMs);
    expect(await stateOf(name)).toBe("active:");
  }
});
