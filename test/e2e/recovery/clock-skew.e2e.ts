import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Lab } from "../../../deploy/lab/lab.ts";
import { eventually, labName, sleeper } from "../harness/cluster.ts";
import { restartWithClock, startSmallLab } from "../harness/small-lab.ts";

/*
 * Runs real daemons whose clocks are shifted by libfaketime. This file uses a separate lab, because the tests leave
 * behind certificates that are dated in the future.
 */

const lab = new Lab(`${labName}clock`);
const dayMs = 86_400_000;

async function docker(host: string, ...args: readonly string[]): Promise<string> {
  const { stdout, stderr } = await lab.exec(host, ["docker", ...args]);
  return (stdout + stderr).trim();
}

const restart = (host: string, daysAhead: number) => restartWithClock(lab, host, (daysAhead * dayMs) / 1_000);
const getNodeState = (host: string) => docker(host, "info", "--format", "{{.Swarm.LocalNodeState}}: {{.Swarm.Error}}");

/** Verifies that the worker has a session with the leader. */
async function expectWorkerSession(name: string): Promise<void> {
  await eventually("a leader", async () => (await docker("m1", "node", "ls")).includes("Leader"));
  const options = ["--detach", "--name", name, "--constraint", "node.role==worker"];
  expect(await lab.exec("m1", ["docker", "service", "create", ...options, ...sleeper])).toMatchObject({ code: 0 });
  await eventually(`a container of ${name}`, async () => (await docker("w1", "ps")).includes(`${name}.1.`));
}

beforeAll(() => startSmallLab(lab, 1));
afterAll(() => lab.down());

test.each([-1_500, 1_500])(
  "reports that a worker's clock is wrong until the clock is corrected (off by %i days)",
  async (days) => {
    await restart("w1", days);
    await eventually("the cause", async () => (await getNodeState("w1")).includes("correct whichever clock is wrong"));
    expect(await getNodeState("w1")).toMatch(/^error: .*the clock on this host reads/);
    await restart("w1", 0);
    await expectWorkerSession(`after${days}`);
  },
);

test("automatically renews certificates that expired while their nodes were offline", async () => {
  await lab.killAgent("w1");
  for (const host of ["m1", "w1"]) await restart(host, 200);
  await expectWorkerSession("later");
  for (const { name, stateDirectory } of lab.nodes) {
    const { certificate } = JSON.parse(readFileSync(`${stateDirectory}/skein/identity.json`, "utf8"));
    expect(new X509Certificate(certificate).validToDate.getTime()).toBeGreaterThan(Date.now() + 280 * dayMs);
    expect(await getNodeState(name)).toBe("active:");
  }
});
