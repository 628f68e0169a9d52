import { afterAll, beforeAll, expect, test } from "vitest";
import { engine, lab, skein, skeinTry } from "../harness/cluster.ts";
import { dockerLine as on } from "../harness/shell.ts";
import { expectMtus, expectPublished, freshLab, onHost, polling, serve } from "./traffic.ts";

/* Tests an encrypted swarm of two IPv6-only nodes. */

beforeAll(() => freshLab({ managers: 1, workers: 1, ipv6Only: true }));
afterAll(() => lab.down());

test("serves both IPv6 tasks and IPv4-only tasks through the routing mesh", async () => {
  await skein("m1", "swarm", "update", "--encrypt");
  await on("m1", "network create -d overlay --ipv6 both");
  await Promise.all([
    serve("direct", "w1", "--network", "both", "-p", "8080:80"),
    serve("relayed", "w1", "-p", "8081:80"),
  ]);
  await expectMtus("direct", "w1", 1_350);
  for (const host of ["m1", "w1"]) await Promise.all([expectPublished(host, 8_080), expectPublished(host, 8_081)]);
  for (const from of ["m1", "w1"]) {
    const line = `curl -gs -m 5 http://[${lab.host("m1").address}]:8080/file | wc -c`;
    await expect.poll(() => onHost(from, line), polling).toBe("200000");
  }
});

test("passes `skein doctor`, including its check of an outbound IPv6 target", async () => {
  const { code, stdout } = await skeinTry("m1", "doctor", "--egress", `[${lab.host("m1").address}]:2377`);
  expect(stdout).toMatch(/encryption-port +ok.*mesh +ok.*warning: m1, w1: the node can reach .* only over IPv6/s);
  expect(code, stdout).toBe(0);
});

test("warns that a macvlan network is unencrypted", async () => {
  const create = "network create -d macvlan --scope swarm --attachable -o parent=eth0 --subnet 10.98.0.0/24 lan";
  expect((await skeinTry("m1", ...create.split(" "))).stderr).toContain("network lan is unencrypted");
  await on("w1", "run -d --name box --network lan busybox httpd -f");
  const macvlans = () => engine("w1", "network", "ls", "--format", "{{.Name}}", "--filter", "driver=macvlan");
  expect(await macvlans()).toBe("lan");
  await on("w1", "swarm leave");
  expect(await macvlans()).toBe("");
});
