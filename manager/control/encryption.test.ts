import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { asId } from "../../base/id.ts";
import type { Labels } from "../../model/cluster/meta.ts";
import { getVni, type NodeEncryption } from "../../model/network/encryption.ts";
import type { Network } from "../../model/network/network.ts";
import { parseDescription } from "../../model/parse/node-message.ts";
import { isDesiredAlive } from "../../model/task/task.ts";
import { word } from "../../overlay-net/script.ts";
import { Assigner } from "../assign/assigner.ts";
import { networkSpec, serviceSpec } from "../plan/scenario/spec.ts";
import { joining, World } from "../plan/scenario/world.ts";

const able = { problem: "" };
const unable = { problem: "install it" };
const keyOf = (byte: number): string => Buffer.alloc(32, byte).toString("base64");

class Swarm extends World {
  /** Omitting `encryption` simulates a node that runs an older version. */
  node(name: string, encryption?: NodeEncryption, address = "192.168.1.1"): this {
    const join = joining(name, name.startsWith("m") ? "manager" : "worker", ["192.168.0.0/16"]);
    const description = { ...assertPresent(join.description, "a description"), ...(encryption && { encryption }) };
    if (this.state.node(join.nodeId) === undefined) this.must({ ...join, description });
    this.observe({ kind: "nodeStatus", nodeId: join.nodeId, state: "ready", message: "", address, description });
    return this;
  }

  network(name: string, Options: Labels = { encrypted: "" }, Ingress = false): Network {
    this.must({ kind: "createNetwork", spec: { ...networkSpec(name, []), Options, Ingress } });
    return assertPresent(this.state.find("network", "name", name)[0], "the network");
  }

  set(Labels: Labels): this {
    const { spec, meta } = assertPresent(this.state.cluster(), "the cluster");
    this.must({ kind: "updateCluster", version: meta.version, spec: { ...spec, Labels } });
    return this;
  }

  service(...words: string[]): this {
    this.must({ kind: "createService", spec: serviceSpec("web", words) });
    return this;
  }

  publishUdp(PublishedPort: number, PublishMode: "ingress" | "host" = "ingress"): this {
    const Ports = [{ Protocol: "udp", TargetPort: 53, PublishedPort, PublishMode }] as const;
    this.must({ kind: "createService", spec: { ...serviceSpec("dns", []), EndpointSpec: { Mode: "vip", Ports } } });
    return this;
  }

  get placed(): unknown[] {
    return [...new Set([...this.state.tasks()].filter(isDesiredAlive).map((task) => task.nodeId ?? task.status.error))];
  }

  get encryption() {
    return this.state.cluster()?.encryption;
  }
}

const swarm = (): Swarm => new Swarm().node("m1", able);

test("enables encryption while at least one encrypted network exists", () => {
  const world = swarm();
  world.network("plain", { encrypted: "false" });
  expect(world.encryption).toBeUndefined();
  const { id } = world.network("secret");
  expect(world.encryption).toMatchObject({ covers: "networks", port: 4790 });
  world.must({ kind: "removeNetwork", id });
  expect(world.encryption?.covers).toBe("nothing");
});

test("gives an encrypted network its own VNI, stored in a form that older versions reject", () => {
  const world = swarm();
  const [secret, plain] = [world.network("secret"), world.network("plain", {})];
  expect([getVni(secret), getVni(plain)]).toEqual([4097, 4098]);
  expect(() => word.vni(secret.vni)).toThrow("is not a VXLAN identifier");
});

test("an encrypted ingress network encrypts only the routing mesh", () => {
  const world = swarm();
  world.must({
    kind: "removeNetwork",
    id: assertPresent(world.state.find("network", "name", "ingress")[0], "ingress").id,
  });
  world.network("ingress", { encrypted: "" }, true);
  expect([world.encryption?.covers, world.network("plain", {}).spec.Options]).toEqual(["mesh", {}]);
});

test("an encrypted swarm encrypts new networks, also after an update without labels", () => {
  const world = swarm().set({ "skein.encrypt": "true" }).set({});
  expect(world.network("new", {}).spec.Options).toEqual({ encrypted: "" });
  expect(() => world.network("plain", { encrypted: "false" })).toThrow("this swarm encrypts all new networks");
  expect(world.set({ "skein.encrypt": "false" }).encryption?.covers).toBe("networks");
});

test.each([
  ["true", "macvlan", true],
  ["true", "ipvlan", true],
  ["true", "bridge", false],
  ["false", "macvlan", false],
])("with skein.encrypt=%s, warns that a new %s network is unencrypted: %s", (value, Driver, isWarned) => {
  const world = swarm().set({ "skein.encrypt": value });
  const [result] = world.turn([{ kind: "createNetwork", spec: { ...networkSpec("lan", []), Driver } }]).results;
  expect(result).toMatchObject({ warnings: isWarned ? [expect.stringContaining("is unencrypted")] : [] });
});

test("changes the secret only when the key generation changes", () => {
  const world = swarm().set({ "skein.encrypt": "true" });
  const secret = world.encryption?.secret;
  expect(world.set({ "skein.encryption-port": "5000" }).encryption).toMatchObject({ secret, port: 5000 });
  expect(world.set({ "skein.encryption-generation": "1" }).encryption?.secret).not.toBe(secret);
});

