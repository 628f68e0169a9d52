import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import { listIngressNodes } from "../../../model/http/ingress-node.ts";
import { type EncryptionPhase, getVni, type NodeEncryption } from "../../../model/network/encryption.ts";
import { getEncryptionStatus } from "../../../model/network/encryption-progress.ts";
import type { Network } from "../../../model/network/network.ts";
import { versionLabel } from "../../../model/node/node.ts";
import { getUnreachableReason, type MeshReachability } from "../../../model/node/reachability.ts";
import { parseDescription } from "../../../model/parse/node-message.ts";
import { asId } from "../../../model/shared/id.ts";
import { isAssigned, isDesiredAlive } from "../../../model/task/task.ts";
import { token } from "../../../overlay-net/nft/script.ts";
import { Assigner } from "../../assign/assigner.ts";
import { encryption as feature } from "../../features/encryption/feature.ts";
import { collectEvidence } from "../../plan/condition-evidence.ts";
import { joinCommand, TestLeader } from "../../plan/scenario/leader.ts";
import { networkSpec, serviceSpec } from "../../plan/scenario/spec.ts";
import { apply } from "../../store/state.ts";
import { managerFeatures } from "../test/features.ts";

const capableNode = { problem: "" };
const incapableNode = { problem: "install it" };
const getKey = (byte: number): string => Buffer.alloc(32, byte).toString("base64");

class Swarm extends TestLeader {
  readonly olderNodes = new Set<string>();
  readonly reach = new Map<string, MeshReachability>();

  /** Makes the nodes report that they have applied the phase. Returns the cluster's phase after that. */
  confirm(phase: EncryptionPhase, ...names: string[]): EncryptionPhase | undefined {
    for (const name of names) this.node(name, { ...capableNode, phase });
    return this.encryption?.phase;
  }

  get problems() {
    return feature.findClusterProblems?.(this.state, this.now) ?? [];
  }

  get alerts(): readonly string[] {
    return this.problems.map(({ cause }) => cause);
  }

  /** Omitting `encryption` simulates a node that runs an older version. */
  node(name: string, encryption?: NodeEncryption, address = "192.168.1.1"): this {
    const command = joinCommand(name, name.startsWith("m") ? "manager" : "worker", ["192.168.0.0/16"]);
    // The nodes p1, p2 and so on have public addresses.
    const join = name.startsWith("p") ? { ...command, dataPathAddress: `203.0.113.${name.slice(1)}` } : command;
    const engineLabels = this.olderNodes.has(name) ? { [versionLabel]: "0.4.0" } : {};
    const meshReach = this.reach.get(name);
    const description = {
      ...assertPresent(join.description, "a description"),
      ...(meshReach && { meshReach }),
      engineLabels,
      ...(encryption && { encryption }),
    };
    if (this.state.node(join.nodeId) === undefined) this.mustRun({ ...join, description });
    this.observe({ kind: "nodeStatus", nodeId: join.nodeId, state: "ready", message: "", address, description });
    return this;
  }

  network(name: string, Options: Labels = { encrypted: "" }, Ingress = false): Network {
    this.mustRun({ kind: "createNetwork", spec: { ...networkSpec(name, []), Options, Ingress } });
    return assertPresent(this.state.find("network", "name", name)[0], "the network");
  }

  set(Labels: Labels): this {
    const { spec, meta } = assertPresent(this.state.cluster(), "the cluster");
    this.mustRun({ kind: "updateCluster", version: meta.version, spec: { ...spec, Labels } });
    return this;
  }

  service(...args: string[]): this {
    this.mustRun({ kind: "createService", spec: serviceSpec("web", args) });
    return this;
  }

  publishUdp(PublishedPort: number, PublishMode: "ingress" | "host" = "ingress"): this {
    const Ports = [{ Protocol: "udp", TargetPort: 53, PublishedPort, PublishMode }] as const;
    this.mustRun({ kind: "createService", spec: { ...serviceSpec("dns", []), EndpointSpec: { Mode: "vip", Ports } } });
    return this;
  }

