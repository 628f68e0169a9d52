import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import type { Command, CommandResult } from "../../model/cluster/command.ts";
import type { NetworkSpec } from "../../model/network/network.ts";
import type { PortConfig, ServiceSpec } from "../../model/service/spec.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { asId } from "../../model/shared/id.ts";
import { joinCommand, nodeStatus, TestLeader } from "../plan/scenario/leader.ts";
import { networkSpec, serviceSpec } from "../plan/scenario/spec.ts";

function outcome(harness: TestLeader, command: Command): string | CommandResult | undefined {
  const [result] = harness.turn([command]).results;
  return result instanceof SkeinError ? `${result.http} ${result.clientText}` : result;
}

function createNetwork(part: Partial<NetworkSpec>): string | CommandResult | undefined {
  return outcome(new TestLeader(), { kind: "createNetwork", spec: { ...networkSpec("net", []), ...part } });
}

test("creates a cluster with its default networks and first node", () => {
  const { state } = new TestLeader();
  const networks = [...state.networks()].map(({ spec, kind, vni, subnet, gateway }) => [
    spec.Name,
    kind,
    vni,
    subnet,
    gateway,
  ]);
  expect(networks).toEqual([
    ["ingress", "ingress", 4096, "10.0.0.0/24", "10.0.0.1"],
    ["bridge", "predefined", 0, "", ""],
    ["host", "predefined", 0, "", ""],
    ["none", "predefined", 0, "", ""],
  ]);
  expect([...state.nodes()].map(({ slice: nodeIndex, role, manager }) => [nodeIndex, role, manager])).toEqual([
    [1, "manager", { raftId: 1, address: "m1" }],
  ]);
});

test.each<[string, Partial<NetworkSpec>, string]>([
  ["another driver", { Driver: "weave" }, "400 rpc error: code = InvalidArgument desc = network driver weave has no"],
  [
    "an unsupported IPAM driver",
    { IPAM: { Driver: "dhcp", Config: [] } },
    "501 IPAM driver dhcp is not supported by this version",
  ],
  [
    "a subnet that is already in use",
    { IPAM: { Driver: "", Config: [{ Subnet: "10.200.3.0/24" }] } },
    "400 rpc error: code = InvalidArg",
  ],
  [
    "a gateway outside its subnet",
    { IPAM: { Driver: "", Config: [{ Gateway: "10.9.9.9" }] } },
    "400 rpc error: code = InvalidArg",
  ],
  [
    "an IP range outside its subnet",
    { IPAM: { Driver: "", Config: [{ Subnet: "10.64.0.0/16", IPRange: "172.16.0.0/24" }] } },
    "400 rpc error: code = InvalidArgument desc = IPRange 172.16.0.0/24 is not inside 10.64.0.0/16",
  ],
  [
    "the mesh's VNI",
    { Options: { "com.docker.network.driver.overlay.vxlanid_list": "4095" } },
    "400 rpc error: code = InvalidArgument desc = VXLAN identifier 4095",
  ],
  [
    "a taken VNI",
    { Options: { "com.docker.network.driver.overlay.vxlanid_list": "4096" } },
    "400 rpc error: code = InvalidArgument desc = VXLAN identifier 4096 is used by another network",
  ],
])("rejects a network with %s", (_, part, expected) => {
  expect(createNetwork(part)).toContain(expected);
});

test("attaches a standalone container only if the network is attachable", () => {
  const harness = new TestLeader();
  const attach = (Target: string) => outcome(harness, { kind: "attach", nodeId: asId("m1"), networks: [{ Target }] });
  harness.mustRun({ kind: "createNetwork", spec: networkSpec("closed", []) });
  harness.mustRun({ kind: "createNetwork", spec: networkSpec("open", ["attachable"]) });
  expect(attach("closed")).toBe("403 network closed not manually attachable");
  expect(attach("nowhere")).toBe("500 network nowhere not found");
  expect(attach("open")).toMatchObject({ warnings: [] });
});

