import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { olderNftables } from "../../deploy/setup/older-nftables.ts";
import { clientAddress, NamespaceCluster, virtualIp } from "./test/namespace-cluster.ts";

const isRoot = process.getuid?.() === 0;
const patiently = { timeout: 15_000 };

/** Listens on port 53 of all addresses like dnsmasq, and responds with bytes that are no DNS response. */
const dnsServer = `
  const socket = require("dgram").createSocket("udp4").on("message", (_, from) => socket.send("host", from.port, from.address));
  socket.bind(53, () => require("net").createServer((stream) => stream.end("host")).listen(53, "0.0.0.0", () => console.log("up")))`;

describe.runIf(isRoot).each([
  { nftables: "the host's nftables", env: async () => ({}) },
  { nftables: "nftables 0.9.8, which has no feature of kernels after 5.10", env: () => olderNftables() },
])("with $nftables", { timeout: 120_000 }, ({ env }) => {
  let cluster: NamespaceCluster;
  beforeAll(async () => {
    const prepare = ({ at }: NamespaceCluster) => at.node1.serve([process.execPath, "-e", dnsServer]);
    cluster = await NamespaceCluster.start({ env: await env(), prepare });
  }, 300_000);
  afterAll(() => cluster.close());

  test.each([
    ["10.99.1.2", 8_082, clientAddress[4]],
    ["10.99.2.2", 8_081, clientAddress[4]],
    ["10.99.1.2", 8_080, clientAddress[4]],
    ["10.99.1.2", 8_090, clientAddress[4]],
    ["fd99:1::2", 8_082, clientAddress[6]],
    ["fd99:2::2", 8_081, clientAddress[6]],
    ["fd99:1::2", 8_080, clientAddress[6]],
    ["fd99:1::2", 8_090, clientAddress[6]],
  ])("preserves the client address on %s port %d", async (host, port, client) => {
    await expect.poll(() => cluster.request("client", host, port), patiently).toBe(client);
  });

  test.each([
    ["10.99.1.2", "10.200.1.1"],
    ["fd99:1::2", "fd99:2::2"],
  ])("lets a node reach its own task through the other node's address %s", async (host, seen) => {
    expect(await cluster.request("node2", host, 8_082)).toBe(seen);
  });

  test("connects tasks over the overlay and through a virtual IP", async () => {
    expect(await cluster.request("task1", "10.0.1.12", 80)).toBe("10.0.1.11");
    await expect.poll(() => cluster.request("task2", virtualIp, 80), patiently).toBe("10.0.1.12");
  });

  test("resolves names when a DNS server had the host's port 53 first, also after a crash", async () => {
    for (const isRestarted of [false, true]) {
      if (isRestarted) await cluster.startNode(1);
      for (const task of ["task1", "gatewayTask"] as const)
        for (const protocol of ["udp", "tcp"] as const) expect(await cluster.resolve(task, protocol)).toBe(virtualIp);
    }
    expect(await cluster.request("client", "10.99.1.2", 53)).toBe("host");
  });

  test("lets a DNS server bind port 53 after Skein has started", async () => {
    await cluster.at.node2.serve([process.execPath, "-e", dnsServer]);
    expect(await cluster.request("client", "10.99.2.2", 53)).toBe("host");
  });

  test("resolves names when the firewall allows only port 53 and a container publishes that port", async () => {
    await cluster.at.node1.sh(`nft 'table ip firewall {
      chain input { type filter hook input priority 0; iifname "skg*" meta l4proto { tcp, udp } th dport != 53 drop; }
      chain docker { type nat hook prerouting priority -100; iifname "skg*" udp dport 53 dnat to 172.17.0.2; }
    }'`);
    expect(await cluster.resolve("gatewayTask", "udp")).toBe(virtualIp);
    expect(await cluster.resolve("gatewayTask", "tcp")).toBe(virtualIp);
    await cluster.at.node1.sh("nft delete table ip firewall");
  });

  test("passes the doctor's probes, and leaves no table of the doctor", async () => {
    expect(await cluster.diagnose()).toEqual([]);
    expect(await cluster.at.node1.sh("nft list tables")).not.toContain("doctor");
  });
});