  get placed(): unknown[] {
    return [...new Set([...this.state.tasks()].filter(isDesiredAlive).map((task) => task.nodeId ?? task.status.error))];
  }

  get encryption() {
    return this.state.cluster()?.encryption;
  }
}

const swarm = (): Swarm => new Swarm().node("m1", capableNode);

test("enables encryption while at least one encrypted network exists", () => {
  const harness = swarm();
  harness.network("plain", { encrypted: "false" });
  expect(harness.encryption).toBeUndefined();
  const { id } = harness.network("secret");
  expect(harness.encryption).toMatchObject({ covers: "networks", port: 4790 });
  harness.mustRun({ kind: "removeNetwork", id });
  expect(harness.encryption?.covers).toBe("nothing");
});

test("gives encrypted networks VNIs that are invalid on older versions", () => {
  const harness = swarm();
  const [secret, plain] = [harness.network("secret"), harness.network("plain", {})];
  expect([getVni(secret), getVni(plain)]).toEqual([4097, 4098]);
  expect(() => token.vni(secret.vni)).toThrow("is not a VXLAN identifier");
});

test("encrypts only the routing mesh when the ingress network is encrypted", () => {
  const harness = swarm();
  harness.mustRun({
    kind: "removeNetwork",
    id: assertPresent(harness.state.find("network", "name", "ingress")[0], "ingress").id,
  });
  harness.network("ingress", { encrypted: "" }, true);
  expect([harness.encryption?.covers, harness.network("plain", {}).spec.Options]).toEqual(["mesh", {}]);
});

test("lets networks follow the cluster's setting", () => {
  const harness = swarm().set({ "skein.encrypt": "true" }).set({});
  expect([harness.encryption?.phase, harness.network("new", {}).spec.Options]).toEqual(["on", {}]);
  expect(() => harness.network("plain", { encrypted: "false" })).toThrow("this swarm encrypts all networks");
  expect(harness.set({ "skein.encrypt": "false" }).encryption?.covers).toBe("nothing");
});

const pair = (): Swarm => swarm().node("w1", capableNode);

test("takes each step only after every node has confirmed the previous step", () => {
  const harness = pair().set({ "skein.encrypt": "true" });
  expect(harness.encryption).toMatchObject({ phase: "probing", covers: "networks" });
  expect(harness.confirm("probing", "m1")).toBe("probing");
  harness.node("w1", { ...capableNode, phase: "probing", unreachedPeers: ["m1"] });
  expect(harness.alerts).toEqual(["node w1 does not reach m1 through WireGuard: open 4790/udp between the nodes"]);
  expect(harness.confirm("probing", "w1")).toBe("switching");
  expect([harness.confirm("switching", "m1"), harness.confirm("switching", "w1")]).toEqual(["switching", "on"]);
  expect(harness.alerts).toEqual([]);
  harness.confirm("on", "m1", "w1");
  expect(harness.set({ "skein.encrypt": "false" }).encryption?.phase).toBe("switching");
  expect([harness.confirm("switching", "m1"), harness.confirm("switching", "w1")]).toEqual(["switching", "probing"]);
  expect([harness.confirm("probing", "m1", "w1"), harness.encryption?.covers]).toEqual([undefined, "nothing"]);
});

test("waits for a node that is down when encryption is turned on, but not when it is turned off", () => {
  const harness = pair().set({ "skein.encrypt": "true" });
  harness.observe({ kind: "nodeStatus", nodeId: asId("w1"), state: "down", message: "" });
  expect([harness.confirm("probing", "m1"), harness.alerts]).toEqual([
    "probing",
    [expect.stringContaining("w1 is down")],
  ]);
  expect(getEncryptionStatus(harness.set({ "skein.encrypt": "false" }).state).State).toBe("off");
});

test("encrypts from the first packet when the second node joins over a public address", () => {
  expect(pair().encryption).toBeUndefined();
  const harness = swarm().node("p1", capableNode);
  expect(harness.encryption).toMatchObject({ phase: "on", covers: "mesh" });
  harness.mustRun({ kind: "removeNode", id: asId("p1"), force: true });
  expect(harness.encryption?.phase).toBe("on");
});

