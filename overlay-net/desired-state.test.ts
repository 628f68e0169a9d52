import { describe, expect, test } from "vitest";
import { SkeinError } from "../model/shared/error.ts";
import { asId } from "../model/shared/id.ts";
import { type AssignmentItem, type Assignments, getItemKey, type TaskItem } from "../model/task/assignment.ts";
import { getContainerNetworking } from "./container-networking.ts";
import { computeDesiredState, type DesiredDataPlane } from "./desired-state.ts";
import { getForwardingDeniedResponse } from "./dns/answer.ts";
import { buildZone, lookUpAddresses, lookUpPointer } from "./dns/zone.ts";
import { getMeshPeers, planMeshSetup } from "./mesh/links.ts";
import { buildHostRules } from "./nft/host-rules.ts";
import { buildVipRules, getVirtualServices } from "./nft/vip-rules.ts";

/*
 * A three-node cluster as seen by node 1. It is the fixture for testing the pure functions that turn assignments into
 * kernel state.
 */

const app = asId<"network">("n-app");
const back = asId<"network">("n-back");

const web1: TaskItem = {
  kind: "task",
  id: asId("t-web1"),
  serviceId: asId("s-web"),
  serviceName: "web",
  serviceLabels: {},
  slot: 1,
  ...{
    spec: { ContainerSpec: { Image: "x" }, ForceUpdate: 0, Runtime: "container" },
    desiredState: "running",
    ports: [],
  },
  attachments: [
    { networkId: back, address: "10.0.2.10/24", aliases: [] },
    { networkId: app, address: "10.0.1.10/24", aliases: [] },
  ],
  gatewayAddress: "10.200.1.10",
};
const job: TaskItem = {
  ...web1,
  id: asId("t-job"),
  gatewayAddress: "10.200.1.11",
  attachments: [{ networkId: back, address: "10.0.2.11/24", aliases: [] }],
};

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
  { kind: "peer", nodeId: asId("n1"), slice: 1, dataPathAddress: "192.0.2.1" },
  { kind: "peer", nodeId: asId("n2"), slice: 2, dataPathAddress: "192.0.2.2" },
  { kind: "peer", nodeId: asId("n3"), slice: 254, dataPathAddress: "192.0.2.3" },
  web1,
  job,
  {
    kind: "network",
    id: app,
    name: "app",
    vni: 4_097,
    subnet: "10.0.1.0/24",
    gateway: "10.0.1.1",
    internal: false,
    labels: {},
    options: {},
  },
  {
    kind: "network",
    id: back,
    name: "back",
    vni: 4_098,
    subnet: "10.0.2.0/24",
    gateway: "10.0.2.1",
    internal: true,
    labels: { team: "x" },
    options: { "com.docker.network.driver.mtu": "1300" },
  },
  endpoint("t-web1", "n1", "10.0.1.10"),
  endpoint("t-web2", "n2", "10.0.1.11"),
  {
    kind: "service",
    networkId: app,
    serviceId: asId("s-web"),
    names: ["web", "www"],
    virtualIp: "10.0.1.100",
    backends: [
      { taskId: asId("t-web1"), address: "10.0.1.10", names: ["web.1.t-web1"] },
      { taskId: asId("t-web2"), address: "10.0.1.11", names: ["web.2.t-web2"] },
    ],
  },
  {
    kind: "service",
    networkId: app,
    serviceId: asId("s-idle"),
    names: ["idle"],
    virtualIp: "10.0.1.101",
    backends: [],
  },
  {
    kind: "service",
    networkId: back,
    serviceId: asId("s-rr"),
    names: ["rr"],
    backends: [{ taskId: asId("t-rr"), address: "10.0.2.30", names: ["rr.1.t-rr"] }],
  },
  {
    kind: "port",
    protocol: "tcp",
    publishedPort: 8_080,
    mode: "ingress",
    serviceId: asId("s-web"),
    backends: [
      { taskId: asId("t-web1"), address: "10.200.1.10", port: 80 },
      { taskId: asId("t-web2"), address: "10.200.2.10", port: 80 },
    ],
  },
  { kind: "port", protocol: "udp", publishedPort: 53, mode: "ingress", serviceId: asId("s-idle"), backends: [] },
];
const assignments = toAssignments(items);
const desired = buildDesired(assignments);

