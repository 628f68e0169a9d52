import { afterAll, beforeAll, expect, test } from "vitest";
import { docker, lab, skein } from "../harness/cluster.ts";
import {
  expectMtus,
  expectPublished,
  expectServiceReachable,
  freshLab,
  getContainer,
  inTask,
  limitPathMtu,
  onHost,
  onSwitch,
  serve,
  triggerMtuProbe,
} from "./traffic.ts";

let started: readonly string[];

beforeAll(async () => {
  await freshLab({ managers: 1, workers: 2 });
  await docker("m1", "network", "create", "-d", "overlay", "app");
  await docker("m1", "network", "create", "-d", "overlay", "-o", "com.docker.network.driver.mtu=1450", "fixed");
  await Promise.all([
    serve("near", "m1", "--network", "app"),
    serve("far", "w1", "--network", "app", "-p", "8080:80"),
    serve("alone", "w1", "-p", "8081:80"),
    serve("fixed", "w1", "--network", "fixed", "-p", "8082:80"),
  ]);
  started = await containers();
});
afterAll(() => lab.down());

function containers(): Promise<readonly string[]> {
  return Promise.all([getContainer("near", "m1"), getContainer("far", "w1"), getContainer("alone", "w1")]);
}

/** Checks that the original containers have this MTU and that large packets arrive. */
async function expectMtuEverywhere(mtu: number): Promise<void> {
  await expectMtus("near", "m1", mtu);
  await expectMtus("far", "w1", mtu);
  await expectMtus("alone", "w1", mtu);
  await expectServiceReachable("near", "m1", "far");
  await Promise.all([expectPublished("m1", 8_080), expectPublished("m1", 8_081)]);
  expect(await containers()).toEqual(started);
}

test("enables jumbo frames in running containers when the nodes support them", async () => {
  await expectMtuEverywhere(1_450);
  for (const { name } of lab.nodes) {
    await onSwitch("ip", "link", "set", name, "mtu", "9000");
    await onHost(name, "ip link set eth0 mtu 9000");
  }
  await expectMtuEverywhere(8_950);
});

test("updates the MTU on all nodes when one node's interface MTU changes", async () => {
  await lab.killAgent("w1");
  await onHost("w2", "ip link set eth0 mtu 1460");
  await expectMtus("near", "m1", 1_410);
  await lab.start("w1");
  await expectMtuEverywhere(1_410);
  for (const { name } of lab.nodes) await onHost(name, "ip link set eth0 mtu 1500");
  await expectMtuEverywhere(1_450);
});

test("detects a path that silently drops large packets, and resumes a stalled download", async () => {
  await limitPathMtu("m1", "w1", 1_380);
  const download = inTask("near", "m1", "wget -qO- http://far/file | wc -c");
  await triggerMtuProbe("w1");
  await expectMtuEverywhere(1_330);
  expect(await download).toBe("200000");
  // The network paths from w2 support a large MTU, but w2 must still use the same small MTU as the other nodes.
  await serve("third", "w2", "--network", "app");
  await expectMtus("third", "w2", 1_330);
});

test("keeps a network's explicit MTU, and clamps the TCP MSS on its published port", async () => {
  await expectMtus("fixed", "w1", 1_450);
  await expectPublished("m1", 8_082);
  const connection = `exec 3<>/dev/tcp/${lab.host("m1").address}/8082; ss -tin dport = 8082`;
  // The MTU minus 52 bytes: 40 bytes of IP and TCP headers, and 12 bytes of TCP timestamps.
  expect(await onHost("client", `bash --norc -c '${connection}'`)).toContain(` mss:${1_330 - 52} `);
});

test("lowers the MTU only while a node with a small path MTU is in the swarm", async () => {
  await docker("w2", "swarm", "leave");
  await docker("m1", "node", "rm", "-f", "w2");
  await limitPathMtu("m1", "w2", 1_280);
  await docker("w2", "swarm", "join", "--token", await docker("m1", "swarm", "join-token", "-q", "worker"), "m1");
  await expectMtuEverywhere(1_230);
  expect(await onHost("w2", "ss -tin dport = 2377")).toContain(" mss:1208 ");
  await expectServiceReachable("third", "w2", "near");
  await lab.kill("w2");
  await docker("m1", "node", "rm", "-f", "w2");
  await expectMtuEverywhere(1_450);
});

test("detects a small path MTU through WireGuard in an encrypted swarm", async () => {
  await skein("m1", "swarm", "update", "--encrypt");
  await expectMtus("alone", "w1", 1_370);
  await limitPathMtu("m1", "w1", 1_404);
  await triggerMtuProbe("w1");
  await expectMtus("alone", "w1", 1_274);
  await expectPublished("m1", 8_081);
});
