import { expect, test } from "vitest";
import { inNewWorlds } from "./test/new-worlds.ts";
import { type Machine, until, type World } from "./test/world.ts";

/* Role changes that start before the previous change has finished. */

let world: World;
inNewWorlds((fresh) => {
  world = fresh;
});

async function founder(): Promise<Machine> {
  const first = await world.start("m1");
  expect((await first.ask("POST", "/swarm/init", {})).status).toBe(200);
  return first;
}

async function joined(first: Machine, name: string, wish: object = {}): Promise<Machine> {
  const { Manager, Worker } = (await first.ask("GET", "/swarm")).body.JoinTokens;
  const machine = await world.start(name);
  const JoinToken = name.startsWith("m") ? Manager : Worker;
  const request = { RemoteAddrs: [first.address], JoinToken, ListenAddr: machine.address, ...wish };
  expect((await machine.ask("POST", "/swarm/join", request)).status).toBe(200);
  return machine;
}

async function setRole(via: Machine, id: string | undefined, Role: "manager" | "worker"): Promise<void> {
  expect(await askRole(via, id, Role)).toBe(200);
}

async function askRole(via: Machine, id: string | undefined, Role: "manager" | "worker"): Promise<number> {
  const { Version, Spec } = (await via.ask("GET", `/nodes/${id}`)).body;
  return (await via.ask("POST", `/nodes/${id}/update?version=${Version.Index}`, { ...Spec, Role })).status;
}

test("reverts a promotion that cannot succeed", async () => {
  const first = await founder();
  const worker = await joined(first, "w1", { AdvertiseAddr: "127.0.0.1:9" });
  const id = worker.node.state().nodeId;
  await setRole(first, id, "manager");
  await until("the attempt to join", async () => world.logs.includes("failed to join the managers; retrying"));
  await setRole(first, id, "worker");
  await until("a worker again", async () => worker.node.state().role === "worker");
});

test("uses a new Raft ID for a manager that was demoted and promoted while offline", async () => {
  const first = await founder();
  await joined(first, "m2");
  const away = await joined(first, "m3");
  const id = away.node.state().nodeId;
  const before = first.node.raftMembers.map((member) => member.id);
  await away.stop();
  await setRole(first, id, "worker");
  await until("it to be a manager no more", async () => {
    return (await first.ask("GET", `/nodes/${id}`)).body.ManagerStatus === undefined;
  });
  expect(first.node.raftMembers).toHaveLength(2);
  await setRole(first, id, "manager");
  await world.start("m3");
  await until("a third member", async () => first.node.raftMembers.length === 3);
  expect(first.node.raftMembers.filter((member) => before.includes(member.id))).toHaveLength(2);
});

test("rejoins a manager that was demoted and promoted while offline, even if all managers it knew are gone", async () => {
  const first = await founder();
  const [second, away] = [await joined(first, "m2"), await joined(first, "m3")];
  const id = away.node.state().nodeId;
  await away.stop();
  await setRole(first, id, "worker");
  for (const [machine, via] of [
    [second, first],
    [first, second],
  ] as const) {
    // The manager joins with a new Raft ID.
    await setRole(via, machine.node.state().nodeId, "worker");
    await until("a worker", async () => machine.node.state().role === "worker");
    await setRole(via, machine.node.state().nodeId, "manager");
    await until("a manager", async () => machine.node.state().controlAvailable);
  }
  await setRole(first, id, "manager");
  const back = await world.start("m3");
  await until("it to know the swarm", async () => back.node.state().controlAvailable);
}, 60_000);

/** Checks that the swarm is back to one manager, which can commit changes. */
async function isAlone(first: Machine): Promise<void> {
  await until("one member of Raft", async () => first.node.raftMembers.length === 1);
  expect((await first.ask("GET", "/nodes")).status).toBe(200);
}

test.each(["changing role", "changed role", "connected to a peer"])(
  "keeps quorum when a node leaves during its promotion (%s)",
  async (moment) => {
    const first = await founder();
    const worker = await joined(first, "w1");
    await setRole(first, worker.node.state().nodeId, "manager");
    await until("the moment", async () => world.logs.includes(moment));
    expect((await worker.ask("POST", "/swarm/leave?force=1")).status).toBe(200);
    await isAlone(first);
  },
);

test("keeps quorum when a manager aborts its join", async () => {
  const first = await founder();
  const second = await world.start("m2");
  const JoinToken = (await first.ask("GET", "/swarm")).body.JoinTokens.Manager;
  const joining = second.ask("POST", "/swarm/join", { RemoteAddrs: [first.address], JoinToken });
  await until("its first word in Raft", async () => world.logs.includes("connected to a peer"));
  expect((await second.ask("POST", "/swarm/leave?force=1")).status).toBe(200);
  await joining;
  await isAlone(first);
});

/** Creates a swarm whose only manager is about to be replaced by `w2`. `w1` is not involved in the change. */
async function heritage(): Promise<{ readonly first: Machine; readonly idle: Machine; readonly heir: Machine }> {
  const first = await founder();
  const [idle, heir] = [await joined(first, "w1"), await joined(first, "w2")];
  await until("three ready nodes", async () => {
    const { body }: { body: readonly { readonly Status: { readonly State: string } }[] } = await first.ask(
      "GET",
      "/nodes",
    );
    return body.every(({ Status }) => Status.State === "ready");
  });
  await setRole(first, heir.node.state().nodeId, "manager");
  return { first, idle, heir };
}

test("sends new manager addresses to an idle worker", async () => {
  const { idle } = await heritage();
  await until("the news to arrive", async () => idle.node.state().remoteManagers.length === 2);
});

test("lets a worker find the new manager when the only manager is replaced quickly", async () => {
  const { first, heir } = await heritage();
  await until("it to be dispensable", async () => (await askRole(first, first.node.state().nodeId, "worker")) === 200);
  const session = `"session with the leader","manager":"${heir.address}"`;
  await until("its session", async () =>
    world.logs.split("\n").some((line) => line.startsWith("w1 ") && line.includes(session)),
  );
});
