import { execFileSync } from "node:child_process";
import { readlinkSync } from "node:fs";
import { afterEach, beforeEach, expect, test } from "vitest";
import { hasNetworkNamespaces } from "../../../test/runner/host.ts";
import { observePeerTable } from "../../links/peer-table.ts";
import { buildNatRules, diffNatRules } from "../../links/uplink.ts";
import { script } from "../../nft/script.ts";
import { NetworkStack } from "./network-stack.ts";

/* These tests use two network namespaces, and verify the results against the output of iproute2 and nft. */

const names = ["a", "b"].map((end) => `skein-test-${process.pid}-${end}`);
const [hostPath = "", overlayPath = ""] = names.map((name) => `/run/netns/${name}`);
const runIn = (name: string | undefined, program: string, ...rest: string[]): string =>
  execFileSync("ip", ["netns", "exec", name ?? "", program, ...rest], { encoding: "utf8" });

let host: NetworkStack;
let overlay: NetworkStack;
beforeEach(() => {
  if (!hasNetworkNamespaces) return;
  for (const name of names) execFileSync("ip", ["netns", "add", name]);
  [host, overlay] = [new NetworkStack(hostPath), new NetworkStack(overlayPath)];
});
afterEach(async () => {
  if (!hasNetworkNamespaces) return;
  await Promise.all([host.close(), overlay.close()]);
  for (const name of names) execFileSync("ip", ["netns", "del", name]);
});

const mac = "02:42:0a:00:01:0b";

test.runIf(hasNetworkNamespaces)("creates a bridge with a port, peer entries and a VXLAN interface", async () => {
  await overlay.change([
    { do: "addBridge", link: "br0", mac: "02:ff:00:10:01:01", mtu: 1_450 },
    { do: "up", link: "br0" },
  ]);
  const vxlan = { vni: 4_097, local: "10.99.0.1", port: 4_789 };
  await host.change([
    { do: "addVxlan", link: "vx0", mtu: 1_450, namespace: overlayPath, ...vxlan },
    { do: "addVeth", link: "skc1", mac, mtu: 1_450, peer: { link: "skp1", mtu: 1_450, namespace: overlayPath } },
  ]);
  await overlay.change([
    { do: "up", link: "vx0", master: "br0" },
    { do: "suppressPort", link: "vx0" },
    { do: "up", link: "skp1", master: "br0" },
    { do: "replaceTunnel", link: "vx0", mac, to: "10.99.0.2" },
    { do: "replaceForwarding", link: "vx0", mac },
    { do: "replaceNeighbour", link: "br0", address: "10.0.1.11", mac },
  ]);
  expect(runIn(names[1], "ip", "-d", "link", "show", "vx0")).toMatch(
    /master br0 .*vxlan id 4097 local 10\.99\.0\.1 .*dstport 4789 .*nolearning.* learning off .*neigh_suppress on/s,
  );
  expect(runIn(names[1], "bridge", "fdb", "show", "dev", "vx0")).toContain(`${mac} dst 10.99.0.2`);
  const table = { neighbours: new Map([["10.0.1.11", mac]]), tunnels: new Map([[mac, "10.99.0.2"]]) };
  const links = { vxlan: "vx0", bridge: "br0" };
  expect(observePeerTable(await overlay.peers(), links)).toEqual({ ...table, bridged: new Set([mac]) });
  expect(await overlay.links()).toContainEqual(expect.objectContaining({ name: "vx0", mtu: 1_450, isUp: true, vxlan }));
  await overlay.change([
    { do: "deleteTunnel", link: "vx0", mac, to: "10.99.0.2" },
    { do: "deleteForwarding", link: "vx0", mac },
    { do: "deleteNeighbour", link: "br0", address: "10.0.1.11" },
  ]);
  const empty = { neighbours: new Map(), tunnels: new Map(), bridged: new Set() };
  expect(observePeerTable(await overlay.peers(), links)).toEqual(empty);
});

