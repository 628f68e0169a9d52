import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { Network, NetworkSpec } from "../../../model/network/network.ts";
import { findUnmetRequirements, getNetworkRequirements } from "../../../model/network/requirements.ts";
import { validateNetworkSpec } from "../../../model/parse/network-spec.ts";
import type { NetworkAttachmentConfig } from "../../../model/service/spec.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId } from "../../../model/shared/id.ts";
import { convertNetwork } from "../../api/convert/network.ts";
import { buildIngressItems } from "../../assign/shared-items.ts";
import { joinCommand, TestLeader } from "../../plan/scenario/leader.ts";
import { networkSpec, serviceSpec } from "../../plan/scenario/spec.ts";

type Configs = NetworkSpec["IPAM"]["Config"];

function submit(harness: TestLeader, command: Command): string {
  const [result] = harness.turn([command]).results;
  if (result instanceof SkeinError) throw result;
  return result?.id ?? "";
}

function create(harness: TestLeader, Config: Configs, more: Partial<NetworkSpec> = {}): Network {
  const spec = { ...networkSpec("net", ["attachable"]), IPAM: { Driver: "default", Config }, ...more };
  validateNetworkSpec(spec);
  return assertPresent(harness.state.get("network", submit(harness, { kind: "createNetwork", spec })), "the network");
}

function withNode(harness: TestLeader, name: string, able: { readonly hasIpv6?: boolean } = {}): TestLeader {
  const join = joinCommand(name, name.startsWith("m") ? "manager" : "worker");
  const description = { ...assertPresent(join.description, "a description"), ...able };
  if (harness.state.node(join.nodeId) === undefined) submit(harness, { ...join, description });
  harness.observe({ kind: "nodeStatus", nodeId: join.nodeId, state: "ready", message: "", description });
  return harness;
}

function upgraded(): TestLeader {
  return withNode(new TestLeader(), "m1", { hasIpv6: true });
}

function addresses({ state }: TestLeader): readonly string[] {
  return [...state.tasks()]
    .flatMap(({ attachments }) => attachments.map((attachment) => `${attachment.address} ${attachment.ipv6Address}`))
    .sort();
}

test("allocates non-overlapping IPv6 unique local subnets", () => {
  const harness = upgraded();
  const [first, second] = ["a", "b"].map((Name) => create(harness, [], { Name, EnableIPv6: true }).ipv6?.subnet ?? "");
  expect(first).toMatch(/^fd\w\w:\w+:\w+:1::\/64$/);
  expect(second).toBe(first?.replace(":1::", ":2::"));
  expect(() => create(harness, [{ Subnet: first ?? "" }])).toThrow("overlaps");
});

test("accepts a spec with only an IPv6 subnet", () => {
  expect(convertNetwork(create(upgraded(), [{ Subnet: "FD00:0::/64", IPRange: "fd00::1:0/112" }]))).toMatchObject({
    EnableIPv6: true,
    IPAM: {
      Config: [{ Subnet: "10.0.1.0/24" }, { Subnet: "fd00::/64", IPRange: "fd00::1:0/112", Gateway: "fd00::1" }],
    },
  });
});

test("skips reserved IPv6 addresses during allocation", () => {
  const harness = upgraded();
  const ipv6 = { Subnet: "fd00::/64", Gateway: "fd00::3", AuxiliaryAddresses: { printer: "fd00:0::5" } };
  create(harness, [ipv6, { Subnet: "10.1.0.0/29" }, { Subnet: "10.2.0.0/28" }]);
  submit(harness, { kind: "createService", spec: serviceSpec("web", ["network=net", "replicas=3"]) });
  expect(addresses(harness)).toEqual(["10.1.0.4/29 fd00::4/64", "10.1.0.6/29 fd00::6/64", "10.2.0.2/28 fd00::a/64"]);
  expect(() => create(harness, [{ Subnet: "10.2.0.0/24" }], { Name: "other" })).toThrow("overlaps");
});

test.each<[string, Configs, Partial<NetworkSpec>?]>([
  ["did you mean fd00::/64", [{ Subnet: "fd00::1/64" }]],
  ["invalid CIDR address", [{ Subnet: "fd00::/129" }]],
  ["use /120 or larger", [{ Subnet: "fd00::/121" }]],
  ["reserved address range", [{ Subnet: "fe80::/64" }]],
  ["overlaps", [{ Subnet: "fd73::/16" }]],
  ["overlaps", [{ Subnet: "10.1.0.0/16" }, { Subnet: "10.1.2.0/24" }]],
  ["at most one IPv6 subnet", [{ Subnet: "fd00::/64" }, { Subnet: "fd01::/64" }]],
  ["IPAM.Config.Gateway", [{ Subnet: "fd00::/64", Gateway: "10.0.0.1" }]],
  ["gateway fd01::1 is not a host address", [{ Subnet: "fd00::/64", Gateway: "fd01::1" }]],
  ["is not inside", [{ Subnet: "fd00::/64", IPRange: "fd01::/80" }]],
  ["at least 1280", [], { EnableIPv6: true, Options: { "com.docker.network.driver.mtu": "1279" } }],
  ["not supported on the ingress network", [], { EnableIPv6: true, Ingress: true, Attachable: false }],
])("rejects invalid subnet settings with the error: %s", (text, configs, more = {}) => {
  expect(() => create(upgraded(), configs, more)).toThrow(text);
});

