import fc from "fast-check";
import { expect, test } from "vitest";
import { getOverlayPeers, overlayLinks, planOverlaySetup } from "./overlay.ts";
import { buildPeerTable, diffPeerTable, observePeerTable, type PeerTable } from "./peer-table.ts";

const emptyTable: PeerTable = { neighbours: new Map(), tunnels: new Map(), bridged: new Set() };
const [one, other] = [
  { address: "10.0.1.3", mac: "02:42:0a:00:01:03", tunnel: "192.0.2.2" },
  { address: "10.0.1.4", mac: "02:42:0a:00:01:04", tunnel: "192.0.2.3" },
];

test("adds a bridge neighbour entry and two VXLAN forwarding entries for a remote task", () => {
  expect(diffPeerTable(emptyTable, [one], overlayLinks)).toEqual([
    { do: "replaceNeighbour", link: "br0", address: one.address, mac: one.mac },
    { do: "replaceTunnel", link: "vx0", mac: one.mac, to: one.tunnel },
    { do: "replaceForwarding", link: "vx0", mac: one.mac },
  ]);
});

test("updates only the peers that changed", () => {
  const before = buildPeerTable([one, other], overlayLinks);
  expect(diffPeerTable(before, [{ ...one, tunnel: "192.0.2.9" }], overlayLinks)).toEqual([
    { do: "deleteNeighbour", link: "br0", address: other.address },
    { do: "deleteTunnel", link: "vx0", mac: other.mac, to: other.tunnel },
    { do: "deleteForwarding", link: "vx0", mac: other.mac },
    { do: "replaceTunnel", link: "vx0", mac: one.mac, to: "192.0.2.9" },
  ]);
});

test("adds only the missing kernel entries when a peer is partially configured", () => {
  const observed = { ...buildPeerTable([one], overlayLinks), bridged: new Set<string>() };
  expect(diffPeerTable(observed, [one], overlayLinks)).toEqual([
    { do: "replaceForwarding", link: "vx0", mac: one.mac },
  ]);
});

test("reaches the desired tables in one step from any initial state", () => {
  const remotes = fc.uniqueArray(
    fc.record({
      address: fc.integer({ min: 2, max: 9 }).map((host) => `10.0.1.${host}`),
      dataPathAddress: fc.constantFrom("192.0.2.2", "192.0.2.3"),
    }),
    { selector: ({ address }) => address },
  );
  fc.assert(
    fc.property(remotes, remotes, (before, after) => {
      const change = diffPeerTable(
        buildPeerTable(getOverlayPeers(before), overlayLinks),
        getOverlayPeers(after),
        overlayLinks,
      );
      const same = JSON.stringify(before) === JSON.stringify(after);
      expect(same && change.length > 0).toBe(false);
      const again = diffPeerTable(
        buildPeerTable(getOverlayPeers(after), overlayLinks),
        getOverlayPeers(after),
        overlayLinks,
      );
      expect(again).toEqual([]);
    }),
  );
});

test("ignores entries that the kernel created", () => {
  const [bridge, vxlan, port] = ["br0", "vx0", "skp0123456789ab"].map((name, index) => ({
    ...{ name, index: index + 1, mac: `9a:00:00:00:00:0${index}`, mtu: 1_450, isUp: true, kind: "" },
  }));
  const row = { address: undefined, isPermanent: false, isStatic: true, belongsToBridge: true };
  const forwarding = [
    { ...row, link: 2, mac: "9a:00:00:00:00:01", isPermanent: true, isStatic: false },
    { ...row, link: 2, mac: one.mac, address: one.tunnel, belongsToBridge: false },
    { ...row, link: 2, mac: one.mac },
    { ...row, link: 3, mac: "02:42:0a:00:01:09" },
  ];
  const neighbour = { ...row, link: 1, isStatic: false, belongsToBridge: false };
  const neighbours = [
    { ...neighbour, address: one.address, mac: one.mac, isPermanent: true },
    { ...neighbour, address: "10.0.1.9", mac: "02:42:0a:00:01:09" }, // The entry of a local task. The kernel learned it through ARP.
  ];
  const links = [bridge, vxlan, port].flatMap((link) => link ?? []);
  expect(observePeerTable({ links, neighbours, forwarding }, overlayLinks)).toEqual(
    buildPeerTable([one], overlayLinks),
  );
});

test("recreates an overlay's VXLAN only when the node's address changes", () => {
  const self = {
    kind: "self",
    nodeId: "n1",
    hostname: "n1",
    slice: 3,
    dataPathAddress: "192.0.2.1",
    meshPool: "10.200.0.0/16",
    dataPathPort: 4_789,
    wantedRole: "worker",
  } as unknown as Parameters<typeof planOverlaySetup>[1]; // The cast is needed because ids are branded types.
  const settings = { vni: 4_097, mtu: 1_450 };
  const fresh = planOverlaySetup(settings, self, { namespace: "/x/n-app", links: [] });
  expect(fresh.before[1]).toEqual({ do: "addBridge", link: "br0", mac: "02:ff:00:10:01:03", mtu: 1_450 });
  const vxlan = { vni: 4_097, local: "192.0.2.1", port: 4_789 };
  expect(fresh.host).toEqual([{ do: "addVxlan", link: "vx0", mtu: 1_450, namespace: "/x/n-app", ...vxlan }]);
  const link = { index: 1, mac: "", mtu: 1_450, isUp: true, kind: "" };
  const links = [
    { ...link, name: "br0" },
    { ...link, name: "vx0", vxlan },
  ];
  expect(planOverlaySetup(settings, self, { namespace: "/x/n-app", links })).toEqual({
    tunnel: [],
    vxlans: { host: "vx0" },
    before: [],
    host: [],
    after: [],
  });
  const moved = planOverlaySetup(settings, { ...self, dataPathAddress: "192.0.2.9" }, { namespace: "/x/n-app", links });
  expect(moved.before).toEqual([{ do: "deleteLink", link: "vx0" }]);
  expect(moved.host).toHaveLength(1);
});
