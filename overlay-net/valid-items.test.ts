import fc from "fast-check";
import { expect, test } from "vitest";
import { asId } from "../model/shared/id.ts";
import { type AssignmentItem, type Assignments, getItemKey, type PeerItem } from "../model/task/assignment.ts";
import { computeDesiredState } from "./desired-state.ts";
import { getOverlayPeers, overlayLinks, planOverlaySetup } from "./links/overlay.ts";
import { diffPeerTable } from "./links/peer-table.ts";
import { getMeshPeers, meshLinks, planMeshSetup } from "./mesh/links.ts";
import { encodeChange } from "./netlink/change.ts";
import { buildHostRules } from "./nft/host-rules.ts";
import { buildVxlanSenderAllowRules } from "./nft/tunnel-rules.ts";
import { buildVipRules, getVirtualServices } from "./nft/vip-rules.ts";
import type { InvalidItemReporter } from "./valid-items.ts";

const networkId = asId<"network">("n-app");
const serviceId = asId<"service">("s-web");
const backends = [10, 11].map((host) => ({ taskId: asId<"task">(`t${host}`), host }));

/** One item of each kind, as assigned to node 1 of three. */
const items: readonly AssignmentItem[] = [
  {
    kind: "self",
    nodeId: asId("n1"),
    hostname: "n1",
    slice: 1,
    dataPathAddress: "192.0.2.1",
    meshPool: "10.200.0.0/16",
    dataPathPort: 4_789,
    wantedRole: "worker",
  },
  peer(2),
  peer(3),
  {
    kind: "network",
    id: networkId,
    name: "app",
    vni: 4_097,
    subnet: "10.0.1.0/24",
    gateway: "10.0.1.1",
    internal: true,
    labels: {},
    options: { "com.docker.network.driver.mtu": "1300" },
  },
  {
    kind: "endpoint",
    networkId,
    taskId: asId("t11"),
    nodeId: asId("n2"),
    address: "10.0.1.11",
    dataPathAddress: "192.0.2.2",
  },
  {
    kind: "service",
    networkId,
    serviceId,
    names: ["web", "www"],
    virtualIp: "10.0.1.100",
    isSticky: true,
    backends: backends.map(({ taskId, host }) => ({ taskId, address: `10.0.1.${host}`, names: [`web.${host}`] })),
  },
  {
    kind: "port",
    protocol: "tcp",
    publishedPort: 8_080,
    mode: "ingress",
    serviceId,
    on: ["10.0.0.0/8"],
    backends: backends.map(({ taskId, host }) => ({ taskId, address: `10.200.1.${host}`, port: 80 })),
  },
  ...backends.map(
    ({ taskId, host }): AssignmentItem => ({
      kind: "task",
      id: taskId,
      serviceId,
      serviceName: "web",
      serviceLabels: {},
      slot: 1,
      ports: [],
      spec: { ContainerSpec: { Image: "x" }, ForceUpdate: 0, Runtime: "container" },
      desiredState: "running",
      ...{
        attachments: [
          { networkId, address: `10.0.1.${host}/24`, aliases: [] },
          { networkId: asId("bridge"), address: "", aliases: [] },
        ],
        gatewayAddress: `10.200.1.${host}`,
      },
    }),
  ),
];

const baseline = buildAllRules(items);
const address = String.raw`\d+\.\d+\.\d+\.\d+`;
/** Values that may legitimately replace a token of the baseline script. */
const allowedTokens = [
  ...[String.raw`\d+`, "0x[0-9a-f]{8}", "[0-9a-f]{2}(:[0-9a-f]{2}){5}", String.raw`:?${address}(/\d+|:\d+)?`],
  ...[String.raw`(only-)?port-(tcp|udp|sctp)-\d+`, String.raw`@?on-\d+`, String.raw`to(-\d+){4}`],
];
const other = new RegExp(`^(${allowedTokens.join("|")})$`);

test("does not let any field value inject tokens into the generated scripts", () => {
  const start = fc.constantFrom("", "10.0.1.3", "192.0.2.0/24", "tcp", "n-app", "1500");
  const text = fc.tuple(start, fc.string({ unit: "binary" })).map((parts) => `${parts.join("")}\nevil`);
  const location = fc.constantFrom(
    ...items.flatMap((item, index) => findLeafPaths(item).map((path) => ({ index, path }))),
  );
  const known = new Set(tokenize(baseline));
  fc.assert(
    fc.property(location, text, fc.oneof(fc.double(), fc.integer()), ({ index, path }, someText, someNumber) => {
      const made = buildAllRules(
        items.map((item, at) => (at === index ? withValueAt(item, path, { someText, someNumber }) : item)),
      );
      expect(tokenize(made).filter((text) => !known.has(text) && !other.test(text))).toEqual([]);
    }),
    { numRuns: 500 },
  );
});