test.runIf(hasNetworkNamespaces)("adds and removes routes and rules", async () => {
  const link = "skg1";
  const rule = { priority: 5_077, mark: 0x40000000, mask: 0xe0000000, table: 5_077 };
  await host.change([
    { do: "addVeth", link, mtu: 1_450, group: 77, peer: { link: "peer", mtu: 1_450 } },
    { do: "up", link },
    { do: "addAddress", link, address: "10.200.1.1/32" },
    { do: "replaceRoute", to: "10.200.1.2/32", link },
    { do: "replaceRoute", to: "10.200.2.0/24", via: "10.200.2.1", link },
    { do: "replaceRoute", to: "default", via: "10.200.0.0", link, table: 5_077 },
    { do: "addBlackhole", to: "10.200.1.0/24" },
    { do: "addRule", ...rule },
  ]);
  const routes = (): string => runIn(names[0], "ip", "route", "show", "table", "all", "type", "unicast");
  expect(routes()).toMatch(/default via 10\.200\.0\.0 dev skg1 table 5077 onlink/);
  expect(routes()).toMatch(/10\.200\.2\.0\/24 via 10\.200\.2\.1 dev skg1 onlink/);
  expect(runIn(names[0], "ip", "rule")).toContain("fwmark 0x40000000/0xe0000000 lookup 5077");
  expect(await host.rules()).toContainEqual({ priority: 5_077, mask: 0xe0000000, table: 5_077 });
  expect((await host.routes()).filter(({ isBlackhole }) => isBlackhole)).toMatchObject([{ to: "10.200.1.0/24" }]);
  await host.change([
    { do: "deleteRoute", to: "10.200.1.2/32", link },
    { do: "deleteRoute", to: "10.200.2.0/24", link },
    { do: "deleteBlackhole", to: "10.200.1.0/24" },
    { do: "deleteRule", ...rule },
  ]);
  expect((await host.routes()).filter(({ table }) => table === 254)).toEqual([]);
  expect(await host.rules()).not.toContainEqual(expect.objectContaining({ priority: 5_077 }));
});

test.runIf(hasNetworkNamespaces)("finds an interface that another process deleted and recreated", async () => {
  const route = { do: "replaceRoute", to: "10.200.1.2/32", link: "skg1" } as const;
  for (const _ of ["first", "second"]) {
    runIn(names[0], "ip", "link", "add", "skg1", "up", "type", "veth", "peer", "name", "other");
    await host.change([route]);
    expect(runIn(names[0], "ip", "route")).toContain("10.200.1.2 dev skg1");
    runIn(names[0], "ip", "link", "del", "skg1");
  }
  await expect(host.change([route])).rejects.toThrow("link skg1: ENODEV");
});

test.runIf(hasNetworkNamespaces)("reports which change failed and why", async () => {
  await expect(
    host.change([
      { do: "addBlackhole", to: "10.0.0.0/8" },
      { do: "up", link: "none" },
    ]),
  ).rejects.toThrow('up {"link":"none"}: ENODEV');
  expect(await host.routes()).toHaveLength(1); // The first change was applied even though a later change failed.
  await host.applyIgnoringMissing([{ do: "deleteLink", link: "none" }]);
  await expect(host.nft(script`chain nonsense`)).rejects.toThrow("nft: refused: Error: ");
});

test.runIf(hasNetworkNamespaces)(
  "updates nftables rules in place without leaving the process's namespace",
  async () => {
    const [one, other] = [
      { mesh: "10.200.1.2", address: "10.0.1.3" },
      { mesh: "10.200.1.4", address: "10.0.1.5" },
    ];
    const before = readlinkSync("/proc/self/ns/net");
    await overlay.nft(buildNatRules([one]));
    await overlay.nft(diffNatRules([one], [other]));
    expect(runIn(names[1], "nft", "list", "map", "ip", "skein", "inward")).toContain("{ 10.200.1.4 : 10.0.1.5 }");
    expect(await overlay.hasTables(["ip skein"])).toBe(true);
    expect(await overlay.hasTables(["ip skein", "netdev skein"])).toBe(false);
    expect(await host.hasTables(["ip skein"])).toBe(false);
    expect(readlinkSync("/proc/self/ns/net")).toBe(before);
  },
);

test.runIf(hasNetworkNamespaces)(
  "drops DNS queries to a closed port silently, but still rejects other packets",
  async () => {
    await host.change([
      { do: "addVeth", link: "near", mtu: 1_450, peer: { link: "far", mtu: 1_450, namespace: overlayPath } },
    ]);
    await host.change([{ do: "up", link: "near" }]);
    await host.change([{ do: "addAddress", link: "near", address: "10.0.1.10/24" }]);
    await overlay.change([{ do: "up", link: "far" }]);
    await overlay.change([{ do: "addAddress", link: "far", address: "10.0.1.1/24" }]);
    await overlay.nft(buildNatRules([]));
    const refused = `for (const port of [53, 54]) {
    const socket = require("dgram").createSocket("udp4");
    socket.on("error", () => { console.log(port); process.exit(); });
    socket.connect(port, "10.0.1.1", () => socket.send("x"));
  }`;
    expect(runIn(names[0], "node", "-e", refused).trim()).toBe("54");
  },
);

