import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { asId } from "../../model/shared/id.ts";
import {
  type AssignmentItem,
  getItemKey,
  type NetworkItem,
  type PortItem,
  type SelfItem,
} from "../../model/task/assignment.ts";
import { computeDesiredState, type DesiredDataPlane } from "../desired-state.ts";
import { needsIpv6Routing, raiseMeshMtuForIpv6 } from "../mesh/ipv6.ts";
import { getRelayedPorts } from "../mesh/relayed-ports.ts";
import { buildHostRules6 } from "../nft/host-rules6.ts";
import { createIpv6Mapper, mapToIpv4, toIpv6MeshAddress } from "./dual-stack.ts";

const self: SelfItem = {
  kind: "self",
  nodeId: asId("n"),
  hostname: "n",
  wantedRole: "worker",
  meshPool: "10.200.0.0/16",
  slice: 1,
  dataPathPort: 4_789,
  dataPathAddress: "10.99.0.1",
};
const network: NetworkItem = {
  kind: "network",
  id: asId("net"),
  name: "net",
  vni: 4_097,
  internal: false,
  labels: {},
  options: {},
  subnet: "10.9.0.0/24",
  gateway: "10.9.0.1",
  morePools: [{ subnet: "10.1.0.0/29", gateway: "10.1.0.1" }],
  ipv6: { subnet: "fd00::/64", gateway: "fd00::1", first: "fd00::1:0" },
};
const backend = { taskId: asId<"task">("t"), address: "10.200.2.2", port: 80 };
const port: PortItem = {
  kind: "port",
  protocol: "tcp",
  publishedPort: 80,
  mode: "ingress",
  serviceId: asId("s"),
  backends: [backend],
};

function desired(items: readonly AssignmentItem[], mtu = 1_500): DesiredDataPlane {
  return assertPresent(
    computeDesiredState(new Map([self, ...items].map((item) => [getItemKey(item), item])), mtu),
    "a desired state",
  );
}

test("maps IPv4 addresses to IPv6 addresses consecutively across all subnets", () => {
  const [ipv4, ipv6] = [
    ["10.9.0.255", "10.1.0.0", "10.1.0.7"],
    ["fd00::1:ff", "fd00::1:100", "fd00::1:107"],
  ];
  expect(ipv4.map(createIpv6Mapper(network))).toEqual(ipv6);
  expect(ipv6.map((address) => mapToIpv4(network, address))).toEqual(ipv4);
  for (const outside of ["fd00::ffff", "fd00::1:108", "fd01::1:5"]) expect(mapToIpv4(network, outside)).toBeUndefined();
});

test("routes IPv6 on a node only when a task or published port needs IPv6", () => {
  expect(
    needsIpv6Routing(
      desired([
        { ...port, ipv6: "relay" },
        { ...network, internal: true },
      ]),
    ),
  ).toBe(false);
  expect(needsIpv6Routing(desired([network]))).toBe(true);
  expect(needsIpv6Routing(desired([{ ...port, ipv6: "direct", backends: [] }]))).toBe(true);
});

test("keeps IPv6 interfaces at an MTU of 1280 even when the path MTU is smaller", () => {
  expect(desired([network], 1_280).networks.get(network.id)?.mtu).toBe(1_280);
  expect([desired([network]), desired([port])].map((state) => raiseMeshMtuForIpv6(state, 1_230))).toEqual([
    1_280, 1_230,
  ]);
});

test("sends IPv6 clients only to dual-stack tasks when a service also has IPv4-only tasks", () => {
  const backends = [backend, { ...backend, address: "10.200.2.3", hasIpv6: true } as const];
  expect(buildHostRules6(desired([{ ...port, ipv6: "direct", backends }]))).toContain(
    "dnat to [fd73:6b65:696e::ac8:203]:80;",
  );
});

const all = ["::1", "fd98::1", "fd99::1"];
test.each<[Partial<PortItem>, string, readonly string[]]>([
  [{}, "10.99.0.1", []],
  [{}, "fd99::1", all],
  [{ ipv6: "relay" }, "10.99.0.1", all],
  [{ ipv6: "direct" }, "fd99::1", ["::1"]],
  [{ on: ["10.0.0.0/8", "fd98::/64"] }, "10.99.0.1", ["fd98::1"]],
  [{ ipv6: "relay", on: ["127.0.0.1"] }, "fd99::1", []],
  [{ ipv6: "relay", backends: [] }, "fd99::1", []],
  [{ ipv6: "relay", protocol: "sctp" }, "fd99::1", []],
])(
  "chooses the addresses on which the IPv6 relay listens (port: %j, node: %s, addresses: %j)",
  (overrides, dataPathAddress, addresses) => {
    const relayed = getRelayedPorts(
      desired([
        { ...self, dataPathAddress },
        { ...port, ...overrides },
      ]),
      () => [...all, toIpv6MeshAddress("10.200.1.1")],
    );
    expect(relayed.map(({ address }) => address)).toEqual(addresses);
  },
);