test.each([
  ["skein.encrypt", "yes"],
  ["skein.encryption-port", "4789"],
  ["skein.encryption-port", "65536"],
  ["skein.encryption-generation", "-1"],
])("rejects %s=%s", (name, value) => {
  const world = swarm();
  expect(() => world.set({ [name]: value })).toThrow(`Labels.${name}: "${value}" is n`);
  expect(world.state.cluster()?.spec.Labels).toEqual({});
});

test("rejects conflicts between the WireGuard port and a published port", () => {
  expect(() => swarm().publishUdp(4790).network("secret")).toThrow("--encryption-port");
  expect(() => swarm().set({ "skein.encrypt": "true" }).publishUdp(4790)).toThrow("reserved for cluster communication");
});

test.each(["ingress", "host"] as const)(
  "never assigns the WireGuard port as a dynamic port in mode %s",
  (PublishMode) => {
    const world = swarm().set({ "skein.encrypt": "true", "skein.encryption-port": "30000" }).publishUdp(0, PublishMode);
    expect([...world.state.tasks()].flatMap(({ ports }) => ports)).toMatchObject([{ PublishedPort: 30_001 }]);
  },
);

test("does not allow encrypted networks together with older managers", () => {
  const refusal = /node [mw]2 cannot: .* upgrade it/;
  expect(() => swarm().node("m2").network("secret")).toThrow(refusal);
  const world = swarm().node("w2");
  world.network("secret");
  expect(() => world.node("m2")).toThrow(refusal);
  const { id, meta, spec } = assertPresent(world.state.node(asId("w2")), "w2");
  const promotion = { kind: "updateNode", id, version: meta.version, spec: { ...spec, Role: "manager" } } as const;
  expect(() => world.must(promotion)).toThrow(refusal);
});

test.each([unable, undefined])(
  "does not allow an encrypted routing mesh together with a node that reports %o",
  (said) => {
    expect(() => swarm().node("w1", said).set({ "skein.encrypt": "true" })).toThrow("node w1 cannot");
    expect(() => swarm().set({ "skein.encrypt": "true" }).node("w1", said)).toThrow("node w1 cannot");
  },
);

test("schedules tasks only on nodes that can encrypt and moves them off a node that no longer can", () => {
  const world = swarm().node("m1", unable).node("w1");
  world.network("secret");
  world.service("replicas=3", "network=secret");
  expect(world.placed).toEqual(["no suitable node (network features not available on 2 nodes)"]);
  expect(world.node("w1", able).placed).toEqual(["w1"]);
  expect(world.node("m1", able).node("w1").placed).toEqual(["m1"]);
});

test("requires encryption-capable nodes for all tasks while the routing mesh is encrypted", () => {
  const world = swarm().set({ "skein.encrypt": "true" }).node("m1", unable).service("replicas=1");
  expect(world.placed).toEqual([expect.stringContaining("no suitable node")]);
  expect(world.set({ "skein.encrypt": "false" }).placed).toEqual(["m1"]);
});

function follow(world: Swarm) {
  const assigner = new Assigner(() => world.state);
  const urgent: boolean[] = [];
  world.onApplied = (changes) => urgent.push(!assigner.committed(changes).canWait);
  const told = (node: string, key: string) =>
    assigner.wantedOf(asId(node))?.shared.flatMap((part) => part.get(key)?.item ?? [])[0];
  const self = (node: string) => assigner.wantedOf(asId(node))?.own.get("self");
  return { told, urgent, self };
}

test("distributes a new key immediately, with the observed address of a node behind NAT", () => {
  const world = swarm().node("w1", { ...able, publicKey: keyOf(1) }, "192.168.7.7");
  const { told, urgent } = follow(world);
  expect(told("m1", "peer/w1")).toHaveProperty("wireguard", { publicKey: keyOf(1), generation: 0 });
  const next = { publicKey: keyOf(2), generation: 1 };
  world.node("w1", { ...able, ...next }, "203.0.113.9");
  expect(told("m1", "peer/w1")).toHaveProperty("wireguard", { ...next, translatedTo: "203.0.113.9" });
  expect(urgent).toEqual([true]);
  world.observe({ kind: "nodeStatus", nodeId: asId("w1"), state: "down", message: "" });
  expect(told("m1", "peer/w1")).not.toHaveProperty("wireguard.generation");
});

test("assigns no ports of an encrypted routing mesh to a downgraded node", () => {
  const world = swarm().node("w1", able).set({ "skein.encrypt": "true" }).service("port=8080:80");
  const { told } = follow(world);
  expect(told("w1", "port/tcp/8080")).toBeDefined();
  world.node("w1");
  expect(told("w1", "port/tcp/8080")).toBeUndefined();
});

test("validates the key that a node reports", () => {
  const parsed = (encryption?: unknown) => parseDescription(Buffer.from(JSON.stringify({ encryption }))).encryption;
  expect([parsed(), parsed(able)]).toEqual([undefined, able]);
  expect(() => parsed({ publicKey: `${keyOf(1)}\n[Peer]` })).toThrow("32 bytes in base64");
});

test("withholds the secret from an older node, which would write it to disk, until it is upgraded", () => {
  const world = swarm().node("w1");
  world.network("secret");
  const { self } = follow(world);
  expect(self("w1")).toHaveProperty("encryption.secret", "");
  world.node("w1", able);
  expect(self("w1")).toHaveProperty("encryption", world.encryption);
});