test("gives a standalone container its requested address if that address is free", () => {
  const harness = new TestLeader();
  harness.mustRun({ kind: "createNetwork", spec: networkSpec("open", ["attachable", "subnet=10.9.0.0/24"]) });
  const attach = (Address: string) =>
    outcome(harness, { kind: "attach", nodeId: asId("m1"), networks: [{ Target: "open", Address }] });
  expect(attach("10.9.0.77")).toMatchObject({ warnings: [] });
  expect([...harness.state.tasks()].flatMap((task) => task.attachments)).toMatchObject([{ address: "10.9.0.77/24" }]);
  expect(attach("10.9.0.77")).toBe("409 address 10.9.0.77 of network open is already in use");
  expect(attach("10.9.0.1")).toBe("409 address 10.9.0.1 of network open is already in use");
  expect(attach("10.8.0.5")).toContain("--ip 10.8.0.5 is not a host address in subnet 10.9.0.0/24");
  expect(attach("nonsense")).toContain("nonsense");
});

test("names the standalone container that blocks a network's removal", () => {
  const harness = new TestLeader();
  harness.mustRun({ kind: "createNetwork", spec: networkSpec("open", ["attachable"]) });
  const { id } = assertPresent(harness.state.networkByName("open"), "the network");
  const networks = [{ Target: id, Aliases: ["guest"] }];
  harness.mustRun({ kind: "attach", nodeId: asId("m1"), networks });
  const removed = outcome(harness, { kind: "removeNetwork", id });
  expect(removed).toContain("network open is in use by container guest on node m1");
});

test.each<[string, (harness: TestLeader, spec: ServiceSpec) => ServiceSpec, string]>([
  ["an unknown secret", (_, spec) => withFiles(spec, { Secrets: ["a"] }), "secret not found: a"],
  ["unknown secrets", (_, spec) => withFiles(spec, { Secrets: ["a", "b"] }), "secrets not found: a, b"],
  ["an unknown config", (_, spec) => withFiles(spec, { Configs: ["c"] }), "config not found: c"],
  [
    "a secret reference with the wrong name",
    (harness, spec) => {
      harness.mustRun({ kind: "createSecret", spec: { Name: "key", Labels: {}, Data: "eA==" } });
      const [key] = harness.state.secrets();
      return serviceSpec("web", [`secret=${key?.id}:lock`], spec);
    },
    "secret not found: lock",
  ],
  ["unknown configs", (_, spec) => withFiles(spec, { Configs: ["c", "d"] }), "configs not found: c, d"],
  [
    "a published port but no ingress network",
    (harness, spec) => {
      const ingress = assertPresent(harness.state.networkByName("ingress"), "ingress");
      harness.mustRun({ kind: "removeNetwork", id: ingress.id });
      return serviceSpec("web", ["port=80:80"], spec);
    },
    "service needs ingress network, but no ingress network is present",
  ],
])("rejects a service with %s", (_, change, reason) => {
  const harness = new TestLeader();
  const spec = change(harness, serviceSpec("web", []));
  const before = harness.state.index;
  expect(outcome(harness, { kind: "createService", spec })).toMatch(
    new RegExp(`^400 rpc error: code = (InvalidArgument|FailedPrecondition) desc = ${reason}$`),
  );
  expect(harness.state.index).toBe(before);
});

test("rejects a published port that the cluster itself uses", () => {
  const harness = new TestLeader();
  harness.mustRun({ kind: "setManager", nodeId: asId("m1"), manager: { raftId: 1, address: "192.168.0.1:2377" } });
  const create = (published: number, part: Partial<PortConfig>) => {
    const port: PortConfig = {
      Protocol: "tcp",
      TargetPort: 80,
      PublishedPort: published,
      PublishMode: "ingress",
      ...part,
    };
    return outcome(harness, {
      kind: "createService",
      spec: { ...serviceSpec("web", []), EndpointSpec: { Ports: [port] } },
    });
  };
  const rejection = (port: number): string => {
    return `400 rpc error: code = InvalidArgument desc = port '${port}' is reserved for cluster communication: publish a different port`;
  };
  expect(create(2377, {})).toBe(rejection(2377));
  expect(create(2377, { PublishMode: "host" })).toBe(rejection(2377));
  expect(create(4789, { Protocol: "udp" })).toBe(rejection(4789));
  expect(create(4789, {})).toMatchObject({ warnings: [] });
});

