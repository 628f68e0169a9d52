import { afterAll, beforeAll, expect, test } from "vitest";
import { docker, dockerTry, lab, leader, splitLines } from "../harness/cluster.ts";
import {
  expectMtus,
  expectPublished,
  expectServiceReachable,
  freshLab,
  getContainer,
  limitPathMtu,
  onHost,
  polling,
  serve,
  triggerMtuProbe,
} from "./traffic.ts";

beforeAll(() => freshLab({ managers: 3, workers: 2, ipv6Only: true }));
afterAll(() => lab.down());

async function expectReady(count: number): Promise<void> {
  const states = async () => splitLines(await docker("m1", "node", "ls", "--format", "{{.Status}}"));
  await expect.poll(states, polling).toEqual(Array(count).fill("Ready"));
}

test("shows node addresses as Docker does", async () => {
  expect(await onHost("m2", "ip -4 address show eth0")).toBe("");
  expect(await docker("m2", "info", "-f", "{{.Swarm.NodeAddr}}")).toBe("fd99::12");
  expect(await docker("m2", "node", "inspect", "m3", "-f", "{{.Status.Addr}} {{.ManagerStatus.Addr}}")).toBe(
    "fd99::13 [fd99::13]:2377",
  );
  expect(await docker("m1", "swarm", "join-token", "worker")).toContain(" [fd99::11]:2377");
});

test("connects tasks on encrypted and unencrypted networks, and lets managers reach tasks", async () => {
  await docker("m1", "network", "create", "-d", "overlay", "plain");
  await docker("m1", "network", "create", "-d", "overlay", "--ipv6", "--opt", "encrypted", "secret");
  await Promise.all([
    serve("caller", "m2", "--network", "plain", "--network", "secret"),
    serve("web", "w1", "--network", "plain", "-p", "8080:80"),
    serve("vault", "w1", "--network", "secret", "-p", "8081:80"),
  ]);
  await expectMtus("caller", "m2", 1_350, 1_430);
  for (const target of ["web", "vault"]) await expectServiceReachable("caller", "m2", target);
  expect(await docker("m3", "exec", await getContainer("web", "w1"), "echo", "here")).toBe("here");
});

test("serves published ports on every node", async () => {
  for (const { name } of lab.nodes) await Promise.all([expectPublished(name, 8_080), expectPublished(name, 8_081)]);
  expect(await onHost("client", "curl -gs http://[fd99::13]:8081/cgi-bin/client")).toBe("[fd99::250]");
});

test("restores the deleted firewall rule that filters VXLAN packets from outside the cluster", async () => {
  await onHost("w1", "nft delete table ip6 skein");
  await expect.poll(() => onHost("w1", "nft list table ip6 skein"), polling).toContain("ip6 saddr != @nodes drop");
});

test("detects a network path that has a small MTU", async () => {
  await limitPathMtu("m2", "w1", 1_440);
  await triggerMtuProbe("w1");
  await expectMtus("caller", "m2", 1_290, 1_370);
  for (const target of ["web", "vault"]) await expectServiceReachable("caller", "m2", target);
  await Promise.all([expectPublished("m2", 8_080), expectPublished("m2", 8_081)]);
});

test("lets a node leave, and then rejoin using a manager's hostname", async () => {
  await docker("w2", "swarm", "leave");
  await docker("m1", "node", "rm", "-f", "w2");
  expect(await onHost("w2", "nft list tables")).not.toContain("skein");
  const join = ["swarm", "join", "--token", await docker("m1", "swarm", "join-token", "-q", "worker")];
  const rejected = await dockerTry("w2", ...join, "--advertise-addr", "10.99.0.102", "[fd99::11]:2377");
  expect(rejected.stderr).toContain("cannot use 10.99.0.102, because the nodes of this swarm communicate over IPv6");
  await docker("w2", ...join, "--advertise-addr", "eth0", "m2");
  await expectReady(5);
  await expectPublished("w2", 8_080);
});

test("survives a network partition of the leader and a power failure of a worker", async () => {
  const first = await leader();
  await Promise.all([lab.cut(first), lab.kill("w1")]);
  const others = ["m1", "m2", "m3"].filter((host) => host !== first);
  await expect.poll(() => leader(others), polling).not.toBe(first);
  await Promise.all([lab.heal(first), lab.start("w1")]);
  await onHost("w1", "ip link set eth0 gso_max_segs 1");
  await expectReady(5);
  for (const target of ["web", "vault"]) await expectServiceReachable("caller", "m2", target);
  await Promise.all([expectPublished(first, 8_080), expectPublished(first, 8_081)]);
});
