import { expect, test } from "vitest";
import { realClock, realRandom } from "../base/io/real.ts";
import { createRoot, signNode } from "../manager/ca/io/certificate.ts";
import { publicHalf } from "../manager/ca/io/key.ts";
import { validityOf } from "../manager/ca/io/validity.ts";
import { dayMs } from "../manager/ca/renewal.ts";
import { readIdentity, writeIdentity } from "./identity.ts";
import { inNewWorlds } from "./test/new-worlds.ts";
import { joined, rotate } from "./test/rotation.ts";
import { type Machine, until, type World } from "./test/world.ts";

let world: World;
inNewWorlds((fresh) => {
  world = fresh;
});

const root = createRoot(realClock.now() - 400 * dayMs, realRandom);

async function swarm(names: readonly string[]): Promise<Machine[]> {
  const first = await world.start("m1");
  const CAConfig = { SigningCACert: root.certificate, SigningCAKey: root.key };
  expect((await first.ask("POST", "/swarm/init", { Spec: { CAConfig } })).status).toBe(200);
  const { Worker, Manager } = (await first.ask("GET", "/swarm")).body.JoinTokens;
  const machines = [first];
  for (const name of names) {
    const machine = await world.start(name);
    await joined(machine, first, name.startsWith("m") ? Manager : Worker);
    machines.push(machine);
  }
  return machines;
}

/** Stops the node, and gives it a certificate that expired long ago. */
async function sleepFor(machine: Machine, days: number): Promise<void> {
  await machine.stop();
  const identity = await readIdentity(machine.stateDir);
  if (identity === undefined) throw new Error("it is in a swarm");
  const now = realClock.now();
  const validity = { notBefore: now - (days + 90) * dayMs, notAfter: now - days * dayMs };
  const certificate = signNode(root, { ...identity, publicKey: publicHalf(identity.key), validity }, realRandom);
  await writeIdentity(machine.stateDir, { ...identity, certificate });
}

async function hasCurrent(machine: Machine): Promise<boolean> {
  const identity = await readIdentity(machine.stateDir);
  return identity !== undefined && validityOf(identity.certificate).notAfter > realClock.now();
}

const stateOf = async (via: Machine, id: string | undefined): Promise<string> =>
  (await via.ask("GET", `/nodes/${id}`)).body.Status?.State;

test("automatically reissues the certificate of a worker that was down until after it expired", async () => {
  const [manager, worker] = (await swarm(["w1"])) as [Machine, Machine];
  const { nodeId } = worker.node.state();
  await sleepFor(worker, 200);
  // The root CA is also rotated while the worker is down.
  expect((await rotate(manager)).status).toBe(200);
  const back = await world.start("w1");
  await until("a new certificate", () => hasCurrent(back));
  await until("its session", async () => (await stateOf(manager, nodeId)) === "ready");
  expect(back.node.state()).toMatchObject({ local: "active", nodeId });
});

test("recovers when all managers were down until after their certificates expired", async () => {
  const machines = await swarm(["m2", "m3", "w1"]);
  const names = machines.map(({ name }) => name);
  for (const machine of machines) await sleepFor(machine, 100);
  const back = await Promise.all(names.map((name) => world.start(name)));
  for (const machine of back) await until(`a new certificate of ${machine.name}`, () => hasCurrent(machine));
  const [via] = back as [Machine];
  for (const { node } of back) {
    await until("its session", async () => (await stateOf(via, node.state().nodeId)) === "ready");
  }
});

test("explains the fix on a node that was removed while it was down", async () => {
  const [manager, worker] = (await swarm(["w1"])) as [Machine, Machine];
  const { nodeId } = worker.node.state();
  await sleepFor(worker, 1);
  expect((await manager.ask("DELETE", `/nodes/${nodeId}?force=1`)).status).toBe(200);
  const back = await world.start("w1");
  const error = await until("the reason", async () => {
    const { local, error: text = "" } = back.node.state();
    return local === "error" && text.includes("part of this swarm") && text;
  });
  expect(error).toContain("Leave the swarm and join again");
});