test("rejects publishing a port that a host process already uses", () => {
  const harness = new TestLeader();
  const listens = (name: string, listening: readonly number[]): void => {
    const description = { ...assertPresent(joinCommand(name, "worker").description, "a description"), listening };
    harness.turn([], [{ kind: "nodeStatus", nodeId: asId(name), state: "ready", message: "", description }]);
  };
  for (const name of ["w1", "w2", "w3", "w4"]) {
    harness.mustRun(joinCommand(name, "worker"));
    listens(name, [22]);
  }
  const create = (name: string, ...args: readonly string[]) => {
    return outcome(harness, { kind: "createService", spec: serviceSpec(name, args) });
  };
  const update = (name: string, ...args: readonly string[]) => {
    const { id, meta } = assertPresent(harness.state.serviceByName(name), name);
    const call = {
      kind: "updateService",
      id,
      version: meta.version,
      registryAuthFrom: "spec",
      rollback: false,
    } as const;
    return outcome(harness, { ...call, spec: serviceSpec(name, args) });
  };
  const rejection =
    "port '22' is in use by a host process on w1, w2, w3 and 1 more, and that process would stop receiving connections";
  expect(create("git", "port=22:22")).toContain(rejection);
  expect(create("git", "port=22:22", "skein.take-ports=true")).toMatchObject({ warnings: [] });
  expect(create("web", "port=80:80")).toMatchObject({ warnings: [] });
  // A service keeps its published port even if another process starts listening on it.
  listens("w1", [22, 80]);
  expect(update("web", "port=80:80", "image=web:2")).toMatchObject({ warnings: [] });
  expect(create("other", "port=80:80:host")).toContain("port '80' is already in use by service 'web'");
});

test("passes network driver options to the task's attachment", () => {
  const harness = new TestLeader();
  harness.mustRun({ kind: "createNetwork", spec: networkSpec("one", []) });
  const Networks = [{ Target: "one", DriverOpts: { a: "b" } }];
  const [old, spec] = [serviceSpec("old", []), serviceSpec("web", [])];
  harness.mustRun({ kind: "createService", spec: { ...old, Networks } });
  harness.mustRun({ kind: "createService", spec: { ...spec, TaskTemplate: { ...spec.TaskTemplate, Networks } } });
  const tasks = [...harness.state.tasks()];
  expect(tasks.map(({ attachments }) => attachments.map(({ driverOptions }) => driverOptions))).toEqual([
    [{ a: "b" }],
    [{ a: "b" }],
  ]);
});

function withFiles(
  spec: ServiceSpec,
  names: { readonly Secrets?: readonly string[]; readonly Configs?: readonly string[] },
) {
  const file = (name: string) => ({ File: { Name: name, UID: "0", GID: "0", Mode: 0o444 } });
  const Secrets = (names.Secrets ?? []).map((name) => ({ SecretID: name, SecretName: name, ...file(name) }));
  const Configs = (names.Configs ?? []).map((name) => ({ ConfigID: name, ConfigName: name, ...file(name) }));
  const ContainerSpec = { ...spec.TaskTemplate.ContainerSpec, Secrets, Configs };
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } };
}