describe("desired state", () => {
  test("returns undefined until the node has received its own settings", () => {
    expect(computeDesiredState(toAssignments(items.slice(1)), 1_500)).toBeUndefined();
    const nowhere = items.map(
      (item): AssignmentItem => (item.kind === "self" ? { ...item, dataPathAddress: "" } : item),
    );
    expect(computeDesiredState(toAssignments(nowhere), 1_500)).toBeUndefined();
  });

  test("excludes the local node from the peers and remote endpoints", () => {
    expect(desired.peers.map((peer) => peer.nodeId)).toEqual(["n2", "n3"]);
    expect(desired.networks.get(app)?.remotes).toEqual([{ address: "10.0.1.11", dataPathAddress: "192.0.2.2" }]);
  });

  test("defaults a network's MTU to the largest value that fits in the tunnel", () => {
    expect([app, back].map((id) => buildDesired(assignments, 9_000).networks.get(id)?.mtu)).toEqual([8_950, 1_300]);
  });

  test("generates no nftables rules for assignments without an address", () => {
    const blank = items.map((item): AssignmentItem => {
      if (item.kind === "peer") return { ...item, dataPathAddress: "" };
      if (item.kind === "task") return { ...item, gatewayAddress: "" };
      if (item.kind !== "port") return item;
      return { ...item, backends: item.backends.map((backend) => ({ ...backend, address: "" })) };
    });
    expect(buildDesired(toAssignments(blank))).toMatchObject({
      peers: [],
      tasks: [],
      ports: [{ backends: [] }, { backends: [] }],
    });
  });

  test("blocks a task's outbound traffic only if all of its networks are internal", () => {
    expect(desired.tasks.map((task) => task.confined)).toEqual([false, true]);
  });
});

describe("host rules", () => {
  const rules = buildHostRules(desired);

  test("balances a published port across its tasks' mesh addresses", () => {
    expect(rules).toContain(
      "chain port-tcp-8080 { meta l4proto tcp " +
        "dnat ip addr . port to numgen random mod 2 map { 0 : 10.200.1.10 . 80, 1 : 10.200.2.10 . 80 }; " +
        "meta l4proto tcp dnat to 10.200.1.10:80; }",
    );
    expect(rules).toContain("add element ip skein published { tcp . 8080 : goto port-tcp-8080 }");
  });

  test("restricts a published port to its configured addresses", () => {
    const on = ["127.0.0.1", "10.0.0.0/8", "10.1.0.0/16"];
    const some = items.map((item): AssignmentItem => (item.kind === "port" ? { ...item, on } : item));
    expect(buildHostRules(buildDesired(toAssignments(some)))).toContain(
      "chain port-tcp-8080 { ip daddr 127.0.0.1 goto only-port-tcp-8080; ip daddr 10.0.0.0/8 goto only-port-tcp-8080; " +
        "ip daddr 10.1.0.0/16 goto only-port-tcp-8080; }",
    );
  });

  test("adds no rule for a port without ready tasks", () => {
    expect(rules).not.toContain("port-udp-53");
  });

  test("maps each peer's MAC address to the packet mark for replies to that peer", () => {
    expect(rules).toContain("elements = { 02:ee:00:00:00:02 : 0x5c020000, 02:ee:00:00:00:fe : 0x5cfe0000 };");
  });

  test("supports more than 256 nodes", () => {
    const peers = [
      ...desired.peers,
      { kind: "peer", nodeId: asId<"node">("n4"), slice: 1_027, dataPathAddress: "192.0.2.4" } as const,
    ];
    const large = buildHostRules({ ...desired, peers });
    expect(large).toContain("02:ee:00:00:04:03 : 0x40030000 };");
    expect(large).toContain("ip daddr { 10.200.0.0/16, 10.204.0.0/16 } iifname");
    expect(large).toContain("192.0.2.4 . 10.204.3.0/24");
    expect(rules).toContain("ip daddr 10.200.0.0/16 iifname");
  });

  test("fills the nftables sets for hairpin NAT, internal-only tasks and tasks that share a network", () => {
    expect(rules).toContain("elements = { 10.200.1.10 . 10.200.1.10, 10.200.1.11 . 10.200.1.11 };");
    expect(rules).toContain("set confined { type ipv4_addr; elements = { 10.200.1.11 }; }");
    expect(rules).toContain("set on-4098 { type ipv4_addr; elements = { 10.200.1.10, 10.200.1.11 }; }");
    expect(rules).not.toContain("on-4097");
  });

  test("generates a ruleset with balanced braces for arbitrary assignments", () => {
    for (const some of [items, items.slice(0, 1), items.slice(0, 4)]) {
      const text = buildHostRules(buildDesired(toAssignments(some)));
      expect(text.split("{").length).toBe(text.split("}").length);
      expect(text).not.toContain("elements = {  }");
    }
  });
});