test.runIf(hasNetworkNamespaces)("lists and deletes a UDP flow", async () => {
  await overlay.change([{ do: "up", link: "lo" }]);
  const rules = [
    "table ip t {",
    "chain out { type nat hook output priority -100; udp dport 53 dnat to 127.0.0.9:5353; }",
    "}",
  ];
  runIn(names[1], "nft", rules.join("\n"));
  runIn(
    names[1],
    "node",
    "-e",
    'const s = require("dgram").createSocket("udp4"); s.send("x", 53, "127.0.0.1", () => s.close())',
  );
  const [flow, ...otherFlows] = await overlay.udpFlows();
  expect(flow).toMatchObject({ address: "127.0.0.1", port: 53, backend: "127.0.0.9", backendPort: 5_353 });
  expect(otherFlows).toEqual([]);
  if (flow === undefined) return;
  await overlay.deleteFlow(flow);
  expect(await overlay.udpFlows()).toEqual([]);
  await overlay.deleteFlow(flow); // The flow was already deleted.
});

test.runIf(hasNetworkNamespaces)("adds and removes IPv6 tunnels, addresses, routes, rules and neighbours", async () => {
  const link = "vx0";
  const vxlan = { vni: 4_097, local: "fd99::1", port: 4_789 };
  const rule = { priority: 5_077, mark: 1, mask: 1, table: 5_077, family: 6 } as const;
  await host.change([
    { do: "addVxlan", link, mtu: 1_430, ...vxlan },
    { do: "up", link: "lo" },
    { do: "up", link },
    { do: "setMtu", link, mtu: 8_930 },
    { do: "addAddress", link, address: "fd00:1::1/128" },
    { do: "replaceTunnel", link, mac, to: "fd99::2" },
    { do: "replaceNeighbour", link, address: "fd00:2::1", mac },
    { do: "replaceRoute", to: "fd00:2::/64", via: "fd00:2::1", link },
    { do: "replaceRoute", to: "default", via: "fd00::", link, table: 5_077 },
    { do: "addBlackhole", to: "fd00:1::/64" },
    { do: "addRule", ...rule },
  ]);
  const shown = (): string => runIn(names[0], "sh", "-c", "ip addr; ip -6 route; ip -6 rule; ip neigh; bridge fdb");
  expect(shown()).toContain("fd00:1::1/128 scope global nodad");
  expect(shown()).toContain("fd00:2::/64 via fd00:2::1 dev vx0");
  expect(await host.links()).toContainEqual(expect.objectContaining({ mtu: 8_930, vxlan }));
  expect(observePeerTable(await host.peers(), { vxlan: link })).toMatchObject({
    neighbours: new Map([["fd00:2::1", mac]]),
    tunnels: new Map([[mac, "fd99::2"]]),
  });
  expect(await host.routes(6)).toContainEqual(expect.objectContaining({ to: "default", via: "fd00::", table: 5_077 }));
  expect(await host.routes(6)).toContainEqual(expect.objectContaining({ to: "fd00:1::/64", isBlackhole: true }));
  expect(await host.rules(6)).toContainEqual({ priority: 5_077, mask: 1, table: 5_077 });
  expect(await host.rules()).not.toContainEqual({ priority: 5_077, mask: 1, table: 5_077 });
  await host.change([
    { do: "deleteRule", ...rule },
    { do: "deleteBlackhole", to: "fd00:1::/64" },
    { do: "deleteRoute", to: "fd00:2::/64", link },
    { do: "deleteNeighbour", link, address: "fd00:2::1" },
    { do: "deleteTunnel", link, mac, to: "fd99::2" },
    { do: "deleteAddress", link, address: "fd00:1::1/128" },
  ]);
  expect(shown()).not.toMatch(/ fd00:| fd99:|5077:\s/);
});

test.runIf(hasNetworkNamespaces)("lists IPv6 UDP flows separately from IPv4 flows, and deletes them", async () => {
  await overlay.change([{ do: "up", link: "lo" }]);
  runIn(
    names[1],
    "nft",
    "table ip6 t { chain out { type nat hook output priority -100; udp dport 53 dnat to [::1]:5353; }; }",
  );
  runIn(names[1], "bash", "--norc", "-c", "echo >/dev/udp/::1/53");
  const flows = await overlay.udpFlows(6);
  expect(flows).toMatchObject([{ address: "::1", port: 53, backend: "::1", backendPort: 5_353 }]);
  expect(await overlay.udpFlows()).toEqual([]);
  for (const flow of flows) await overlay.deleteFlow(flow);
  expect(await overlay.udpFlows(6)).toEqual([]);
});
