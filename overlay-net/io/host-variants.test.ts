import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { prepareOlderNftables } from "../../deploy/setup/older-nftables.ts";
import { probeFailures } from "../../model/network/doctor.ts";
import { hasNetworkNamespaces } from "../../test/runner/host.ts";
import { clientAddress, NamespaceCluster, virtualIp } from "./test/namespace-cluster.ts";

const pollOptions = { timeout: 60_000 };

/** Listens on port 53 of all addresses, as dnsmasq does. Responds with bytes that are not a valid DNS message. */
const dnsServer = `
  const socket = require("dgram").createSocket("udp4").on("message", (_, from) => socket.send("host", from.port, from.address));
  socket.bind(53, () => require("net").createServer((stream) => stream.end("host")).listen(53, "0.0.0.0", () => console.log("up")))`;

describe.runIf(hasNetworkNamespaces).each([
  { nftables: "the host's nftables", env: async () => ({}) },
  {
    nftables: "nftables 0.9.8, which uses no kernel features newer than Linux 5.10",
    env: () => prepareOlderNftables(),
  },
])("with $nftables", ({ env }) => {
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
  ])("preserves the client address for requests to a published port (host %s, port %d)", async (host, port, client) => {
    await expect.poll(() => cluster.request("client", host, port), pollOptions).toBe(client);
  });

  test.each([
    ["10.99.1.2", "10.200.1.1"],
    ["fd99:1::2", "fd99:2::2"],
  ])("lets a node reach its own task through the other node's address %s", async (host, seen) => {
    expect(await cluster.request("node2", host, 8_082)).toBe(seen);
  });

  test("connects tasks over the overlay and through a virtual IP", async () => {
    expect(await cluster.request("task1", "10.0.1.12", 80)).toBe("10.0.1.11");
    await expect.poll(() => cluster.request("task2", virtualIp, 80), pollOptions).toBe("10.0.1.12");
  });

  test("resolves names when another DNS server uses the host's port 53", async () => {
    for (const isRestarted of [false, true]) {
      if (isRestarted) await cluster.startNode(1);
      for (const task of ["task1", "gatewayTask"] as const)
        for (const protocol of ["udp", "tcp"] as const) expect(await cluster.resolve(task, protocol)).toBe(virtualIp);
    }
    expect(await cluster.request("client", "10.99.1.2", 53)).toBe("host");
  });

  test("resolves names when another process has taken the resolver's default port", async () => {
    await cluster.killNode(1);
    await cluster.at.node1.serve([process.execPath, "-e", dnsServer.replaceAll("(53,", "(61053,")]);
    await cluster.startNode(1);
    expect(await cluster.resolve("gatewayTask", "udp")).toBe(virtualIp);
  });

  test("lets a DNS server bind port 53 after Skein has started", async () => {
    await cluster.at.node2.serve([process.execPath, "-e", dnsServer]);
    expect(await cluster.request("client", "10.99.2.2", 53)).toBe("host");
  });

  test("resolves names when a container also publishes port 53", async () => {
    await cluster.at.node1.sh(`nft 'table ip firewall {
      chain input { type filter hook input priority 0; iifname "skg*" meta l4proto { tcp, udp } th dport != 53 drop; }
      chain docker { type nat hook prerouting priority -100; iifname "skg*" udp dport 53 dnat to 172.17.0.2; }
    }'`);
    expect(await cluster.resolve("gatewayTask", "udp")).toBe(virtualIp);
    expect(await cluster.resolve("gatewayTask", "tcp")).toBe(virtualIp);
    await cluster.at.node1.sh("nft delete table ip firewall");
  });

  test("passes the `doctor` probes and leaves none of their nftables tables behind", async () => {
    expect(await cluster.diagnose()).toEqual([]);
    expect(await cluster.at.node1.sh("nft list tables")).not.toContain("doctor");
  });

  test("restores Skein's sysctls after another process has applied stricter settings to every interface", async () => {
    const harden = `cd /proc/sys/net/ipv4; echo 0 | tee fwmark_reflect conf/*/route_localnet
      echo 1 | tee conf/*/arp_ignore conf/all/src_valid_mark conf/*/rp_filter`;
    await cluster.at.node1.sh(harden);
    await expect.poll(() => cluster.request("client", "10.99.2.2", 8_081), pollOptions).toBe(clientAddress[4]);
    expect(await cluster.request("node1", "127.0.0.1", 8_082)).toBe("10.200.1.1");
    await cluster.at.gatewayTask.sh("ip neighbour flush all");
    expect(await cluster.resolve("gatewayTask", "udp")).toBe(virtualIp);
  });

  test("restores the routing rules for mesh replies after a network manager has removed them", async () => {
    await cluster.at.node2.sh(
      "for family in -4 -6; do ip $family rule del pref 5080; ip $family rule del pref 5081; done",
    );
    await expect.poll(() => cluster.request("client", "10.99.1.2", 8_082), pollOptions).toBe(clientAddress[4]);
    await expect.poll(() => cluster.request("client", "fd99:1::2", 8_082), pollOptions).toBe(clientAddress[6]);
  });
});

describe.runIf(hasNetworkNamespaces)("when node 2 advertises an address behind 1:1 NAT", () => {
  const publicAddress = "10.99.77.2";
  const peers = { 2: { dataPathAddress: publicAddress, sourceAddresses: ["10.99.2.2"] } };
  let cluster: NamespaceCluster;
  beforeAll(async () => {
    const prepare = async ({ at }: NamespaceCluster): Promise<void> => {
      await at.router.sh(`nft 'table ip nat {
        chain inbound { type nat hook prerouting priority -100; ip daddr ${publicAddress} dnat to 10.99.2.2; }
        chain outbound { type nat hook postrouting priority 100; ip saddr 10.99.2.2 snat to ${publicAddress}; }
      }'`);
    };
    cluster = await NamespaceCluster.start({ prepare, peers });
  }, 300_000);
  afterAll(() => cluster.close());

  async function expectTraffic(): Promise<void> {
    await expect.poll(() => cluster.request("task1", "10.0.1.12", 80), pollOptions).toBe("10.0.1.11");
    expect(await cluster.request("task2", "10.0.1.11", 80)).toBe("10.0.1.12");
    expect(await cluster.request("client", "10.99.1.2", 8_082)).toBe(clientAddress[4]);
    expect(await cluster.request("client", publicAddress, 8_081)).toBe(clientAddress[4]);
    expect(await cluster.request("node2", "10.99.1.2", 8_082)).toBe("10.200.1.1");
    expect(await cluster.diagnose()).toEqual([]);
  }

  test("carries overlay and mesh traffic", expectTraffic);

  test("carries traffic when node 2's packets arrive with its private source address", async () => {
    await cluster.at.router.sh(`nft 'flush chain ip nat outbound
      table ip nat { chain direct { type filter hook prerouting priority -300; ip saddr 10.99.2.2 udp dport 4789 notrack; }; }'`);
    await expectTraffic();
  });

  test("fails the `doctor` mesh check when a firewall drops forwarded requests", async () => {
    await cluster.at.node2.sh(`nft 'table ip strict {
      chain filter { type filter hook prerouting priority 0; iifname mesh0 fib saddr . iif oif missing drop; }
    }'`);
    expect(await cluster.request("client", "10.99.1.2", 8_082)).toBe("");
    expect(await cluster.diagnose()).toMatchObject([{ node: 1, kind: "mesh", failure: probeFailures.clientsOnly }]);
  });
});
