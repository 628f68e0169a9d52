import { expect, test } from "vitest";
import type { Cluster, RootCa } from "../../../model/cluster/cluster.ts";
import type { Command } from "../../../model/cluster/command.ts";
import { getTrustedRoots } from "../../../model/cluster/root-ca.ts";
import type { NodeDescription } from "../../../model/node/node.ts";
import { defaultSwarmSpec } from "../../../model/parse/swarm-spec.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId, type NodeId } from "../../../model/shared/id.ts";
import { joinCommand, TestLeader } from "../../plan/scenario/leader.ts";
import { getNextCaRotationStep } from "./ca-rotation.ts";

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
};

class TestRotation {
  readonly world = new TestLeader();

  constructor() {
    this.world.mustRun(joinCommand("w1", "worker"));
    for (const id of [m1, w1]) this.report(id, {});
  }

  get cluster(): Cluster {
    const cluster = this.world.state.cluster();
    if (cluster === undefined) throw new Error("the cluster object");
    return cluster;
  }

  /** Reports the node's status and description, as its session would. */
  report(id: NodeId, { state = "ready", ...more }: Partial<NodeDescription> & { state?: "ready" | "down" }): void {
    const description = { ...described, hostname: `host-${id}`, ...more };
    this.world.observe({ kind: "nodeStatus", nodeId: id, state, message: "", address: "", description });
  }

  /** Starts a rotation to the named root CA. The current root CA cross-signs the new root. */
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
      this.world.mustRun({ kind: "setRole", nodeId, role, issued });
    }
  }

  step(...reachable: readonly NodeId[]): ReturnType<typeof getNextCaRotationStep> {
    return getNextCaRotationStep({
      cluster: this.cluster,
      nodes: this.world.state.nodes(),
      reachable: new Set(reachable),
    });
  }

  finish(certificate = this.cluster.nextRoot?.certificate ?? ""): void {
    this.world.mustRun({ kind: "finishRoot", certificate, joinTokens: { worker: `w ${certificate}`, manager: "m" } });
  }

  /** Runs a complete CA rotation. */
  completeRotation(name: string): void {
    expect(this.to(name)).toBeUndefined();
    this.certify(m1, w1);
    this.finish();
    this.certify(m1, w1);
  }
}

test("removes the previous root CA once all nodes have new certificates", () => {
  const rotation = new TestRotation();
  rotation.to("second");
  expect(getTrustedRoots(rotation.cluster)).toBe("second\n\n");
  rotation.certify(m1);
  expect(rotation.step(m1)).toBeUndefined();
  rotation.certify(w1);
  expect(rotation.step(m1)).toEqual({ kind: "finish" });
  rotation.finish();
  expect(rotation.cluster).toMatchObject({ rootCa: rootNamed("second"), joinTokens: { worker: "w second\n" } });
  expect(rotation.cluster.nextRoot).toBeUndefined();
  // The nodes must now stop trusting the previous root CA.
  expect(rotation.step(m1)).toBeUndefined();
  rotation.certify(m1, w1);
  expect(rotation.step(m1)).toBeUndefined();
});

test("finishes a rotation without waiting for a down node", () => {
  const rotation = new TestRotation();
  rotation.to("second");
  rotation.certify(m1);
  rotation.report(w1, { state: "down" });
  expect(rotation.step(m1)).toEqual({ kind: "finish" });
  rotation.finish();
  expect(rotation.step(m1)).toBeUndefined();
  rotation.certify(m1);
  expect(rotation.step(m1)).toEqual({ kind: "expect", nodes: [w1] });
  const tls = { trustRoot: getTrustedRoots(rotation.cluster), issuerSubject: "", issuerPublicKey: "" };
  rotation.world.mustRun({ kind: "expectOnRoot", nodes: [w1], tls });
  expect(rotation.step(m1)).toBeUndefined();
});

test("waits for a manager whose Docker Engine is down", () => {
  const rotation = new TestRotation();
  rotation.to("second");
  rotation.certify(w1);
  rotation.report(m1, { state: "down" });
  expect(rotation.step(m1)).toBeUndefined();
  expect(rotation.step()).toEqual({ kind: "finish" });
});

test("does not finish a CA rotation that a newer rotation has replaced", () => {
  const rotation = new TestRotation();
  const first = rotation.cluster.rootCa.certificate;
  rotation.to("second");
  rotation.to("third");
  rotation.finish("second\n");
  expect(rotation.cluster).toMatchObject({ rootCa: { certificate: first }, nextRoot: { certificate: "third\n" } });
  rotation.certify(m1, w1);
  rotation.finish();
  expect(rotation.to("fourth", first)).toMatchObject({ code: "OUT_OF_SEQUENCE" });
});

test("stores each previous root CA with a cross-signed certificate", () => {
  const rotation = new TestRotation();
  for (const name of ["second", "third", "second"]) rotation.completeRotation(name);
  expect(rotation.cluster.formerRoots).toEqual([
    { certificate: "", successor: "second by " },
    { certificate: "third\n", successor: "second by third\n" },
  ]);
});

test("finishes immediately when the user reverts a CA rotation", () => {
  const rotation = new TestRotation();
  rotation.completeRotation("second");
  rotation.to("third");
  rotation.certify(w1);
  const { rootCa, meta } = rotation.cluster;
  const back = { kind: "updateCluster", version: meta.version, spec: defaultSwarmSpec } as const;
  expect(rotation.try({ ...back, root: { kind: "stay", root: rootCa } })).toBeUndefined();
  expect(rotation.cluster.nextRoot).toBeUndefined();
  expect(getTrustedRoots(rotation.cluster)).toBe("second\n");
  expect(rotation.step(m1)).toBeUndefined();
  rotation.certify(w1);
  expect(rotation.world.state.node(w1)?.description?.tls?.trustRoot).toBe("second\n");
});