describe("rules inside a container", () => {
  test("builds a container's rules only from the services on the container's networks", () => {
    const rules = buildVipRules(getVirtualServices(desired.networks, [app]));
    expect(rules).toContain("dnat to numgen random mod 2 map { 0 : 10.0.1.10, 1 : 10.0.1.11 };");
    expect(rules).toContain("add element ip skein services { 10.0.1.100 : goto to-10-0-1-100 }");
    expect(rules).toContain("set empty { type ipv4_addr; elements = { 10.0.1.101 }; }");
    expect(buildVipRules(getVirtualServices(desired.networks, [back]))).not.toContain("10.0.1.");
  });

  test("uses no random backend selection for a service with a single backend", () => {
    const single = items.map(
      (item): AssignmentItem => (item.kind === "service" ? { ...item, backends: item.backends.slice(0, 1) } : item),
    );
    expect(buildVipRules(getVirtualServices(buildDesired(toAssignments(single)).networks, [app]))).toContain(
      "{ dnat to 10.0.1.10; }",
    );
  });
});

describe("mesh", () => {
  const emptyMesh = { link: undefined, routes: [], blackholes: [], rules: [], replyRoutes: [] };
  const vxlan = { vni: 4_095, local: "192.0.2.1", port: 4_789 };
  const route = { isBlackhole: false, table: 254, link: 9, via: undefined };
  const built = {
    link: { name: "mesh0", index: 9, mac: "02:ee:00:00:00:01", mtu: 1_450, isUp: true, kind: "vxlan", vxlan },
    routes: [
      { ...route, to: "10.200.2.0/24", via: "10.200.2.1" },
      { ...route, to: "10.200.254.0/24", via: "10.200.254.1" },
    ],
    blackholes: [{ ...route, to: "10.200.1.0/24", isBlackhole: true }],
    rules: [
      { priority: 5_078, mask: 0xe0000000, table: 0 },
      { priority: 5_079, mask: 0xe0000000, table: 254 },
      { priority: 5_080, mask: 0xffff0000, table: 50_770_002 },
      { priority: 5_080, mask: 0xffff0000, table: 50_770_254 },
      { priority: 5_081, mask: 0xe0000000, table: 0 },
    ],
    replyRoutes: [
      { ...route, to: "default", via: "10.200.2.1", table: 50_770_002 },
      { ...route, to: "default", via: "10.200.254.1", table: 50_770_254 },
    ],
  };
  const up = { do: "up", link: "mesh0" };
  const peerRule = { priority: 5_080, mask: 0xffff0000, family: 4 };
  const anyReply = { do: "addRule", mark: 0x40000000, mask: 0xe0000000, family: 4 };
  const replyRouting = [
    { do: "replaceRoute", to: "default", via: "10.200.2.1", link: "mesh0", table: 50_770_002 },
    { do: "addRule", ...peerRule, mark: 0x5c020000, table: 50_770_002 },
    { do: "replaceRoute", to: "default", via: "10.200.254.1", link: "mesh0", table: 50_770_254 },
    { do: "addRule", ...peerRule, mark: 0x5cfe0000, table: 50_770_254 },
    { ...anyReply, priority: 5_081, isBlackhole: true },
    { ...anyReply, priority: 5_079, from: "mesh0", table: 254 },
    { ...anyReply, priority: 5_078, unmarkedGoto: 5_081 },
  ];
  const peerRoutes = [
    { do: "replaceRoute", to: "10.200.2.0/24", via: "10.200.2.1", link: "mesh0" },
    { do: "replaceRoute", to: "10.200.254.0/24", via: "10.200.254.1", link: "mesh0" },
  ];

  test("sets up the mesh from scratch, and plans no further changes once it exists", () => {
    expect(planMeshSetup(desired, 1_450, emptyMesh)).toEqual([
      { do: "addVxlan", link: "mesh0", mac: "02:ee:00:00:00:01", group: 78, mtu: 1_450, ...vxlan },
      { do: "addAddress", link: "mesh0", address: "10.200.1.1/32" },
      up,
      { do: "addBlackhole", to: "10.200.1.0/24" },
      ...peerRoutes,
      ...replyRouting,
    ]);
    expect(planMeshSetup(desired, 1_450, built)).toEqual([]);
  });

  test("restores the configuration that a network manager removed", () => {
    const left = { ...built, link: { ...built.link, isUp: false }, routes: [], rules: [], replyRoutes: [] };
    expect(planMeshSetup(desired, 1_450, left)).toEqual([up, ...peerRoutes, ...replyRouting]);
  });

  test("removes stale routes", () => {
    const observed = {
      ...built,
      routes: [...built.routes, { ...route, to: "10.200.9.0/24", via: "10.200.9.1" }],
      blackholes: [...built.blackholes, { ...route, to: "10.200.7.0/24" }, { ...route, to: "10.9.0.0/24" }],
    };
    expect(planMeshSetup(desired, 1_450, observed)).toEqual([
      { do: "deleteBlackhole", to: "10.200.7.0/24" },
      { do: "deleteRoute", to: "10.200.9.0/24", link: "mesh0" },
    ]);
  });

  test("removes a departed node's routing rule and routing table", () => {
    const left = { ...route, to: "default", via: "10.200.9.1", table: 50_770_009 };
    const rules = [...built.rules, { ...peerRule, table: left.table }, { ...peerRule, table: 100 }];
    expect(planMeshSetup(desired, 1_450, { ...built, rules, replyRoutes: [...built.replyRoutes, left] })).toEqual([
      { do: "deleteRule", ...peerRule, mark: 0x5c090000, table: left.table },
      { do: "deleteRoute", to: "default", via: left.via, link: "mesh0", table: left.table },
    ]);
  });

  test("adds a neighbour entry and a tunnel for each peer", () => {
    expect(getMeshPeers(desired)[1]).toEqual({
      address: "10.200.254.1",
      mac: "02:ee:00:00:00:fe",
      tunnel: "192.0.2.3",
    });
  });
});