test.each([
  ["the second node of a cluster", swarm],
  ["a node of an encrypted cluster", () => swarm().node("p2", capableNode)],
])("gives %s no networked tasks until it has reached a manager through WireGuard", (_, create) => {
  const harness = create();
  harness.network("plain", {});
  harness.service("global", "network=plain");
  const report = (reach: MeshReachability) => {
    harness.reach.set("p1", reach);
    const tasks = harness.node("p1", capableNode).state.tasksOfNode(asId("p1"));
    return [tasks.filter(isAssigned).length, ...getEncryptionStatus(harness.state).WaitingFor];
  };
  const fix = "node p1 does not reach the managers through WireGuard: open 4790/udp between the nodes";
  for (const reach of ["probing", "none", "workers"] as const) expect(report(reach)).toEqual([0, fix]);
  expect(harness.encryption?.phase).toBe("on");
  expect(report("managers")).toEqual([1]);
  expect(report("none")).toEqual([1]);
});

test("probes a new manager only after it has reached the cluster through WireGuard", () => {
  const harness = swarm().set({ "skein.encrypt": "true" });
  const { told: assigned } = follow(harness);
  harness.reach.set("m2", "none");
  harness.node("m2", capableNode);
  harness.mustRun({ kind: "setManager", nodeId: asId("m2"), manager: { raftId: 2, address: "" } });
  expect(assigned("m1", "peer/m2")).not.toHaveProperty("isManager");
  harness.reach.set("m2", "managers");
  harness.node("m2", capableNode);
  expect(assigned("m1", "peer/m2")).toHaveProperty("isManager");
});

test("stops waiting for a new node when it is removed, or when encryption is turned off", () => {
  const harness = swarm();
  for (const name of ["p1", "p2"]) harness.reach.set(name, "none");
  harness.node("p1", capableNode).node("p2", capableNode);
  harness.mustRun({ kind: "removeNode", id: asId("p1"), force: true });
  expect(harness.encryption?.waitingNodes).toEqual(["p2"]);
  expect(harness.set({ "skein.encrypt": "false" }).encryption?.waitingNodes).toBeUndefined();
});

test("rejects a public node while any node lacks WireGuard, unless encryption is turned off", () => {
  expect(() => swarm().node("p1", incapableNode)).toThrow("node p1 cannot encrypt: install it");
  expect(() => pair().node("w1", incapableNode).node("p1", capableNode)).toThrow("node w1 cannot encrypt");
  const harness = swarm().set({ "skein.encrypt": "false" }).node("p1", incapableNode);
  expect([harness.encryption?.covers, harness.alerts]).toEqual(["nothing", []]);
});

test("gives the first public nodes of a private cluster no networked tasks until the cluster is encrypted", () => {
  const harness = pair().node("p1", capableNode).node("p2", capableNode);
  harness.network("plain", {});
  harness.service("global", "network=plain");
  const listNodesInUse = () =>
    [...harness.state.tasks()]
      .filter(isAssigned)
      .map(({ nodeId }) => nodeId)
      .sort();
  expect(listNodesInUse()).toEqual(["m1", "w1"]);
  expect(harness.confirm("probing", "m1", "w1", "p1", "p2")).toBe("switching");
  harness.node("p3", capableNode);
  expect(listNodesInUse()).toEqual(["m1", "w1"]);
  harness.confirm("switching", "m1", "w1", "p1", "p2", "p3");
  expect(listNodesInUse()).toEqual(["m1", "p1", "p2", "p3", "w1"]);
});

