import { renameSync } from "node:fs";
import { afterAll, expect, test, vi } from "vitest";
import type { RollbackPlan } from "../../../model/api/rollback-plan.ts";
import { engine, lab, root, skein, splitLines } from "../harness/cluster.ts";
import { capturePackets } from "../harness/packet-capture.ts";
import { dockerLine as on } from "../harness/shell.ts";
import {
  expectPublished,
  expectServiceReachable,
  freshLab,
  getContainer,
  onHost,
  polling,
  serve,
} from "../underlay/traffic.ts";
import { previousSkeind } from "./previous-version.ts";

/* Upgrades a cluster on public addresses, which then turns on encryption automatically, and rolls it back. */

const hosts = ["m1", "w1"];

afterAll(async () => {
  vi.unstubAllEnvs();
  await lab.down();
});

async function restart(host: string, skeind: string, whileStopped = (): void => undefined): Promise<void> {
  await lab.stopAgent(host);
  whileStopped();
  vi.stubEnv("SKEIN_LAB_SKEIND", skeind);
  await lab.start(host);
  await expect.poll(() => on("m1", "node ls --format {{.Status}}"), polling).toBe("Ready\nReady");
}

const get = async <Body>(path: string): Promise<Body> =>
  JSON.parse(await onHost("m1", `curl -s --unix-socket ${lab.host("m1").skeinSocket} http://skein/skein/v1/${path}`));

async function createPublicCluster(skeind: string): Promise<void> {
  vi.stubEnv("SKEIN_LAB_SKEIND", skeind);
  await freshLab({ managers: 1, workers: 1 });
  for (const host of hosts.toReversed()) await on(host, "swarm leave --force");
  for (const [index, host] of hosts.entries()) await onHost(host, `ip address add 203.0.113.${index + 1}/24 dev eth0`);
  // With the default period, a slow restart of skeind would mark the node down.
  await on("m1", "swarm init --advertise-addr 203.0.113.1 --dispatcher-heartbeat 30s");
  const token = await on("m1", "swarm join-token -q worker");
  await on("w1", `swarm join --advertise-addr 203.0.113.2 --token ${token} 203.0.113.1:2377`);
  await on("m1", "network create -d overlay app");
  await serve("server", "w1", "--network", "app", "-p", "8080:80");
  await serve("caller", "m1", "--network", "app");
  await expectServing();
}

async function expectServing(): Promise<void> {
  await expectServiceReachable("caller", "m1", "server");
  await expectPublished("m1", 8080);
}

/** Sends requests over the overlay network and the routing mesh while `work` runs. Returns the failed requests. */
async function listFailures(work: () => Promise<void>): Promise<readonly string[]> {
  const pid = await engine("m1", "inspect", "-f", "{{.State.Pid}}", await getContainer("caller", "m1"));
  const format = "{{.NetworkSettings.Networks.app.IPAddress}}";
  const address = await engine("w1", "inspect", "-f", format, await getContainer("server", "w1"));
  const clients = { m1: `nsenter -n -t ${pid} curl ${address}`, client: `curl ${lab.host("m1").address}:8080` };
  const loops = Object.entries(clients).map(async ([host, curl]) => {
    await onHost(host, "touch /run/load");
    const request = `${curl}/cgi-bin/client -s -m 10 -o /dev/null -w '%{exitcode} %{http_code} %{time_total} ${host}\\n' || true`;
    return splitLines(await onHost(host, `while [ -e /run/load ]; do ${request}; done`));
  });
  try {
    await work();
  } finally {
    for (const host of Object.keys(clients)) await onHost(host, "rm /run/load");
  }
  const results = await Promise.all(loops);
  for (const lines of results) {
    console.log(
      `${lines.length} requests, the slowest took ${Math.max(...lines.map((line) => Number(line.split(" ")[2])))} s`,
    );
    expect(lines.length).toBeGreaterThan(5);
  }
  return results.flat().filter((line) => !line.startsWith("0 200 "));
}

test("names the way out of the automatic encryption, and then rolls back without a failed request", async () => {
  const previous = await previousSkeind();
  await createPublicCluster(previous);
  const listContainers = (): Promise<string[]> => Promise.all(hosts.map((host) => engine(host, "ps", "-q")));
  const containers = await listContainers();
  const failures = await listFailures(async () => {
    for (const host of hosts) await restart(host, `${root}/bin/skeind`);
    await expect.poll(() => get("encryption"), polling).toMatchObject({ State: "on" });
    const listObstacles = async () => (await get<RollbackPlan>("upgrade/rollback")).Obstacles;
    expect(await listObstacles()).toEqual([expect.stringContaining("skein swarm update --encrypt=false")]);
    await skein("m1", "swarm", "update", "--encrypt=false");
    expect(await listObstacles()).toEqual([]);
    const raft = `${lab.host("m1").stateDirectory}/skein/raft`;
    await restart("m1", previous, () => {
      renameSync(raft, `${raft}.old`);
      renameSync(`${raft}.old/before-upgrade`, raft);
    });
    await restart("w1", previous);
    await expectServing();
  });
  expect.soft(failures).toEqual([]);
  expect(await capturePackets("m1", expectServing)).toContain(".4789:");
  expect(await listContainers()).toEqual(containers);
});