describe("DNS names", () => {
  const zone = buildZone(desired);
  const lookUp = (name: string, client = "10.200.1.10") => lookUpAddresses(zone, client, name);

  test.each([
    ["web", ["10.0.1.100"]],
    ["WWW.", ["10.0.1.100"]],
    ["web.app", ["10.0.1.100"]],
    ["tasks.www", ["10.0.1.10", "10.0.1.11"]],
    ["web.2.t-web2", ["10.0.1.11"]],
    ["tasks.idle", []],
    ["rr", ["10.0.2.30"]],
    ["example.org", undefined],
    ["web.back", undefined],
  ])("resolves the DNS name %s", (name, addresses) => {
    expect(lookUp(name)).toEqual(addresses);
  });

  test("resolves only the names on the client's networks", () => {
    expect(lookUp("web", "10.200.1.11")).toBeUndefined();
    expect(lookUp("rr", "10.200.1.11")).toEqual(["10.0.2.30"]);
    expect(lookUp("rr", "10.200.1.99")).toBeUndefined();
  });

  test("resolves virtual IPs and task addresses back to names", () => {
    expect(lookUpPointer(zone, "10.200.1.10", "100.1.0.10.in-addr.arpa")).toBe("web.app");
    expect(lookUpPointer(zone, "10.200.1.10", "11.1.0.10.in-addr.arpa.")).toBe("web.2.t-web2.app");
    expect(lookUpPointer(zone, "10.200.1.11", "100.1.0.10.in-addr.arpa")).toBeUndefined();
  });
});

test("forwards external queries only for tasks that are allowed to use the host's nameservers", () => {
  const ContainerSpec = { ...job.spec.ContainerSpec, DNSConfig: { Nameservers: ["9.9.9.9"] } };
  const named = {
    ...web1,
    id: asId<"task">("t-n"),
    gatewayAddress: "10.200.1.12",
    spec: { ...job.spec, ContainerSpec },
  };
  const zone = buildZone(buildDesired(toAssignments([...items, named])));
  const codes = ["10.200.1.10", "10.200.1.11", "10.200.1.12"].map(
    (client) => getForwardingDeniedResponse(zone, client, () => false)?.code,
  );
  expect(codes).toEqual([undefined, "unknownName", "refused"]);
  expect(zone.self).toBe("10.200.1.1");
});

