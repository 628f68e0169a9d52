import { execFileSync } from "node:child_process";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import type { PeerItem, SelfItem } from "../../../model/task/assignment.ts";
import { hasNetworkNamespaces } from "../../../test/runner/host.ts";
import type { DesiredDataPlane } from "../../desired-state.ts";
import { buildPeerTable, diffPeerTable } from "../../links/peer-table.ts";
import { getMeshPeers, meshLinks, observeMesh, planMeshSetup } from "../../mesh/links.ts";
import { buildHostRules } from "../../nft/host-rules.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import { probePathMtus } from "./probe.ts";

/*
 * Tests two nodes that are connected by a router, with the real mesh and nftables rules. The two nodes and the router
 * each run in their own network namespace.
 */

const getNamespaceName = (host: number): string => `skein-mtu-${process.pid}-${host}`;
const router = 0;
const on = (host: number, line: string): string =>
  execFileSync("ip", ["netns", "exec", getNamespaceName(host), "sh", "-ec", line], { encoding: "utf8" });

describe.runIf(hasNetworkNamespaces).each([
  { family: 4, at: (nodeIndex: number, last: number) => `10.99.${nodeIndex}.${last}`, prefix: 24 },
  { family: 6, at: (nodeIndex: number, last: number) => `fd99:${nodeIndex}::${last}`, prefix: 64 },
])("over IPv$family", ({ at, prefix }) => {
  const makePeer = (nodeIndex: number): PeerItem => ({
    kind: "peer",
    nodeId: asId(`n${nodeIndex}`),
    slice: nodeIndex,
    dataPathAddress: at(nodeIndex, 2),
  });
  function buildDesired(nodeIndex: number): DesiredDataPlane {
    // The mesh code reads no other fields, so a partial object is enough.
    const self = { ...makePeer(nodeIndex), kind: "self", meshPool: "10.200.0.0/16", dataPathPort: 4_789 } as SelfItem;
    return { self, peers: [makePeer(3 - nodeIndex)], networks: new Map(), ports: [], tasks: [] };
  }
  async function measure(dataPathAddress = at(1, 2)): Promise<number | undefined> {
    const { self, peers } = buildDesired(1);
    const request = {
      self: { ...self, dataPathAddress },
      peers,
      interfaceMtu: 9_000,
      namespace: `/run/netns/${getNamespaceName(1)}`,
    };
    return (await probePathMtus(request, new AbortController().signal)).get(2);
  }

  beforeAll(async () => {
    for (const host of [router, 1, 2]) {
      execFileSync("ip", ["netns", "add", getNamespaceName(host)]);
      on(
        host,
        "ip link set lo up; cd /proc/sys/net; echo 0 >ipv6/conf/default/accept_dad; echo 1 | tee ipv4/ip_forward ipv6/conf/all/forwarding",
      );
    }
    for (const nodeIndex of [1, 2]) {
      on(
        router,
        `ip link add to${nodeIndex} up mtu 9000 type veth peer name eth0 mtu 9000 netns ${getNamespaceName(nodeIndex)}`,
      );
      on(router, `ip address add ${at(nodeIndex, 1)}/${prefix} dev to${nodeIndex}`);
      on(
        nodeIndex,
        `ip link set eth0 up; ip address add ${at(nodeIndex, 2)}/${prefix} dev eth0; ip route add default via ${at(nodeIndex, 1)}`,
      );
      const [stack, desired] = [new NetworkStack(`/run/netns/${getNamespaceName(nodeIndex)}`), buildDesired(nodeIndex)];
      await stack.change(planMeshSetup(desired, 1_300, observeMesh([], [], [])));
      await stack.change(diffPeerTable(buildPeerTable([], meshLinks), getMeshPeers(desired), meshLinks));
      await stack.nft(buildHostRules(desired));
      await stack.close();
    }
  });
  afterAll(() => {
    for (const host of [router, 1, 2]) execFileSync("ip", ["netns", "del", getNamespaceName(host)]);
  });

  test("detects the path MTU behind a router", async () => {
    await expect.poll(() => measure()).toBe(9_000); // New links take a moment to come up.
    on(router, "ip link set to2 mtu 1420");
    expect(await measure()).toBe(1_420);
    on(router, "ip link set to2 mtu 9000");
    expect(await measure()).toBe(9_000);
  });

  test("detects a low-MTU link that drops packets without an ICMP error", async () => {
    on(router, "nft 'table inet t { chain c { type filter hook forward priority 0; meta length > 1371 drop; }; }'");
    expect(await measure()).toBe(1_371);
  });

  test("drops probe packets from an address that is not a node", async () => {
    on(1, `ip address add ${at(1, 3)}/${prefix} dev eth0 nodad`);
    expect(await measure(at(1, 3))).toBeUndefined();
  });
});
