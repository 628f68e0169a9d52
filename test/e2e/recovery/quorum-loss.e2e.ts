import { afterAll, beforeAll, expect, test } from "vitest";
import {
  docker,
  dockerTry,
  eventually,
  fetchFromClient,
  lab,
  removeAllServices,
  runningContainers,
  splitLines,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

beforeAll(async () => {
  await waitUntilHealthy();
  await removeAllServices();
});
afterAll(async () => {
  await removeAllServices();
});

const lost = ["m2", "m3"] as const;
const page = ["busybox", "sh", "-c", "mkdir -p /www; hostname > /www/index.html; httpd -f -p 80 -h /www"] as const;

test("recovers from the loss of two of three managers with one command", async () => {
  const onWorkers = ["--constraint", "node.hostname!=m2", "--constraint", "node.hostname!=m3"];
  const args = ["--name", "shop", "--replicas", "3", "--publish", "8090:80", "--stop-grace-period", "1s", ...onWorkers];
  await docker("m1", "service", "create", "--quiet", ...args, ...page);
  const before = await waitForContainers("shop", 3);
  const early = await dockerTry("m1", "swarm", "init", "--force-new-cluster");
  expect(early.stderr).toContain("cannot force a new cluster while the swarm has a leader");

  await Promise.all(lost.map((host) => lab.kill(host)));
  await eventually("writes to be rejected", async () => (await dockerTry("m1", "service", "ls")).code !== 0);
  expect(await docker("m1", "info", "--format", "{{.Swarm.ControlAvailable}} {{.Swarm.Error}}")).toContain(
    "true The swarm does not have a leader.",
  );
  expect(await fetchFromClient(`http://${lab.host("w1").address}:8090`)).toBeDefined();
  expect(await docker("m1", "swarm", "init", "--force-new-cluster")).toContain("is now a manager");
  expect(await docker("m1", "service", "ls", "--format", "{{.Name}}")).toBe("shop");
  await docker("m1", "service", "create", "--detach", "--name", "later", "--replicas", "0", "busybox");

  // The two failed managers come back. They rejoin as workers, and are then promoted again.
  await Promise.all(lost.map((host) => lab.start(host)));
  await eventually("both nodes to be workers", async () => {
    const rows = splitLines(
      await docker("m1", "node", "ls", "--format", "{{.Hostname}} {{.Status}}/{{.ManagerStatus}}"),
    );
    return lost.every((host) => rows.includes(`${host} Ready/`));
  });
  await docker("m1", "node", "promote", ...lost);
  await waitUntilHealthy();
  expect(splitLines(await docker("m2", "service", "ls", "--format", "{{.Name}}")).sort()).toEqual(["later", "shop"]);
  expect((await runningContainers("shop")).sort(byId)).toEqual([...before].sort(byId));
});

function byId(left: { readonly id: string }, right: { readonly id: string }): number {
  return left.id < right.id ? -1 : 1;
}
