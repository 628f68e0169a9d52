import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { prepareOlderNftables } from "../../../deploy/setup/older-nftables.ts";
import { asId } from "../../../model/shared/id.ts";
import { getReturnMac } from "../../links/names.ts";
import { Namespace } from "../test/namespace.ts";
import { NamespaceCluster, type NodeIndex, virtualIp } from "../test/namespace-cluster.ts";

interface AssignOptions {
  /** The node that is marked as down, or 0. */
  readonly down?: number;
  /** The nodes that receive the assignments. */
  readonly to?: readonly NodeIndex[];
}

const inOverlay = "nsenter --net=/run/skein/netns/n-app";

describe.each([
  { nftables: "the host's nftables", env: async () => ({}) },
  { nftables: "nftables 0.9.8", env: () => prepareOlderNftables() },
])("a task on a node without skeind, with $nftables", ({ env }) => {
  let cluster: NamespaceCluster;
  beforeAll(async () => {
    cluster = await NamespaceCluster.start({ env: await env(), hasThirdNode: true });
    // In the last assignments of node 2, node 3 has no task on the network.
    await assign(1, 30, { down: 0 });
    await cluster.killNode(2);
  }, 300_000);
  afterAll(() => cluster.close());

  /** Assigns 10.0.1.`host` to a task on `node`. Task 2 is the only backend. */
  function assign(node: NodeIndex, host: number, { down = 2, to }: AssignOptions = {}): Promise<void> {
    const endpoint = {
      nodeId: asId<"node">(`n${node}`),
      address: `10.0.1.${host}`,
      dataPathAddress: `10.99.${node}.2`,
    };
    return cluster.assign((item) => {
      if (item.kind === "peer" && item.slice === down) return { ...item, isDown: true };
      if (item.kind === "service") return { ...item, backends: item.backends.slice(1) };
      return item.kind === "endpoint" && item.taskId === "t3" ? { ...item, ...endpoint } : item;
    }, to);
  }

  async function startClient(node: NodeIndex, host: number, options?: AssignOptions): Promise<Namespace> {
    const client = await Namespace.create();
    onTestFinished(() => client.close());
    await assign(node, host, options);
    await cluster.attach(node, client, host);
    await assign(node, host, options); // Installs the virtual IPs in the client.
    return client;
  }

  const listLearned = (): Promise<string> => cluster.at.node2.sh(`${inOverlay} nft list map bridge skein learned_ip`);

  test("learns nothing until the node is marked as down", async () => {
    const client = await startClient(1, 20, { down: 0 });
    expect(await request(client, "10.0.1.12", 1)).toBe("");
    expect(await listLearned()).not.toContain("elements");
    await assign(1, 20);
    await expectReplies(client, 20);
  });

  test("replies to a node that is new to the network", async () => {
    await expectReplies(await startClient(3, 21), 21);
  });

  test("replies to an address that is reused twice", async () => {
    await expectReplies(await startClient(3, 30), 30);
    await expectReplies(await startClient(1, 30), 30);
  });

  test("replies to an address that returns to its previous node", async () => {
    const first = await startClient(3, 31);
    await expectReplies(first, 31);
    await expectReplies(await startClient(1, 31), 31);
    await assign(3, 31);
    expect(await request(first, "10.0.1.12", 12)).toBe("10.0.1.31");
  });

  test("replies when both tasks route through their gateways, as on a large network", async () => {
    const client = await startClient(1, 22);
    for (const task of [client, cluster.at.task2]) await task.sh("ip route add 10.0.1.0/25 via 10.0.1.1");
    await expectReplies(client, 22);
    await cluster.at.task2.sh("ip route del 10.0.1.0/25");
  });

  test("learns nothing from a container that changes its IP or MAC address", async () => {
    const client = await startClient(3, 23);
    await client.sh(`
      ip address add 10.0.1.24/32 dev eth0; ip route add 10.0.1.12 dev eth0 src 10.0.1.24
      for mac in 02:42:0a:00:01:17 ${getReturnMac(3)}; do
        ip link set eth0 address $mac; ip neighbour replace 10.0.1.12 lladdr 02:42:0a:00:01:0c dev eth0
        bash --norc -c 'echo >/dev/udp/10.0.1.12/9'
      done`);
    expect(await listLearned()).not.toContain("10.0.1.24");
  });

  test("keeps replying while the node recovers, and then follows the assignments", async () => {
    const client = await startClient(3, 25);
    await expectReplies(client, 25);
    await assign(3, 25, { down: 0 });
    await expectReplies(client, 25);
    await cluster.startNode(2);
    await assign(3, 25, { down: 0 });
    await expectReplies(client, 25);
    expect(await listLearned()).not.toContain("elements");
  });

  test("does not let an abandoned task on a down node take a reused address", async () => {
    const abandoned = await startClient(3, 26);
    const owner = await startClient(1, 26, { down: 3, to: [1, 2] });
    expect(await request(abandoned, "10.0.1.12", 1)).toBe("");
    await expectReplies(owner, 26);
  });
});

function request(client: Namespace, host: string, seconds = 5): Promise<string> {
  return client.sh(`timeout ${seconds} bash --norc -c 'cat </dev/tcp/${host}/80' 2>/dev/null || :`);
}

/** Expects that task 2 sees the client's own address, directly and through the virtual IP, in both families. */
async function expectReplies(client: Namespace, host: number): Promise<void> {
  const addresses = [`10.0.1.${host}`, `fd60::${host.toString(16)}`];
  const replies = ["10.0.1.12", "fd60::c", virtualIp, "fd60::64"].map((target) => request(client, target));
  expect(await Promise.all(replies)).toEqual([...addresses, ...addresses]);
}