test("honors a network's requested VNI, gateway, IP range and auxiliary addresses", () => {
  const harness = new TestLeader();
  const Config = [
    {
      Subnet: "10.7.0.0/24",
      Gateway: "10.7.0.254",
      IPRange: "10.7.0.8/29",
      AuxiliaryAddresses: { printer: "10.7.0.9" },
    },
  ];
  const Options = { "com.docker.network.driver.overlay.vxlanid_list": "7000", encrypted: "false" };
  harness.mustRun({
    kind: "createNetwork",
    spec: { ...networkSpec("net", []), Options, IPAM: { Driver: "default", Config } },
  });
  harness.mustRun({ kind: "createService", spec: serviceSpec("web", ["replicas=9", "network=net"]) });
  const network = harness.state.networkByName("net");
  expect([network?.vni, network?.gateway]).toEqual([7000, "10.7.0.254"]);
  const attachments = [...harness.state.tasks()].flatMap((task) => task.attachments.map(({ address }) => address));
  expect(attachments.sort()).toEqual(["10", "11", "12", "13", "14", "15"].map((byte) => `10.7.0.${byte}/24`));
});

test("`swarm update` applies only valid changes to the spec and tokens", () => {
  const harness = new TestLeader();
  const update = (Name: string, version: number): Command => {
    const spec = harness.state.cluster()?.spec;
    if (spec === undefined) throw new Error("no cluster");
    return { kind: "updateCluster", version, spec: { ...spec, Name }, newTokens: { worker: "SWMTKN-new" } };
  };
  const version = harness.state.cluster()?.meta.version ?? 0;
  expect(outcome(harness, update("other", version))).toBe(
    "400 rpc error: code = InvalidArgument desc = modification of cluster name is not allowed",
  );
  expect(outcome(harness, update("default", version - 1))).toBe(
    "500 rpc error: code = Unknown desc = update out of sequence",
  );
  expect(outcome(harness, update("default", version))).toEqual({ warnings: [] });
  expect(harness.state.cluster()?.joinTokens).toEqual({ worker: "SWMTKN-new", manager: "" });
});

test("keeps a service's registry credentials across updates", () => {
  const harness = new TestLeader();
  const spec = serviceSpec("web", []);
  harness.mustRun({ kind: "createService", spec, registryAuth: "one" });
  const update = (registryAuthFrom: "spec" | "previous-spec", registryAuth?: string): string | undefined => {
    const service = harness.state.serviceByName("web");
    const base = { kind: "updateService", spec, registryAuthFrom, rollback: false } as const;
    const which = { id: asId<"service">(service?.id ?? ""), version: service?.meta.version ?? 0 };
    harness.mustRun({ ...base, ...which, ...(registryAuth === undefined ? {} : { registryAuth }) });
    return harness.state.serviceByName("web")?.registryAuth;
  };
  expect([update("spec"), update("spec", "two"), update("previous-spec")]).toEqual(["one", "two", "one"]);
});

test.each([
  ["web:1", "web:2", "two"],
  ["web:1", "docker.io/library/web:2", "two"],
  ["one.example/web:1", "two.example/web:1", "one"],
  ["localhost/web:1", "web:1", "one"],
])(
  "uses the newest credentials for the image's registry after a rollback (images %s and %s)",
  (previous, image, expected) => {
    const harness = new TestLeader();
    const imaged = (name: string) => serviceSpec("web", [`image=${name}`]);
    harness.mustRun({ kind: "createService", spec: imaged(previous), registryAuth: "one" });
    const update = (rollback: boolean, registryAuth?: string): string | undefined => {
      const { id, meta } = assertPresent(harness.state.serviceByName("web"), "web");
      const command = { kind: "updateService", id, version: meta.version, spec: imaged(image) } as const;
      harness.mustRun({ ...command, registryAuthFrom: "spec", rollback, ...(registryAuth && { registryAuth }) });
      return harness.state.serviceByName("web")?.registryAuth;
    };
    expect([update(false, "two"), update(true), update(true)]).toEqual(["two", expected, "two"]);
  },
);