test("lets only the private nodes forward requests to published ports and routes until the cluster is encrypted", () => {
  const harness = pair().node("p1", capableNode).node("w2", capableNode);
  harness.service("port=8080:80", "skein.http.host=a.test", "skein.http.port=80");
  const assigner = new Assigner(() => harness.state, managerFeatures);
  harness.onApplied = (changes) => void assigner.onCommit(changes);
  const names = ["m1", "p1", "w1", "w2"];
  const listReceivers = (prefix: string): readonly string[] =>
    names.filter((name) =>
      assigner
        .getAssignments(asId(name))
        ?.shared.some((part) => [...part.keys()].some((key) => key.startsWith(prefix))),
    );
  const listForwarders = () => [
    listReceivers("port/"),
    listReceivers("routes/"),
    listIngressNodes(harness.state)
      .map(({ id }) => id)
      .sort(),
  ];
  expect(listForwarders()).toEqual(Array(3).fill(["m1", "w1", "w2"]));
  harness.node("p1", { ...capableNode, phase: "probing", unreachedPeers: ["m1"] });
  expect(harness.problems).toMatchObject([{ title: "Node p1 serves no traffic until the cluster is encrypted" }]);
  harness.confirm("probing", ...names);
  expect(listForwarders()).toEqual(Array(3).fill(["m1", "w1", "w2"]));
  harness.confirm("switching", ...names);
  expect(listForwarders()).toEqual(Array(3).fill(names));
});

test("names WireGuard's port when a node of an encrypted cluster is unreachable", () => {
  const node = assertPresent(
    pair()
      .node("w1", { ...capableNode, phase: "on" })
      .state.node(asId("w1")),
    "w1",
  );
  const description = { ...assertPresent(node.description, "the description"), meshReach: "none" } as const;
  for (const address of [node.dataPathAddress, "203.0.113.9"])
    expect(getUnreachableReason({ ...node, description, status: { ...node.status, address } })).toContain("4790/udp");
  expect(collectEvidence([{ ...node, description }], 0)[0]?.detail).toContain("4790/udp");
});

test("switches an existing cluster on public addresses once its last node is upgraded", () => {
  const harness = swarm().set({ "skein.encrypt": "false" });
  harness.olderNodes.add("p1");
  const { encryption: _, ...cluster } = assertPresent(harness.node("p1", capableNode).state.cluster(), "the cluster");
  const row = { ...cluster, spec: { ...cluster.spec, Labels: {} } };
  apply(harness.state, {
    index: harness.state.index + 1,
    nowMs: harness.now,
    changes: [{ table: "cluster", id: row.id, row }],
  });
  harness.changeLeader();
  expect([harness.confirm("on", "m1"), harness.alerts]).toEqual([
    undefined,
    [expect.stringContaining("older version")],
  ]);
  harness.olderNodes.clear();
  expect(harness.node("p1", capableNode).encryption?.phase).toBe("probing");
});

test.each([
  ["true", "macvlan", true],
  ["true", "ipvlan", true],
  ["true", "bridge", false],
  ["false", "macvlan", false],
])(
  "warns when an encrypted swarm cannot encrypt a new network (skein.encrypt=%s, driver %s, warns: %s)",
  (value, Driver, isWarned) => {
    const harness = swarm().set({ "skein.encrypt": value });
    const [result] = harness.turn([{ kind: "createNetwork", spec: { ...networkSpec("lan", []), Driver } }]).results;
    expect(result).toMatchObject({ warnings: isWarned ? [expect.stringContaining("is unencrypted")] : [] });
  },
);

test("changes the encryption secret only when the key generation number changes", () => {
  const harness = swarm().set({ "skein.encrypt": "true" });
  const secret = harness.encryption?.secret;
  expect(harness.set({ "skein.encryption-port": "5000" }).encryption).toMatchObject({ secret, port: 5000 });
  expect(harness.set({ "skein.encryption-generation": "1" }).encryption?.secret).not.toBe(secret);
});

test.each([
  ["skein.encrypt", "yes", "must be"],
  ["skein.encryption-port", "4789", "is not"],
  ["skein.encryption-port", "65536", "is not"],
  ["skein.encryption-generation", "-1", "is not"],
])("rejects the invalid label %s=%s", (name, value, reason) => {
  const harness = swarm();
  expect(() => harness.set({ [name]: value })).toThrow(`Labels.${name}: "${value}" ${reason}`);
  expect(harness.state.cluster()?.spec.Labels).toEqual({});
});

