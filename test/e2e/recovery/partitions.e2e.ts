import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  docker,
  dockerTry,
  eventually,
  lab,
  leader,
  managerNames,
  nodeNames,
  removeAllServices,
  runningContainers,
  sleeper,
  splitLines,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

beforeAll(async () => {
  await waitUntilHealthy();
  await docker("m1", "service", "create", "--quiet", "--name", "witness", "--replicas", "5", ...sleeper);
});
afterAll(async () => {
  await Promise.all(nodeNames.map((host) => lab.heal(host)));
  await waitUntilHealthy();
  await removeAllServices();
});

/**
 * Returns the hosts that run a task of the "witness" service. Both the desired state and the current state of the task
 * must be "running".
 */
async function listWitnessHosts(managerHost: string): Promise<string[]> {
  const args = ["--filter", "desired-state=running", "--format", "{{.Node}} {{.CurrentState}}"];
  const rows = splitLines(await docker(managerHost, "service", "ps", "witness", ...args));
  return rows.filter((row) => / Running/.test(row)).map((row) => row.split(" ")[0] ?? "");
}

/**
 * Waits until the "witness" service has converged. The service must have five desired tasks. Its containers must run on
 * exactly the hosts of those tasks, and all replaced containers must be gone.
 */
async function waitUntilConverged(): Promise<void> {
  await waitUntilHealthy();
  await eventually("exactly five witnesses", async () => {
    const wanted = await listWitnessHosts("m1");
    const real = (await runningContainers("witness")).map(({ host }) => host);
    return wanted.length === 5 && JSON.stringify(wanted.sort()) === JSON.stringify(real.sort());
  });
}

describe("partitioned and frozen hosts", () => {
  test("keeps the cluster running when the leader is partitioned", async () => {
    await waitForContainers("witness", 5);
    const old = await leader();
    const managerHost = managerNames.find((host) => host !== old) ?? "";
    await lab.cut(old);
    await eventually("a write through a remaining manager", async () => {
      const args = ["--detach", "--name", "behind-the-cut", "--replicas", "0", "busybox"];
      const made = await dockerTry(managerHost, "service", "create", ...args);
      return made.code === 0 || made.stderr.includes("already exists");
    });
    const alone = await dockerTry(
      old,
      "service",
      "create",
      "--detach",
      "--name",
      "alone",
      "--replicas",
      "0",
      "busybox",
    );
    expect(alone.code).not.toBe(0);
    expect((await runningContainers("witness")).filter(({ host }) => host === old)).toHaveLength(1);
    await eventually("five witnesses on the other nodes", async () => {
      const running = await listWitnessHosts(managerHost);
      return running.length === 5 && !running.includes(old);
    });
    await lab.heal(old);
    await waitUntilConverged();
    const names = splitLines(await docker(old, "service", "ls", "--format", "{{.Name}}"));
    expect(names).toContain("behind-the-cut");
    expect(names).not.toContain("alone");
    await docker("m1", "service", "rm", "behind-the-cut");
  });

  test("reschedules the tasks of a frozen worker", async () => {
    await docker("m1", "service", "update", "--quiet", "--force", "witness");
    await waitUntilConverged();
    expect(await listWitnessHosts("m1")).toContain("w1");
    await lab.freeze("w1");
    await eventually("five witnesses on nodes other than w1", async () => {
      const running = await listWitnessHosts("m1");
      return running.length === 5 && !running.includes("w1");
    });
    expect(await docker("m1", "node", "ls", "--filter", "name=w1", "--format", "{{.Status}}")).toBe("Down");
    await lab.thaw("w1");
    await waitUntilConverged();
  });
});
