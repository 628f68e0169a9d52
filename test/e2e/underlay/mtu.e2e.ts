import { afterAll, beforeAll, expect, test } from "vitest";
import { docker, lab, skein } from "../world.ts";
import {
  containerOf,
  expectMtus,
  expectPublished,
  expectReach,
  freshLab,
  inTask,
  narrowPath,
  onHost,
  onSwitch,
  serve,
  touchRoutes,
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
  return Promise.all([containerOf("near", "m1"), containerOf("far", "w1"), containerOf("alone", "w1")]);
}

/** The containers from the start have this MTU, and large packets arrive. */
async function expectEverywhere(mtu: number): Promise<void> {
  await expectMtus("near", "m1", mtu);
  await expectMtus("far", "w1", mtu);
  await expectMtus("alone", "w1", mtu);
  await expectReach("near", "m1", "far");
  await Promise.all([expectPublished("m1", 8_080), expectPublished("m1", 8_081)]);
  expect(await containers()).toEqual(started);
}

test("running containers get jumbo frames when the nodes do", async () => {
  await expectEverywhere(1_450);
  for (const { name } of lab.nodes) {
    await onSwitch("ip", "link", "set", name, "mtu", "9000");
    await onHost(name, "ip link set eth0 mtu 9000");
  }
  await expectEverywhere(8_950);
});

test("all follow one node's interface, also a node whose skeind was away meanwhile", async () => {
  await lab.killAgent("w1");
  await onHost("w2", "ip link set eth0 mtu 1460");
  await expectMtus("near", "m1", 1_410);
  await lab.start("w1");
  await expectEverywhere(1_410);
  for (const { name } of lab.nodes) await onHost(name, "ip link set eth0 mtu 1500");
  await expectEverywhere(1_450);
});

test("a path that silently drops large packets is found, and a download that hangs on it goes on", async () => {
  await narrowPath("m1", "w1", 1_380);
  const download = inTask("near", "m1", "wget -qO- http://far/file | wc -c");
  await touchRoutes("w1");
  await expectEverywhere(1_330);
  expect(await download).toBe("200000");
  // Its own paths are wide, but it must not send more than the others accept.
  await serve("third", "w2", "--network", "app");
  await expectMtus("third", "w2", 1_330);
});

test("a network keeps the MTU that it was given, and its published port clamps TCP segments", async () => {
  await expectMtus("fixed", "w1", 1_450);
  await expectPublished("m1", 8_082);
  const connection = `exec 3<>/dev/tcp/${lab.host("m1").address}/8082; ss -tin dport = 8082`;
  // 40 bytes of headers, and 12 of timestamps.
  expect(await onHost("client", `bash --norc -c '${connection}'`)).toContain(` mss:${1_330 - 52} `);
});

test("a node joins over a narrow path, and the MTU rises again when it is removed", async () => {
  await docker("w2", "swarm", "leave");
  await docker("m1", "node", "rm", "-f", "w2");
  await narrowPath("m1", "w2", 1_280);
  await docker("w2", "swarm", "join", "--token", await docker("m1", "swarm", "join-token", "-q", "worker"), "m1");
  await expectEverywhere(1_230);
  expect(await onHost("w2", "ss -tin dport = 2377")).toContain(" mss:1208 ");
  await expectReach("third", "w2", "near");
  await lab.kill("w2");
  await docker("m1", "node", "rm", "-f", "w2");
  await expectEverywhere(1_450);
});

test("an encrypted swarm finds a narrow path through WireGuard", async () => {
  await skein("m1", "swarm", "update", "--encrypt");
  await expectMtus("alone", "w1", 1_370);
  await narrowPath("m1", "w1", 1_404);
  await touchRoutes("w1");
  await expectMtus("alone", "w1", 1_274);
  await expectPublished("m1", 8_081);
});