test("--ip6 also assigns the corresponding IPv4 address", () => {
  const harness = upgraded();
  create(harness, [{ Subnet: "fd00::/64", Gateway: "fd00::fe" }]);
  create(harness, [], { Name: "plain" });
  const nodeId = assertPresent([...harness.state.nodes()][0], "a node").id;
  const attach = (wanted: Partial<NetworkAttachmentConfig>): string =>
    submit(harness, { kind: "attach", nodeId, networks: [{ Target: "net", ...wanted }] });
  attach({ IPv6Address: "fd00::10" });
  expect(addresses(harness)).toEqual(["10.0.1.16/24 fd00::10/64"]);
  expect(() => attach({ IPv6Address: "fd00::10" })).toThrow("already in use");
  expect(() => attach({ IPv6Address: "fd00::fe" })).toThrow("already in use");
  expect(() => attach({ IPv6Address: "fd00::ff" })).toThrow("choose an address from fd00::1 to fd00::fe");
  expect(() => attach({ IPv6Address: "fd00::11", Address: "10.0.1.11" })).toThrow("requires --ip 10.0.1.17");
  expect(() => attach({ IPv6Address: "fd00::11", Target: "plain" })).toThrow("IPv6 is not enabled on network");
});

test.each(["overlay", "macvlan"])("rejects --ip with an auxiliary address of a %s network", (Driver) => {
  const harness = upgraded();
  create(harness, [{ Subnet: "10.9.0.0/24", AuxiliaryAddresses: { printer: "10.9.0.7" } }], { Driver });
  const nodeId = assertPresent([...harness.state.nodes()][0], "a node").id;
  const networks = [{ Target: "net", Address: "10.9.0.7" }];
  expect(() => submit(harness, { kind: "attach", nodeId, networks })).toThrow("already in use");
});

test.each([
  ["network=net", "direct"],
  ["network=net skein.publish-ipv6=relay", "relay"],
  ["network=inner", undefined],
  ["network=net,bridge", undefined],
])(
  "selects the IPv6 publishing mode from the networks and labels of a service (service %s, mode %s)",
  (args, variant) => {
    const harness = upgraded();
    create(harness, [], { EnableIPv6: true });
    create(harness, [], { Name: "inner", EnableIPv6: true, Internal: true });
    submit(harness, { kind: "createService", spec: serviceSpec("web", ["port=80:80", ...args.split(" ")]) });
    const items = [...harness.state.services()].flatMap((service) => buildIngressItems(harness.state, service));
    expect(items.map(({ ipv6 }) => ipv6)).toEqual([variant]);
  },
);

test.each([
  ["fd00::/64", ["m1"]],
  ["10.2.0.0/24", ["m1", "w2"]],
])("schedules tasks only on nodes that support the network's second subnet (%s)", (Subnet, nodes) => {
  const harness = withNode(upgraded(), "w2", { hasIpv6: false });
  create(harness, [{ Subnet: "10.1.0.0/24" }, { Subnet }]);
  submit(harness, { kind: "createService", spec: serviceSpec("web", ["network=net", "replicas=6"]) });
  expect(new Set([...harness.state.tasks()].map(({ nodeId }) => nodeId))).toEqual(new Set(nodes));
});

test.each([
  ["fd99::1", 1_349, [expect.stringContaining("need 1350")]],
  ["fd99::1", 1_350, []],
  ["10.99.0.1", 1_280, []],
])("checks a node's path MTU for dual-stack networks (address %s, MTU %d)", (dataPathAddress, pathMtu, lacks) => {
  const harness = upgraded();
  const Networks = [{ Target: create(harness, [], { EnableIPv6: true }).id }];
  const needs = getNetworkRequirements({ ...serviceSpec("web", []).TaskTemplate, Networks }, harness.state);
  const node = assertPresent(harness.state.get("node", "m1"), "the node");
  const description = { ...assertPresent(node.description, "a description"), pathMtu };
  expect(findUnmetRequirements(needs, { ...node, dataPathAddress, description })).toEqual(lacks);
});

test("reuses the subnets of a removed network that still has tasks only if the user requests those subnets", () => {
  const harness = upgraded();
  const Config = [{ Subnet: "10.0.1.0/24" }, { Subnet: "10.84.2.0/24" }, { Subnet: "fd00:84::/64" }];
  const removed = create(harness, Config);
  const service = submit(harness, { kind: "createService", spec: serviceSpec("web", ["network=net"]) });
  submit(harness, { kind: "removeService", id: asId(service) });
  submit(harness, { kind: "removeNetwork", id: removed.id });
  expect(create(harness, [], { Name: "automatic" }).subnet).toBe("10.0.2.0/24");
  const { subnet, morePools, ipv6 } = removed;
  expect(create(harness, Config)).toMatchObject({ subnet, morePools, ipv6 });
  expect(harness.state.network(removed.id)).toBeDefined();
});
