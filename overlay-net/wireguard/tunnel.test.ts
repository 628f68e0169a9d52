import { expect, test } from "vitest";
import type { PeerEncryption } from "../../model/network/encryption.ts";
import { asId } from "../../model/shared/id.ts";
import type { PeerItem } from "../../model/task/assignment.ts";
import { buildWireguardPeers, diffConfig, parseDump, type WireguardConfig } from "./config.ts";
import { isNextToRotate } from "./tunnel.ts";

function node(slice: number, overrides: Partial<PeerEncryption> = {}, dataPathAddress = `192.0.2.${slice}`): PeerItem {
  const wireguard = { publicKey: `key${slice}`, ...overrides };
  return { kind: "peer", nodeId: asId(`n${slice}`), slice, dataPathAddress, wireguard };
}

function buildConfig(...nodes: PeerItem[]): WireguardConfig {
  const local = { port: 4790, translatedTo: "203.0.113.1", getPresharedKey: () => "shared" };
  return { privateKey: "private", port: 4790, peers: buildWireguardPeers(nodes, local) };
}

const learned = parseDump("private\tpublic\t4790\toff\nkey2\tshared\t203.0.113.9:61000\t240.0.0.2/32\t17\t0\t0\t25\n");

test("chooses a peer's WireGuard endpoint based on its NAT router", () => {
  const translated = [node(3, { translatedTo: "203.0.113.1" }), node(4, { translatedTo: "203.0.113.9" })];
  expect(buildConfig(node(2), ...translated, node(5, {}, "fd00::5")).peers.map(({ endpoint }) => endpoint)).toEqual([
    "192.0.2.2:4790",
    "192.0.2.3:4790",
    "203.0.113.9:4790",
    "[fd00::5]:4790",
  ]);
});

test("replaces the endpoint that WireGuard has learned for a peer only when the peer's configured address changes", () => {
  const before = buildConfig(node(2));
  expect(diffConfig(learned, before)).toEqual({ text: "", removedKeys: [] });
  expect(diffConfig(learned, buildConfig(node(2, { publicKey: "next" })), before)).toEqual({
    text: expect.stringMatching(/next.*Endpoint = 203.0.113.9:61000.*Keepalive = 25/s),
    removedKeys: ["key2"],
  });
  expect(diffConfig(learned, buildConfig(node(2, {}, "192.0.2.99")), before).text).toContain("192.0.2.99:4790");
});

test("does not let a node take over a tunnel address by reporting another node's key", () => {
  expect(buildConfig(node(2), node(300, { publicKey: "key2" })).peers).toMatchObject([
    { publicKey: "key2", allowedIps: "240.0.0.2/32,240.0.1.44/32" },
  ]);
});

test("rotates keys one node at a time without waiting for offline nodes", () => {
  const nodes = [node(1, { generation: 1 }), node(2), node(3, { generation: 0 }), node(4, { generation: 0 })];
  expect([3, 4].map((slice) => isNextToRotate(slice, nodes, 1))).toEqual([true, false]);
});
