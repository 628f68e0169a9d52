import { afterAll, beforeAll, expect, test } from "vitest";
import {
  docker,
  engine,
  eventually,
  removeAllServices,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

/*
 * Tests which IP addresses a container sees as its own. Also tests applications that advertise those addresses to their
 * peers.
 */

beforeAll(async () => {
  await waitUntilHealthy();
  for (const name of ["first", "second"]) await docker("m1", "network", "create", "-d", "overlay", name);
  await docker("m1", "network", "create", "-d", "overlay", "--internal", "inner");
});
afterAll(async () => {
  await removeAllServices();
  await docker("m1", "network", "rm", "first", "second", "inner");
});

test.each([
  ["one network", ["first"]],
  ["one network and a published port", ["first"], ["--publish", "8070:80"]],
  ["two networks", ["second", "first"]],
  ["an internal network", ["inner"]],
  ["an internal network and another", ["inner", "second"]],
])("uses the first network's address for eth0 and `hostname -i` (%s)", async (name, networks, more = []) => {
  const service = name.replaceAll(" ", "-");
  const on = networks.flatMap((network) => ["--network", network]);
  await docker(
    "m1",
    "service",
    "create",
    "-d",
    "--mode",
    "global",
    "--name",
    service,
    ...on,
    ...more,
    "busybox",
    "sleep",
    "9999",
  );
  const containers = await waitForContainers(service, 5);
  // Wait until the managers report the tasks as running. The engines report that state earlier than the managers.
  await eventually("five running tasks", async () => {
    return (await docker("m1", "service", "ls", "--filter", `name=${service}`, "--format", "{{.Replicas}}")).startsWith(
      "5/5",
    );
  });
  const ids = (await docker("m1", "service", "ps", "-q", "--no-trunc", service)).split("\n");
  const format = "{{.Status.ContainerStatus.ContainerID}} {{(index (index .NetworksAttachments 0).Addresses 0)}}";
  const expected = new Map(
    (await docker("m1", "inspect", "--type", "task", "--format", format, ...ids))
      .split("\n")
      .map((line) => line.replace(/\/\d+$/, "").split(" ") as [string, string]),
  );
  for (const { host, id } of containers) {
    const script = "hostname -i; ip -4 -o addr show eth0 | awk '{ print $4 }'";
    const [byName, byInterface] = (await engine(host, "exec", id, "sh", "-c", script)).split("\n");
    expect({ host, byName, byInterface }).toEqual({
      host,
      byName: expected.get(id),
      byInterface: `${expected.get(id)}/24`,
    });
  }
  await docker("m1", "service", "rm", service);
});

test("lets Redis cluster members reach each other at their advertised addresses", async () => {
  const command = [
    "redis-server",
    "--port",
    "6379",
    "--bind",
    "0.0.0.0",
    "--protected-mode",
    "no",
    "--cluster-enabled",
    "yes",
  ];
  const on = ["--network", "first", "--network", "second"];
  await docker("m1", "service", "create", "-d", "--mode", "global", "--name", "members", ...on, "redis:7", ...command);
  const [item, ...others] = await waitForContainers("members", 5);
  if (item === undefined) return;
  const addresses = await Promise.all(
    [item, ...others].map(({ host, id }) => engine(host, "exec", id, "hostname", "-i")),
  );
  const inOne = (...args: string[]): Promise<string> => engine(item.host, "exec", item.id, "redis-cli", ...args);
  const ends = addresses.map((address) => `${address}:6379`);
  await eventually("the cluster to form", async () =>
    (await inOne("--cluster", "create", ...ends, "--cluster-yes").catch(() => "")).includes("All 16384 slots covered"),
  );
  const known = (await inOne("cluster", "nodes")).split("\n").map((line) => line.split(" ")[1]?.split(":")[0]);
  expect(known.sort()).toEqual(addresses.sort());
  await eventually("the cluster to respond", async () => (await inOne("cluster", "info")).includes("cluster_state:ok"));
  await docker("m1", "service", "rm", "members");
});
