import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { expect, test } from "vitest";
import { statePaths } from "./identity.ts";
import { inNewWorlds } from "./test/new-worlds.ts";
import { type Machine, until, type World } from "./test/world.ts";

/* Managers that hit a disk or port failure during a role change. */

let world: World;
inNewWorlds((fresh) => {
  world = fresh;
});

interface Row {
  readonly ManagerStatus?: { readonly Reachability: string };
}

const service = (name: string) => ({ Name: name, TaskTemplate: { ContainerSpec: { Image: "busybox" } } });

async function founder(): Promise<Machine> {
  const first = await world.start("m1");
  expect((await first.ask("POST", "/swarm/init", {})).status).toBe(200);
  return first;
}

async function joined(first: Machine, name: string, as: "Manager" | "Worker"): Promise<Machine> {
  const machine = await world.start(name);
  expect((await ask(first, machine, as)).status).toBe(200);
  return machine;
}

async function ask(first: Machine, machine: Machine, as: "Manager" | "Worker") {
  const { JoinTokens } = (await first.ask("GET", "/swarm")).body;
  return await machine.ask("POST", "/swarm/join", { RemoteAddrs: [first.address], JoinToken: JoinTokens[as] });
}

async function setRole(first: Machine, machine: Machine, Role: "manager" | "worker"): Promise<void> {
  const { ID, Version, Spec } = (await first.ask("GET", `/nodes/${machine.node.state().nodeId}`)).body;
  const wish = { ...Spec, Role };
  expect((await first.ask("POST", `/nodes/${ID}/update?version=${Version.Index}`, wish)).status).toBe(200);
}

/** Replaces the identity file with a directory, so that it cannot be written. */
function blockIdentity({ stateDir }: Machine): () => void {
  const { identity } = statePaths(stateDir);
  rmSync(identity, { force: true });
  mkdirSync(join(identity, "in the way"), { recursive: true });
  return () => rmSync(identity, { recursive: true });
}

test("never makes a node a voter when it cannot save its identity", async () => {
  const first = await founder();
  const second = await world.start("m2");
  blockIdentity(second);
  expect((await ask(first, second, "Manager")).status).toBe(500);
  expect((await first.ask("POST", "/services/create", service("web"))).status).toBe(201);
});

test("resumes a promotion when the disk becomes writable again", async () => {
  const first = await founder();
  const worker = await joined(first, "w1", "Worker");
  const free = blockIdentity(worker);
  await setRole(first, worker, "manager");
  await until("the failure", async () => world.logs.includes("failed to change role; retrying"));
  expect(worker.node.state().role).toBe("worker");
  free();
  await until("a second manager", async () => worker.node.state().controlAvailable);
});

test("resumes a promotion when the manager port becomes free", async () => {
  const first = await founder();
  const worker = await joined(first, "w1", "Worker");
  const other = createServer().listen(Number(worker.address.split(":")[1]), "127.0.0.1");
  await setRole(first, worker, "manager");
  await until("the failure", async () => world.logs.includes("failed to change role; retrying"));
  other.close();
  await until("a second manager", async () => worker.node.state().controlAvailable);
});

test("resumes an interrupted demotion after a restart, even if the node's identity lists no other manager", async () => {
  const first = await founder();
  const second = await joined(first, "m2", "Manager");
  const { identity } = statePaths(first.stateDir);
  const before = readFileSync(identity);
  const free = blockIdentity(first);
  await setRole(second, first, "worker");
  await until("the failure", async () => world.logs.includes("failed to change role; retrying"));
  await first.stop();
  free();
  writeFileSync(identity, before);
  const back = await world.start("m1");
  await until("a worker", async () => back.node.state().role === "worker");
});

test("rejoins with a new Raft ID when a manager has lost its Raft log", async () => {
  const first = await founder();
  const lost = await joined(first, "m2", "Manager");
  await joined(first, "m3", "Manager");
  await lost.stop();
  rmSync(statePaths(lost.stateDir).raft, { recursive: true });
  const back = await world.start("m2");
  await until("it to know the swarm", async () => back.node.state().controlAvailable);
  expect((await back.ask("POST", "/services/create", service("web"))).status).toBe(201);
  await until("three managers again", async () => {
    const { body }: { body: readonly Row[] } = await first.ask("GET", "/nodes");
    return body.every(({ ManagerStatus }) => ManagerStatus?.Reachability === "reachable");
  });
});
