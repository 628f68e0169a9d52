import { execFileSync } from "node:child_process";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import type { PortItem, SelfItem } from "../../../model/task/assignment.ts";
import { hasNetworkNamespaces } from "../../../test/runner/host.ts";
import type { DesiredDataPlane } from "../../desired-state.ts";
import { buildHostRules } from "../../nft/host-rules.ts";
import { buildHostRules6 } from "../../nft/host-rules6.ts";
import { NetworkStack } from "../kernel/network-stack.ts";

/*
 * Simulates a node that has lost its mesh routes but still has its nftables rules. The node is a network namespace with
 * an unconnected uplink.
 */

const name = `skein-mesh-only-${process.pid}`;
const on = (line: string): string =>
  execFileSync("ip", ["netns", "exec", name, "bash", "-ec", line], { encoding: "utf8" });

const meshPool = "10.200.0.0/16";
const task = "10.200.2.5";
const port: PortItem = {
  kind: "port",
  protocol: "udp",
  publishedPort: 5_300,
  mode: "ingress",
  serviceId: asId("s"),
  ipv6: "direct",
  backends: [{ taskId: asId("t"), address: task, port: 53, hasIpv6: true }],
};

async function leavesViaUplink(covers: "networks" | "mesh", to: string): Promise<boolean> {
  const encryption = { covers, port: 4_790, generation: 0, secret: "" };
  // The rule builder reads no other fields, so a partial object is enough.
  const self = { slice: 1, dataPathAddress: "10.99.0.1", meshPool, dataPathPort: 4_789, encryption } as SelfItem;
  const peers = [{ kind: "peer", nodeId: asId<"node">("n2"), slice: 2, dataPathAddress: "10.99.0.2" }] as const;
  const desired: DesiredDataPlane = { self, peers, networks: new Map(), ports: [port], tasks: [] };
  const stack = new NetworkStack(`/run/netns/${name}`);
  try {
    for (const rules of [buildHostRules(desired), buildHostRules6(desired)]) await stack.nft(rules);
  } finally {
    await stack.close();
  }
  const count = "oifname eth0 meta l4proto udp counter";
  on(`nft 'table inet cable { chain last { type filter hook postrouting priority 1000; ${count}; }; }'`);
  const counted = on(
    `(echo hello >/dev/udp/${to}) 2>/dev/null || :; nft list table inet cable; nft delete table inet cable`,
  );
  return !counted.includes("packets 0");
}

describe.runIf(hasNetworkNamespaces)("when the mesh routes are missing", () => {
  beforeAll(() => {
    execFileSync("ip", ["netns", "add", name]);
    on(`
      ip link set lo up
      for link in eth0 mesh0; do ip link add $link type veth peer name to-$link; done
      ip link set eth0 up; ip link set to-eth0 up
      ip address add 10.99.0.1/24 dev eth0; ip route add default via 10.99.0.254
      ip address add fd99::1/64 dev eth0 nodad; ip route add default via fd99::fe`);
  });
  afterAll(() => void execFileSync("ip", ["netns", "del", name]));

  test.each([
    ["a request over IPv4", "10.99.0.1/5300"],
    ["a request over IPv6", "fd99::1/5300"],
    ["relay traffic to a task", `${task}/53`],
  ])("blocks %s from leaving the host in plaintext only when the mesh is encrypted", async (_, to) => {
    expect([await leavesViaUplink("networks", to), await leavesViaUplink("mesh", to)]).toEqual([true, false]);
  });

  test("still routes traffic to a mesh pool address that belongs to no node", async () => {
    expect(await leavesViaUplink("mesh", "10.200.250.1/53")).toBe(true);
  });
});