test("allows only label changes in a secret update", () => {
  const harness = new TestLeader();
  const spec = { Name: "key", Labels: {}, Data: "eA==", Templating: { Name: "golang" } };
  harness.mustRun({ kind: "createSecret", spec });
  const [secret] = harness.state.secrets();
  const update = (part: object): ReturnType<typeof outcome> =>
    outcome(harness, {
      kind: "updateSecret",
      id: asId(secret?.id ?? ""),
      version: secret?.meta.version ?? 0,
      spec: { ...spec, ...part },
    });
  expect(update({ Data: "eQ==" })).toBe(
    "400 rpc error: code = InvalidArgument desc = only updates to Labels are allowed",
  );
  expect(update({ Name: "other" })).toContain("only updates to Labels are allowed");
  expect(update({ Templating: undefined, Data: undefined, Labels: { a: "b" } })).toEqual({ warnings: [] });
  expect([...harness.state.secrets()][0]?.spec).toEqual({ ...spec, Labels: { a: "b" } });
  expect(update({})).toContain("update out of sequence");
});

test("reports missing objects as not found", () => {
  const harness = new TestLeader();
  for (const kind of ["removeService", "removeNetwork", "removeSecret", "removeConfig"] as const) {
    expect(outcome(harness, { kind, id: asId<never>("nothing") })).toMatch(/^404 \w+ nothing not found$/);
  }
});

test("extends the routing mesh into the next free /16 and reserves that range", () => {
  const harness = new TestLeader();
  const subnet = (Subnet: string) => ({
    ...networkSpec("net", []),
    Name: Subnet,
    IPAM: { Driver: "", Config: [{ Subnet }] },
  });
  harness.mustRun({ kind: "createNetwork", spec: subnet("10.201.7.0/24") });
  const join = (number: number) =>
    harness.mustRun({
      kind: "joinNode",
      nodeId: asId<"node">(`w${number}`),
      role: "worker",
      availability: "active",
      dataPathAddress: "192.168.3.4",
    });
  for (let number = 2; number <= 300; number += 1) join(number);
  const getNodeIndex = (number: number) => harness.state.node(asId(`w${number}`))?.slice;
  expect([getNodeIndex(2), getNodeIndex(255), getNodeIndex(256), getNodeIndex(300)]).toEqual([2, 255, 512, 556]);
  const refused = (text: string) => outcome(harness, { kind: "createNetwork", spec: subnet(text) });
  expect(refused("10.202.9.0/24")).toContain("Pool overlaps with other one on this address space");
  expect(refused("10.200.9.0/24")).toContain("Pool overlaps with other one on this address space");
  expect(refused("10.203.9.0/24")).toMatchObject({ warnings: [] });
});

test("does not duplicate a node that repeats its join request", () => {
  const harness = new TestLeader();
  const join = {
    kind: "joinNode",
    nodeId: asId<"node">("w1"),
    role: "worker",
    availability: "active",
    dataPathAddress: "192.168.3.4",
  } as const;
  harness.mustRun(join);
  const nodeIndex = harness.state.node(asId("w1"))?.slice;
  harness.mustRun({ ...join, dataPathAddress: "192.168.3.5" });
  expect([nodeIndex, harness.state.node(asId("w1"))?.slice, harness.state.node(asId("w1"))?.dataPathAddress]).toEqual([
    2,
    2,
    "192.168.3.5",
  ]);
});

test("marks a removed node's tasks as orphaned and records the reason", () => {
  const harness = new TestLeader();
  harness.mustRun(joinCommand("w1", "worker"));
  harness.observe(nodeStatus(asId("w1"), "ready"));
  harness.mustRun({ kind: "createService", spec: serviceSpec("web", ["constraint=node.hostname==w1"]) });
  harness.observe(nodeStatus(asId("w1"), "down"));
  harness.mustRun({ kind: "removeNode", id: asId("w1"), force: false });
  const orphans = [...harness.state.tasks()].filter(({ status }) => status.state === "orphaned");
  expect(orphans.map(({ status }) => status.message)).toEqual(["Task belonged to a node that has been deleted"]);
});
