import { afterEach, beforeEach, expect, test } from "vitest";
import { dial } from "../manager/api/engine/dial.ts";
import { burstBytes, FakeEngine } from "../manager/api/test/fake-engine.ts";
import { inNewWorlds } from "./test/new-worlds.ts";
import { type Machine, until, type World } from "./test/world.ts";

/*
 * Container requests go to a manager that does not run the container: m1 is the leader, m2 a follower, and w1 runs the
 * only task.
 */

let world: World;
inNewWorlds((fresh) => {
  world = fresh;
});

/** The fake engines of the follower and the worker. */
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

test("routes a container request to the node that runs it, by any of its names or IDs", async () => {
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

test("finds a local task by a name that the engine does not recognize", async () => {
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

test("returns the local engine's response for a container that no node runs", async () => {
  for (const key of ["web", "web.2", "web.1.xyz", "abc123", task.ID]) {
    expect(await follower.ask("GET", `/containers/${key}/json`)).toEqual({
      status: 404,
      body: { message: "No such container: here" },
    });
  }
});

test("streams a remote exec in both directions, and forwards the end of its input", async () => {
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

test("delivers all output of an exec that exits while its input is still open", async () => {
  theirs.replyTo = (path) => (path.endsWith("/exec") ? { status: 201, value: { Id: "burst" } } : undefined);
  await follower.ask("POST", "/v1.41/containers/web.1/exec", { Cmd: ["sh"] });
  const upgrade = "Connection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 2";
  const start = `POST /v1.41/exec/burst/start HTTP/1.1\r\nHost: docker\r\n${upgrade}\r\n\r\n{}`;
  const session = await dial(follower.socket, start);
  await session.ended;
  expect(session.text().match(/x+$/)?.[0].length).toBe(burstBytes);
  await until("all connections to be closed", async () => theirs.connections === 0);
});

test("names the node when it is unreachable", async () => {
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

test("limits a worker to its local containers", async () => {
  theirs.replyTo = noSuchContainer;
  expect((await worker.ask("GET", "/containers/web.1/json")).status).toBe(404);
});
