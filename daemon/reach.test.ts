import { afterEach, beforeEach, expect, test } from "vitest";
import { dial } from "../manager/api/engine/dial.ts";
import { burstBytes, FakeEngine } from "../manager/api/test/fake-engine.ts";
import { inNewWorlds } from "./test/new-worlds.ts";
import { type Machine, until, type World } from "./test/world.ts";

/* Requests about containers go to a manager that does not run them: m2 follows, m1 leads, w1 runs the only task. */

let world: World;
inNewWorlds((fresh) => {
  world = fresh;
});

/** The ids of the follower and of the worker. */
let ours: FakeEngine;
let theirs: FakeEngine;
let follower: Machine;
let worker: Machine;
let task: { readonly ID: string; readonly Status: { readonly ContainerStatus: { readonly ContainerID: string } } };

const noSuchContainer = () => ({ status: 404, value: { message: "No such container: here" } });

beforeEach(async () => {
  [ours, theirs] = [new FakeEngine(), new FakeEngine()];
  ours.replyTo = noSuchContainer;
  const leader = await world.start("m1");
  await leader.ask("POST", "/swarm/init", {});
  const { JoinTokens } = (await leader.ask("GET", "/swarm")).body;
  follower = await world.start("m2");
  worker = await world.start("w1");
  for (const [machine, JoinToken] of [
    [follower, JoinTokens.Manager],
    [worker, JoinTokens.Worker],
  ] as const) {
    const reply = await machine.ask("POST", "/swarm/join", { RemoteAddrs: [leader.address], JoinToken });
    expect(reply.status).toBe(200);
  }
  await ours.listen(follower.engineSocket);
  await theirs.listen(worker.engineSocket);
  const placed = { Constraints: [`node.id==${worker.node.state().nodeId}`] };
  const TaskTemplate = { ContainerSpec: { Image: "busybox" }, Placement: placed };
  expect((await leader.ask("POST", "/services/create", { Name: "web", TaskTemplate })).status).toBe(201);
  task = await until("a running task", async () => {
    const [found] = (await leader.ask("GET", "/tasks")).body;
    return found?.Status.State === "running" && found;
  });
});
afterEach(async () => {
  await ours.close();
  await theirs.close();
});

test("a request about a container goes to the node that runs it, whatever it is called by", async () => {
  const { ContainerID } = task.Status.ContainerStatus;
  for (const key of ["web.1", `web.1.${task.ID}`, ContainerID, ContainerID.slice(0, 12)]) {
    const { status, body } = await follower.ask("GET", `/v1.41/containers/${key}/top?ps_args=aux`);
    expect({ key, status, url: body.url }).toEqual({
      key,
      status: 200,
      url: `/v1.41/containers/${ContainerID}/top?ps_args=aux`,
    });
  }
});

test("a task of this node, too, is found by the name that the engine does not know", async () => {
  const TaskTemplate = {
    ContainerSpec: { Image: "busybox" },
    Placement: { Constraints: [`node.id==${follower.node.state().nodeId}`] },
  };
  expect((await follower.ask("POST", "/services/create", { Name: "near", TaskTemplate })).status).toBe(201);
  const id = await until("a container", async () => {
    const [found] = (await follower.ask("GET", '/tasks?filters={"service":["near"]}')).body;
    return found?.Status.ContainerStatus?.ContainerID;
  });
  ours.replyTo = (path) => (path.startsWith(`/containers/${id}`) ? undefined : noSuchContainer());
  expect((await follower.ask("GET", "/containers/near.1/top")).body.url).toBe(`/containers/${id}/top`);
});

test("what nobody runs is what this node's engine says", async () => {
  for (const key of ["web", "web.2", "web.1.xyz", "abc123", task.ID]) {
    expect(await follower.ask("GET", `/containers/${key}/json`)).toEqual({
      status: 404,
      body: { message: "No such container: here" },
    });
  }
});

test("a command in a container elsewhere: both ways raw, and the end of the input reaches it", async () => {
  theirs.replyTo = (path) => (path.endsWith("/exec") ? { status: 201, value: { Id: "e1" } } : undefined);
  expect(await follower.ask("POST", "/v1.41/containers/web.1/exec", { Cmd: ["sh"] })).toEqual({
    status: 201,
    body: { Id: "e1" },
  });
  const upgrade = "Connection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 2";
  const session = await dial(
    follower.socket,
    `POST /v1.41/exec/e1/start HTTP/1.1\r\nHost: docker\r\n${upgrade}\r\n\r\n{}`,
  );
  await session.until("body:{};");
  const much = "x".repeat(3_000_000);
  session.end(much);
  await session.until("after the end");
  expect(session.text().length).toBeGreaterThan(much.length);
  expect((await follower.ask("GET", "/v1.41/exec/e1/json")).body.url).toBe("/v1.41/exec/e1/json");
  expect(theirs.requests).toContain("UPGRADE POST /v1.41/exec/e1/start");
});

test("what a command has written before it ended comes whole, though nobody has ended its input", async () => {
  theirs.replyTo = (path) => (path.endsWith("/exec") ? { status: 201, value: { Id: "burst" } } : undefined);
  await follower.ask("POST", "/v1.41/containers/web.1/exec", { Cmd: ["sh"] });
  const upgrade = "Connection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 2";
  const start = `POST /v1.41/exec/burst/start HTTP/1.1\r\nHost: docker\r\n${upgrade}\r\n\r\n{}`;
  const session = await dial(follower.socket, start);
  await session.ended;
  expect(session.text().match(/x+$/)?.[0].length).toBe(burstBytes);
  await until("all connections to be closed", async () => theirs.connections === 0);
});

test("a node that cannot be reached is named", async () => {
  await theirs.close();
  expect(await follower.ask("GET", "/containers/web.1/json")).toMatchObject({
    status: 503,
    body: { message: expect.stringMatching(/^the Docker Engine of node \S+ does not answer: connect ENOENT/) },
  });
  await worker.stop();
  await until("the session's end", async () => {
    const { status, body } = await follower.ask("GET", "/containers/web.1/json");
    return status === 503 && /^node \S+ is not reachable$/.test(body.message);
  });
});

test("a worker reaches its own containers only", async () => {
  theirs.replyTo = noSuchContainer;
  expect((await worker.ask("GET", "/containers/web.1/json")).status).toBe(404);
});