test("skips only the node that has an invalid address", () => {
  const bad = { ...peer(4), dataPathAddress: "192.0.2.4\nflush ruleset" };
  const messages: string[] = [];
  expect(buildAllRules([...items, bad], (message) => messages.push(message))).toBe(baseline);
  expect(messages).toEqual([
    'ignoring peer n4 in the data plane: "192.0.2.4\\nflush ruleset" is not a valid host address',
  ]);
});

test("skips only the invalid field of an assignment, such as an out-of-range MTU", () => {
  const messages: string[] = [];
  const bad = items.map((item): AssignmentItem => {
    if (item.kind === "network") return { ...item, options: { "com.docker.network.driver.mtu": "1e9" } };
    if (item.kind !== "port") return item;
    return {
      ...item,
      on: ["here", "10.0.0.0/8"],
      backends: [...item.backends, ...item.backends.slice(0, 1).map((backend) => ({ ...backend, port: 0 }))],
    };
  });
  const desired = computeDesiredState(toAssignments(bad), 1_500, (message) => messages.push(message));
  expect(desired?.ports).toEqual(items.filter((item) => item.kind === "port"));
  expect(desired?.networks.get(networkId)?.mtu).toBe(1_450);
  expect(messages).toEqual([
    'ignoring the MTU of network n-app in the data plane: "1000000000" is not an MTU from 68 to 65535',
    'ignoring an address of port tcp 8080 in the data plane: "here" is not an IPv4 address or subnet',
    'ignoring a task of port tcp 8080 in the data plane: "0" is not a port',
  ]);
});

function peer(number: number): PeerItem {
  return { kind: "peer", nodeId: asId(`n${number}`), slice: number, dataPathAddress: `192.0.2.${number}` };
}

function toAssignments(list: readonly AssignmentItem[]): Assignments {
  return new Map(list.map((item) => [getItemKey(item), item]));
}

/**
 * Returns all nftables rules that a fresh host would get for these assignments. Also checks that the link changes can
 * be encoded.
 */
function buildAllRules(list: readonly AssignmentItem[], reportInvalid?: InvalidItemReporter): string {
  const desired = computeDesiredState(toAssignments(list), 1_500, reportInvalid);
  if (desired === undefined) return "";
  const emptyMesh = { link: undefined, routes: [], blackholes: [], rules: [], replyRoutes: [] };
  const empty = { neighbours: new Map(), tunnels: new Map(), bridged: new Set<string>() };
  const overlays = [...desired.networks.values()].flatMap((network) => {
    const setup = planOverlaySetup(network, desired.self, { namespace: `/run/${network.id}`, links: [] });
    const peers = diffPeerTable(empty, getOverlayPeers(network.remotes), overlayLinks);
    return [...setup.before, ...setup.host, ...setup.tunnel, ...setup.after, ...peers];
  });
  const mesh = [...planMeshSetup(desired, 1_450, emptyMesh), ...diffPeerTable(empty, getMeshPeers(desired), meshLinks)];
  const numbers = { indexOf: () => 1, getDescriptor: () => 1 };
  for (const change of [...mesh, ...overlays]) encodeChange(change, 1, numbers);
  return [
    ...[buildVxlanSenderAllowRules({ ...desired, attached: [] }), buildHostRules(desired)],
    buildVipRules(getVirtualServices(desired.networks, [...desired.networks.keys()])),
  ].join("\n");
}

function tokenize(text: string): readonly string[] {
  return text.split(/[\s{};,"]+/);
}

type Path = readonly string[];

/**
 * Returns the paths of all string and number fields in an assignment. `kind` is excluded because it determines which
 * checks apply.
 */
function findLeafPaths(value: object): readonly Path[] {
  return Object.entries(value).flatMap(([key, inner]: [string, unknown]): readonly Path[] => {
    if (key === "kind" || typeof inner === "boolean") return [];
    if (typeof inner !== "object" || inner === null) return [[key]];
    return findLeafPaths(inner).map((path) => [key, ...path]);
  });
}

function withValueAt<Value extends object>(
  value: Value,
  [key = "", ...rest]: Path,
  to: { readonly someText: string; readonly someNumber: number },
): Value {
  const copy = structuredClone(value);
  const inner: unknown = Reflect.get(copy, key);
  if (typeof inner === "object" && inner !== null) Reflect.set(copy, key, withValueAt(inner, rest, to));
  else Reflect.set(copy, key, typeof inner === "number" ? to.someNumber : to.someText);
  return copy;
}
