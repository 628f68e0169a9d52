import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { prepareOlderNftables } from "../../../deploy/setup/older-nftables.ts";
import { run } from "../../../deploy/tools/command.ts";
import { hasNetworkNamespaces, testsOtherVersions } from "../../../test/runner/host.ts";
import { clientAddress, NamespaceCluster } from "../test/namespace-cluster.ts";

/** Connects to each host from one source port, keeps the connections open, and prints the responses. */
const samePortClient = `
  const [localAddress, ...hosts] = process.argv.slice(1);
  for (const host of hosts) {
    const socket = net.connect({ host, port: 8082, localAddress, localPort: 20000, allowHalfOpen: true });
    console.log(String(await events.once(socket, "data", { signal: AbortSignal.timeout(10000) })));
  }
  process.exit();`;

const downloadBytes = 100_000;
const downloadServer = `
  net.createServer((socket) => socket.on("error", () => {}).end("x".repeat(${downloadBytes})))
    .listen(81, "::", () => console.log("listening"))`;

describe
  .runIf(hasNetworkNamespaces)
  .each([
    { nftables: "the host's nftables", env: async () => ({}) },
    ...(testsOtherVersions ? [{ nftables: "nftables 0.9.8", env: () => prepareOlderNftables() }] : []),
  ])("with $nftables", ({ env }) => {
  let cluster: NamespaceCluster;
  const pollOptions = { timeout: 60_000 };
  const families = [
    { client: clientAddress[4], node1: "10.99.1.2", node3: "10.99.3.2" },
    { client: clientAddress[6], node1: "fd99:1::2", node3: "fd99:3::2" },
  ];
  beforeAll(async () => {
    cluster = await NamespaceCluster.start({ env: await env(), hasThirdNode: true });
  }, 300_000);
  afterAll(() => cluster.close());

  test.each(families)(
    "lets $client reach a task through two nodes from one source port",
    async ({ client, node1, node3 }) => {
      for (const host of [node1, node3])
        await expect.poll(() => cluster.request("client", host, 8_082), pollOptions).toBe(client);
      const command = [process.execPath, "-e", samePortClient, client, node1, node3];
      expect((await run(cluster.at.client.inside(command))).stdout).toBe(`${client}\n${client}\n`);
    },
  );

  test("delivers the ICMP errors that path MTU discovery needs", async () => {
    const { task2, router } = cluster.at;
    await task2.serve([process.execPath, "-e", downloadServer]);
    await task2.sh(
      "nft 'table inet test { chain test { type nat hook prerouting priority 0; tcp dport 80 redirect to 81; }; }'",
    );
    await router.sh("ip link set to9 mtu 1280");
    for (const { node1 } of families)
      expect((await cluster.request("client", node1, 8_082)).length).toBe(downloadBytes);
    await task2.sh("nft delete table inet test");
  });

  test("restores the table after another process has deleted it", async () => {
    await cluster.at.node2.sh("nft delete table inet skein-zones");
    await expect.poll(() => cluster.at.node2.sh("nft list tables"), pollOptions).toContain("skein-zones");
  });

  test.each([
    ["a restart", 82, ":"],
    ["an upgrade from a version without zones", 83, "nft delete table inet skein-zones; ip link set mesh0 group 0"],
  ])("keeps a connection open across %s", async (_, port, prepareHost) => {
    const { node2, task2, client } = cluster.at;
    await cluster.killNode(2);
    await node2.sh(prepareHost);
    const echo = `net.createServer((socket) => socket.pipe(socket)).listen(${port}, () => console.log("listening"))`;
    await task2.serve([process.execPath, "-e", echo]);
    await task2.sh(`nft 'table ip test; flush table ip test
      table ip test { chain test { type nat hook prerouting priority 0; tcp dport 80 redirect to ${port}; }; }'`);
    // The relay opens its connection now, and uses it when it receives a request.
    const relay = `
      const open = net.connect(8082, "10.99.1.2", () =>
        net.createServer((socket) => open.end("still open").pipe(socket)).listen(${port}, () => console.log("listening")))`;
    await client.serve([process.execPath, "-e", relay]);
    await cluster.startNode(2);
    expect(await cluster.request("client", "127.0.0.1", port)).toBe("still open");
  });
});
