import { expect, test } from "vitest";
import { asId } from "../../model/shared/id.ts";
import type { PortItem, SelfItem } from "../../model/task/assignment.ts";
import {
  createStaleContainerFlowFilter,
  createStaleHostFlowFilter,
  onlyAddsBackends,
  removesBackend,
} from "./udp-flow.ts";

const self: SelfItem = {
  kind: "self",
  nodeId: asId("n1"),
  hostname: "n1",
  slice: 1,
  dataPathAddress: "192.0.2.1",
  meshPool: "10.200.0.0/16",
  dataPathPort: 4_789,
  wantedRole: "worker",
};
const syslog = makePort(514, ["10.200.1.5", "10.200.2.5"]);

test.each([
  ["to a ready task is not stale", 514, "10.200.2.5:5140", false],
  ["to a removed task is stale", 514, "10.200.3.5:5140", true],
  ["to the service's previous target port is stale", 514, "10.200.2.5:514", true],
  ["to a port that is no longer published is stale", 515, "10.200.2.5:5140", true],
  ["that started before any backend was ready is stale", 514, "192.0.2.1:514", true],
  ["to a host process is not stale", 123, "192.0.2.1:123", false],
  ["to a port published by Docker itself is not stale", 53, "172.17.0.2:53", false],
])("on the host, a UDP flow %s", (_, port, backend, expected) => {
  const [address = "", backendPort] = backend.split(":");
  const isStale = createStaleHostFlowFilter({ self, peers: [], ports: [syslog] }, new Set(["127.0.0.1", "192.0.2.1"]));
  expect(isStale({ address: "192.0.2.1", port, backend: address, backendPort: Number(backendPort) })).toBe(expected);
});

test("ignores outbound flows that are only routed through the host, on any port", () => {
  const isStale = createStaleHostFlowFilter({ self, peers: [], ports: [syslog] }, new Set(["192.0.2.1"]));
  expect(isStale({ address: "192.0.2.9", port: 514, backend: "192.0.2.9", backendPort: 514 })).toBe(false);
});

test("never treats a container's flow as stale unless its destination is a virtual IP", () => {
  const isStale = createStaleContainerFlowFilter([
    makeService("10.0.1.100", ["10.0.1.10"]),
    makeService("10.0.1.101", []),
  ]);
  expect(isStale({ address: "10.0.1.100", backend: "10.0.1.10" })).toBe(false);
  expect(isStale({ address: "10.0.1.100", backend: "10.0.1.11" })).toBe(true);
  expect(isStale({ address: "10.0.1.101", backend: "10.0.1.11" })).toBe(true);
  expect(isStale({ address: "127.0.0.11", backend: "127.0.0.11" })).toBe(false);
});

test("detects whether a change to a container's services removes a backend", () => {
  const [one, two] = [makeService("10.0.1.100", ["10.0.1.10"]), makeService("10.0.1.100", ["10.0.1.10", "10.0.1.11"])];
  expect(removesBackend([one], [two, makeService("10.0.1.101", ["10.0.1.12"])])).toBe(false);
  expect(removesBackend([two], [one])).toBe(true);
});

test.each([
  ["one more task", [["10.0.1.100", 1]], [["10.0.1.100", 2]], true],
  ["no change", [["10.0.1.100", 1]], [["10.0.1.100", 1]], true],
  ["the first task", [["10.0.1.100", 0]], [["10.0.1.100", 1]], false],
  ["one task fewer", [["10.0.1.100", 2]], [["10.0.1.100", 1]], false],
  ["a different service", [["10.0.1.100", 1]], [["10.0.1.101", 1]], false],
  [
    "one more service",
    [["10.0.1.100", 1]],
    [
      ["10.0.1.100", 1],
      ["10.0.1.101", 1],
    ],
    false,
  ],
])(
  "allows a rule update to be delayed only if it changes nothing except adding backends to services that already have backends (%s: from %j to %j)",
  (_, before, after, expected) => {
    const addresses = ["10.0.1.10", "10.0.1.11"];
    const services = (list: typeof before) =>
      list.map(([address, count]) => makeService(String(address), addresses.slice(0, Number(count))));
    expect(onlyAddsBackends(services(before), services(after))).toBe(expected);
  },
);

function makePort(publishedPort: number, addresses: readonly string[]): PortItem {
  const backends = addresses.map((address) => ({ taskId: asId<"task">(address), address, port: 5_140 }));
  return { kind: "port", protocol: "udp", publishedPort, mode: "ingress", serviceId: asId("s-log"), backends };
}

function makeService(address: string, addresses: readonly string[]) {
  return { address, backends: addresses.map((backend) => ({ address: backend })) };
}