describe("container network configuration", () => {
  test("lists the task's overlay networks before the gateway network", () => {
    const { attachments, dns } = getContainerNetworking(web1, assignments);
    expect(attachments.map(({ network, address }) => [network.name, address, network.internal])).toEqual([
      ["back", "10.0.2.10", true],
      ["app", "10.0.1.10", false],
    ]);
    expect(attachments[0]?.network).toMatchObject({
      driver: "skein",
      ipamDriver: "skein",
      subnet: "10.0.2.0/24",
      gateway: "10.0.2.1",
      options: { "skein.network": "n-back", "skein.vni": "4098", "com.docker.network.driver.mtu": "1300" },
      labels: { team: "x", "skein.network": "n-back" },
    });
    expect(dns).toEqual(["10.200.1.1"]);
  });

  test("routes egress through the first non-internal network", () => {
    const given = web1.attachments.map((attachment) =>
      attachment.networkId === app ? { ...attachment, driverOptions: { a: "b" } } : attachment,
    );
    const { attachments } = getContainerNetworking({ ...web1, attachments: given }, assignments);
    expect(attachments.map(({ driverOptions }) => driverOptions)).toEqual([
      { "skein.interface": "eth" },
      { a: "b", "skein.interface": "eth1", "skein.mesh-address": "10.200.1.10" },
    ]);
  });

  test("appends the gateway network when a task has only internal networks", () => {
    expect(getContainerNetworking(job, assignments).attachments[1]).toMatchObject({
      network: { name: "skein_gateway", subnet: "10.200.1.0/24", options: { "skein.slice": "1" } },
      address: "10.200.1.11",
      driverOptions: { "skein.interface": "eth1" },
    });
  });

  test("gives a standalone container its own gateway network", () => {
    const standalone = { ...job, spec: { ...job.spec, Runtime: "attachment" as const } };
    const getGateway = (task: typeof job) => getContainerNetworking(task, assignments).attachments.at(-1);
    const [shared, dedicated] = [getGateway(job), getGateway(standalone)];
    expect(dedicated?.network.name).toBe(`skein_gateway_${job.id}`);
    expect(dedicated).toEqual({
      ...shared,
      network: { ...shared?.network, name: dedicated?.network.name, labels: dedicated?.network.labels },
    });
  });

  test("uses the default bridge for a task with no networks and no published ports", () => {
    const alone = { ...web1, attachments: [] };
    expect(getContainerNetworking(alone, assignments)).toMatchObject({
      attachments: [{ network: { name: "bridge", driver: "bridge" }, address: "" }],
      dns: [],
      gateway: { network: { name: "skein_gateway" }, address: "10.200.1.10" },
    });
    const ports = [{ Protocol: "tcp", TargetPort: 80, PublishedPort: 80, PublishMode: "ingress" }] as const;
    expect(getContainerNetworking({ ...alone, ports }, assignments)).toMatchObject({
      attachments: [{ network: { name: "skein_gateway" }, address: "10.200.1.10" }],
      dns: ["10.200.1.1"],
    });
  });

  test("renames a network whose name is reserved by the engine", () => {
    expect(getEngineName("bridge")).toBe("bridge_n-back");
    expect(getEngineName("skein_gateway")).toBe("skein_gateway_n-back");
  });

  test("attaches no other networks to a task on a predefined network", () => {
    const host = items.map(
      (item): AssignmentItem => (item.kind === "network" ? { ...item, name: "host", vni: 0 } : item),
    );
    const given = job.attachments.map((attachment) => ({ ...attachment, driverOptions: { a: "b" } }));
    expect(getContainerNetworking({ ...job, attachments: given }, toAssignments(host))).toMatchObject({
      attachments: [{ network: { name: "host" }, driverOptions: { a: "b" } }],
      dns: [],
    });
  });

  test("throws when a required assignment is missing", () => {
    const unknown = toAssignments(items.filter((item) => item.kind !== "network"));
    expect(() => getContainerNetworking(job, unknown)).toThrow("network n-back not found");
    expect(() => getContainerNetworking(job, new Map())).toThrow(SkeinError);
  });
});

function getEngineName(name: string): string | undefined {
  const all = items.map((item): AssignmentItem => (item.kind === "network" ? { ...item, name } : item));
  return getContainerNetworking(job, toAssignments(all)).attachments[0]?.network.name;
}

function endpoint(task: string, node: string, address: string): AssignmentItem {
  const dataPathAddress = node === "n1" ? "192.0.2.1" : "192.0.2.2";
  return { kind: "endpoint", networkId: app, taskId: asId(task), nodeId: asId(node), address, dataPathAddress };
}

function toAssignments(list: readonly AssignmentItem[]): Assignments {
  return new Map(list.map((item) => [getItemKey(item), item]));
}

function buildDesired(set: Assignments, mtu = 1_500): DesiredDataPlane {
  const found = computeDesiredState(set, mtu);
  if (found === undefined) throw new Error("the fixture has no self item");
  return found;
}
