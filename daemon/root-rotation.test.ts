import { expect, test } from "vitest";
import { realClock, realRandom } from "../base/io/real.ts";
import { createRoot, type Root } from "../manager/ca/io/certificate.ts";
import { type ExternalCaServer, serveCa } from "../manager/ca/io/test/cfssl.ts";
import { inNewWorlds } from "./test/new-worlds.ts";
import { hasRotated, isOn, joined, rotate, swarmOf, trustRoot } from "./test/rotation.ts";
import { type Machine, until, type World } from "./test/world.ts";

let world: World;
inNewWorlds((fresh) => {
  world = fresh;
});

const newRoot = (): Root => createRoot(realClock.now(), realRandom);
const bring = ({ certificate, key }: Root) => ({ SigningCACert: certificate, SigningCAKey: key });

async function machinesOf(managers: number, workers: number): Promise<[Machine, Machine, ...Machine[]]> {
  const [first, second, ...others] = await swarmOf(world, managers, workers);
  if (first === undefined || second === undefined) throw new Error("a swarm of at least two");
  return [first, second, ...others];
}

async function allAreOn(root: string, machines: readonly Machine[]): Promise<void> {
  const via = machines[0];
  await until("the end of docker's command", async () => via !== undefined && (await hasRotated(via)));
  for (const machine of machines) await until(`${machine.name} to trust it`, () => isOn(machine, root));
}

test("rotates all nodes to a new root CA without dropping a session", async () => {
  const machines = await machinesOf(3, 1);
  const [first, second] = machines;
  const before = (await first.ask("GET", "/swarm")).body;
  world.note("rotate");
  expect(await rotate(second)).toEqual({ status: 200, body: "" });
  await until("the end of docker's command", () => hasRotated(second));
  const after = (await first.ask("GET", "/swarm")).body;
  expect(after.TLSInfo.TrustRoot).not.toBe(before.TLSInfo.TrustRoot);
  await allAreOn(after.TLSInfo.TrustRoot, machines);
  expect(world.logs.split("-- rotate")[1]).not.toMatch(
    /no session with the leader|is down|as down|no longer the leader/,
  );
  expect(after.JoinTokens.Worker).not.toBe(before.JoinTokens.Worker);
  const late = await world.start("late");
  await expect(joined(late, first, before.JoinTokens.Worker)).rejects.toThrow("remote CA does not match fingerprint");
  await joined(late, second, after.JoinTokens.Manager);
});

test("continues a rotation under a new leader, and rotates the old leader when it returns", async () => {
  const machines = await machinesOf(3, 0);
  const leader = await until("a leader", async () => machines.find(({ node }) => node.leads));
  const [left] = machines.filter((machine) => machine !== leader);
  if (left === undefined) throw new Error("two others");
  const root = newRoot();
  expect((await rotate(left, bring(root))).status).toBe(200);
  const { nodeId } = leader.node.state();
  await leader.stop();
  const stateOf = async () => (await left.ask("GET", `/nodes/${nodeId}`)).body.Status?.State;
  await until("it to count as down", async () => (await stateOf()) === "down");
  await until("the end of docker's command", () => hasRotated(left));
  expect(await trustRoot(left)).toBe(root.certificate);
  const back = await world.start(leader.name);
  await until("it to have moved", () => isOn(back, root.certificate));
  await until("it to be ready", async () => (await stateOf()) === "ready");
});

test("supersedes a rotation with another rotation, or with a return to the current root CA", async () => {
  const machines = await machinesOf(1, 1);
  const [via] = machines;
  const [one, other] = [newRoot(), newRoot()];
  expect((await rotate(via, bring(one))).status).toBe(200);
  expect((await rotate(via, bring(other))).status).toBe(200);
  await allAreOn(other.certificate, machines);
  expect((await rotate(via, bring(one))).status).toBe(200);
  expect((await rotate(via, bring(other))).status).toBe(200);
  await allAreOn(other.certificate, machines);
  expect((await rotate(via, bring(one))).status).toBe(200);
  await allAreOn(one.certificate, machines);
});

test("rotates a worker that is promoted during the rotation", async () => {
  const machines = await machinesOf(1, 1);
  const [via, worker] = machines;
  const root = newRoot();
  const { nodeId } = worker.node.state();
  const { body } = await via.ask("GET", `/nodes/${nodeId}`);
  const [rotated, promoted] = await Promise.all([
    rotate(via, bring(root)),
    via.ask("POST", `/nodes/${nodeId}/update?version=${body.Version.Index}`, { ...body.Spec, Role: "manager" }),
  ]);
  expect([rotated.status, promoted.status]).toEqual([200, 200]);
  await allAreOn(root.certificate, machines);
  await until("it to be a manager", async () => worker.node.state().controlAvailable);
});

async function withExternalCa(root: Root, work: (server: ExternalCaServer) => Promise<void>): Promise<void> {
  const server = await serveCa(root);
  try {
    await work(server);
  } finally {
    await server.close();
  }
}

test("rotates to an external CA and back to the built-in CA", async () => {
  const machines = await machinesOf(1, 1);
  const [via] = machines;
  const root = newRoot();
  await withExternalCa(root, async (server) => {
    const ExternalCAs = [{ Protocol: "cfssl", URL: server.url, CACert: root.certificate }] as const;
    expect((await rotate(via, { SigningCACert: root.certificate, ExternalCAs })).status).toBe(200);
    await allAreOn(root.certificate, machines);
    const { JoinTokens } = (await via.ask("GET", "/swarm")).body;
    server.refusal = "closed on sundays";
    const late = await world.start("late");
    await expect(joined(late, via, JoinTokens.Worker)).rejects.toThrow("closed on sundays");
    const refused = await rotate(via);
    expect([refused.status, refused.body.message]).toEqual([400, expect.stringContaining("closed on sundays")]);
    server.refusal = undefined;
    await joined(late, via, JoinTokens.Worker);
    expect((await rotate(via)).status).toBe(200);
    await until("the end of docker's command", () => hasRotated(via));
    expect(await trustRoot(via)).not.toBe(root.certificate);
  });
});

test("creates a swarm with an external or a user-provided root CA", async () => {
  const [root, own] = [newRoot(), newRoot()];
  const [first, second] = [await world.start("a1"), await world.start("b1")];
  await withExternalCa(root, async ({ url }) => {
    // Matches the request of `docker swarm init --external-ca`.
    const ExternalCAs = [{ Protocol: "cfssl", URL: url, CACert: "" }];
    const { status, body } = await first.ask("POST", "/swarm/init", { Spec: { CAConfig: { ExternalCAs } } });
    expect([status, body.message]).toEqual([200, undefined]);
    expect(await isOn(first, root.certificate)).toBe(true);
  });
  expect((await second.ask("POST", "/swarm/init", { Spec: { CAConfig: bring(own) } })).status).toBe(200);
  expect(await isOn(second, own.certificate)).toBe(true);
  const { CAConfig } = (await second.ask("GET", "/swarm")).body.Spec;
  expect(Object.keys(CAConfig)).toEqual(["NodeCertExpiry"]);
});
