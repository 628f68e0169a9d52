import { expect, test } from "vitest";
import { SkeinError } from "../../base/error.ts";
import { asId, type NodeId } from "../../base/id.ts";
import type { Cluster, RootCa } from "../../model/cluster/cluster.ts";
import type { Command } from "../../model/cluster/command.ts";
import { getTrustedRoots } from "../../model/cluster/root-ca.ts";
import type { NodeDescription } from "../../model/node/node.ts";
import { defaultSwarmSpec } from "../../model/parse/swarm-spec.ts";
import { joining, World } from "../plan/scenario/world.ts";
import { nextRootStep } from "./root-move.ts";

const [m1, w1] = [asId<"node">("m1"), asId<"node">("w1")];
const rootNamed = (name: string): RootCa => ({ certificate: `${name}\n`, key: `key of ${name}` });
const described: NodeDescription = {
  hostname: "one",
  architecture: "",
  os: "",
  nanoCpus: 1,
  memoryBytes: 1,
  engineVersion: "",
  engineLabels: {},
  plugins: [],
  followsRoot: true,
};

class Move {
  readonly world = new World();

  constructor() {
    this.world.must(joining("w1", "worker"));
    for (const id of [m1, w1]) this.says(id, {});
  }

  get cluster(): Cluster {
    const cluster = this.world.state.cluster();
    if (cluster === undefined) throw new Error("there is a swarm");
    return cluster;
  }

  /** Reports the node's status and description, as its session would. */
  says(id: NodeId, { state = "ready", ...more }: Partial<NodeDescription> & { state?: "ready" | "down" }): void {
    const description = { ...described, hostname: `host-${id}`, ...more };
    this.world.observe({ kind: "nodeStatus", nodeId: id, state, message: "", address: "", description });
  }

  /** Starts a rotation to the named root CA, cross-signed by the current root CA. */
  to(name: string, from = this.cluster.rootCa.certificate): SkeinError | undefined {
    const root = { ...rootNamed(name), crossSigned: `${name} by ${from}` };
    return this.try({
      kind: "updateCluster",
      version: this.cluster.meta.version,
      spec: defaultSwarmSpec,
      root: { kind: "next", root, from },
    });
  }

  try(command: Command): SkeinError | undefined {
    const [result] = this.world.turn([command]).results;
    return result instanceof SkeinError ? result : undefined;
  }

  /** Issues each node a certificate from the leader's current signing CA. */
  certify(...ids: readonly NodeId[]): void {
    const tls = { trustRoot: getTrustedRoots(this.cluster), issuerSubject: "", issuerPublicKey: "" };
    for (const nodeId of ids) {
      const { role } = this.world.state.node(nodeId) ?? { role: "worker" };
      const issued = { tls, record: { issuedAt: this.world.now, keys: [] } };
      this.world.must({ kind: "setRole", nodeId, role, issued });
    }
  }

  step(...reachable: readonly NodeId[]): ReturnType<typeof nextRootStep> {
    return nextRootStep({ cluster: this.cluster, nodes: this.world.state.nodes(), reachable: new Set(reachable) });
  }

  finish(certificate = this.cluster.nextRoot?.certificate ?? ""): void {
    this.world.must({ kind: "finishRoot", certificate, joinTokens: { worker: `w ${certificate}`, manager: "m" } });
  }

  /** Runs a complete CA rotation. */
  moved(name: string): void {
    expect(this.to(name)).toBeUndefined();
    this.certify(m1, w1);
    this.finish();
    this.certify(m1, w1);
  }
}

test("removes the previous root CA once all nodes have certificates from the new root CA", () => {
  const move = new Move();
  move.to("second");
  expect(getTrustedRoots(move.cluster)).toBe("second\n\n");
  move.certify(m1);
  expect(move.step(m1)).toBeUndefined();
  move.certify(w1);
  expect(move.step(m1)).toEqual({ kind: "finish" });
  move.finish();
  expect(move.cluster).toMatchObject({ rootCa: rootNamed("second"), joinTokens: { worker: "w second\n" } });
  expect(move.cluster.nextRoot).toBeUndefined();
  // The nodes must now stop trusting the previous root CA.
  expect(move.step(m1)).toBeUndefined();
  move.certify(m1, w1);
  expect(move.step(m1)).toBeUndefined();
});

test("does not wait for a down node, and finally records it as rotated", () => {
  const move = new Move();
  move.to("second");
  move.certify(m1);
  move.says(w1, { state: "down" });
  expect(move.step(m1)).toEqual({ kind: "finish" });
  move.finish();
  expect(move.step(m1)).toBeUndefined();
  move.certify(m1);
  expect(move.step(m1)).toEqual({ kind: "expect", nodes: [w1] });
  const tls = { trustRoot: getTrustedRoots(move.cluster), issuerSubject: "", issuerPublicKey: "" };
  move.world.must({ kind: "expectOnRoot", nodes: [w1], tls });
  expect(move.step(m1)).toBeUndefined();
});

test("waits for a manager whose Docker Engine is down, because it still votes", () => {
  const move = new Move();
  move.to("second");
  move.certify(w1);
  move.says(m1, { state: "down" });
  expect(move.step(m1)).toBeUndefined();
  expect(move.step()).toEqual({ kind: "finish" });
});

test("rejects a CA rotation and names the connected nodes that run an older version", () => {
  const move = new Move();
  move.says(w1, { followsRoot: false });
  expect(move.to("second")).toMatchObject({
    http: 400,
    message: expect.stringMatching(
      /older version of Skein do not support CA rotation: host-w1\. Upgrade or remove them first/,
    ),
  });
  expect(move.cluster.nextRoot).toBeUndefined();
  move.says(w1, { followsRoot: false, state: "down" });
  expect(move.to("second")).toBeUndefined();
});

test("does not finish a superseded rotation, and rejects a root CA cross-signed by a previous root CA", () => {
  const move = new Move();
  const first = move.cluster.rootCa.certificate;
  move.to("second");
  move.to("third");
  move.finish("second\n");
  expect(move.cluster).toMatchObject({ rootCa: { certificate: first }, nextRoot: { certificate: "third\n" } });
  move.certify(m1, w1);
  move.finish();
  expect(move.to("fourth", first)).toMatchObject({ code: "OUT_OF_SEQUENCE" });
});

test("stores each previous root CA with its successor's certificate, and drops the entry when that CA is reused", () => {
  const move = new Move();
  for (const name of ["second", "third", "second"]) move.moved(name);
  expect(move.cluster.formerRoots).toEqual([
    { certificate: "", successor: "second by " },
    { certificate: "third\n", successor: "second by third\n" },
  ]);
});

test("ends a rotation immediately when it is reverted, and moves the nodes back", () => {
  const move = new Move();
  move.moved("second");
  move.to("third");
  move.certify(w1);
  const { rootCa, meta } = move.cluster;
  const back = { kind: "updateCluster", version: meta.version, spec: defaultSwarmSpec } as const;
  expect(move.try({ ...back, root: { kind: "stay", root: rootCa } })).toBeUndefined();
  expect(move.cluster.nextRoot).toBeUndefined();
  expect(getTrustedRoots(move.cluster)).toBe("second\n");
  expect(move.step(m1)).toBeUndefined();
  move.certify(w1);
  expect(move.world.state.node(w1)?.description?.tls?.trustRoot).toBe("second\n");
});