test("rejects conflicts between the WireGuard port and a published port", () => {
  expect(() => swarm().publishUdp(4790).network("secret")).toThrow("--encryption-port");
  expect(() => swarm().set({ "skein.encrypt": "true" }).publishUdp(4790)).toThrow("reserved for cluster communication");
});

test.each(["ingress", "host"] as const)(
  "never assigns the WireGuard port as a dynamic published port in %s mode",
  (PublishMode) => {
    const harness = swarm()
      .set({ "skein.encrypt": "true", "skein.encryption-port": "30000" })
      .publishUdp(0, PublishMode);
    expect([...harness.state.tasks()].flatMap(({ ports }) => ports)).toMatchObject([{ PublishedPort: 30_001 }]);
  },
);

test.each([incapableNode, undefined])(
  "rejects an encrypted routing mesh when a node lacks encryption support (node reports %o)",
  (reported) => {
    expect(() => swarm().node("w1", reported).set({ "skein.encrypt": "true" })).toThrow("node w1 lacks it");
    expect(() => swarm().set({ "skein.encrypt": "true" }).node("w1", reported)).toThrow("node w1 lacks it");
  },
);

test("runs tasks only on nodes that support encryption", () => {
  const harness = swarm().node("m1", incapableNode).node("w1");
  harness.network("secret");
  harness.service("replicas=3", "network=secret");
  expect(harness.placed).toEqual(["no suitable node (network features not available on 2 nodes)"]);
  expect(harness.node("w1", capableNode).placed).toEqual(["w1"]);
  expect(harness.node("m1", capableNode).node("w1").placed).toEqual(["m1"]);
});

test("requires encryption-capable nodes for all tasks while the routing mesh is encrypted", () => {
  const harness = swarm().set({ "skein.encrypt": "true" }).node("m1", incapableNode).service("replicas=1");
  expect(harness.placed).toEqual([expect.stringContaining("no suitable node")]);
  expect(harness.set({ "skein.encrypt": "false" }).placed).toEqual(["m1"]);
});

function follow(harness: Swarm) {
  const assigner = new Assigner(() => harness.state, managerFeatures);
  const urgent: boolean[] = [];
  harness.onApplied = (changes) => urgent.push(!assigner.onCommit(changes).canWait);
  const assigned = (node: string, key: string) =>
    assigner.getAssignments(asId(node))?.shared.flatMap((part) => part.get(key)?.item ?? [])[0];
  const self = (node: string) => assigner.getAssignments(asId(node))?.own.get("self");
  return { told: assigned, urgent, self };
}

test("distributes a node's new WireGuard key immediately", () => {
  const harness = swarm().node("w1", { ...capableNode, publicKey: getKey(1) }, "192.168.7.7");
  const { told: assigned, urgent } = follow(harness);
  expect(assigned("m1", "peer/w1")).toHaveProperty("wireguard", { publicKey: getKey(1), generation: 0 });
  const next = { publicKey: getKey(2), generation: 1 };
  harness.node("w1", { ...capableNode, ...next }, "203.0.113.9");
  expect(assigned("m1", "peer/w1")).toHaveProperty("wireguard", { ...next, translatedTo: "203.0.113.9" });
  expect(urgent).toEqual([true]);
  harness.observe({ kind: "nodeStatus", nodeId: asId("w1"), state: "down", message: "" });
  expect(assigned("m1", "peer/w1")).not.toHaveProperty("wireguard.generation");
});

test("validates the WireGuard public key that a node reports", () => {
  const parsed = (encryption?: unknown) => parseDescription(Buffer.from(JSON.stringify({ encryption }))).encryption;
  expect([parsed(), parsed(capableNode)]).toEqual([undefined, capableNode]);
  expect(() => parsed({ publicKey: `${getKey(1)}\n[Peer]` })).toThrow("32 bytes in base64");
});
