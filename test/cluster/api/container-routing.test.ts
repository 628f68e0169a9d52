import { afterEach, beforeEach, expect, test } from "vitest";
import { dial } from "../../../manager/api/test/dial.ts";
import { burstBytes, FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";

/*
 * Tests container requests that are sent to a manager other than the container's node. m1 is the leader, m2 is a
 * follower, and w1 runs the only task.
 */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

/** The fake engines of the follower and the worker. */
let localEngine: FakeEngine;
let remoteEngine: FakeEngine;
let follower: TestNode;
let worker: TestNode;
let task: { readonly ID: string; readonly Status: { readonly ContainerStatus: { readonly ContainerID: string } } };

const noSuchContainer = () => ({ status: 404, value: { message: "No such container: here" } });

beforeEach(async () => {
  [localEngine, remoteEngine] = [new FakeEngine(), new FakeEngine()];
  localEngine.replyTo = noSuchContainer;
  const leader = await cluster.start("m1");
  await leader.request("POST", "/swarm/init", {});
  const { JoinTokens } = (await leader.request("GET", "/swarm")).body;
  follower = await cluster.start("m2");
  worker = await cluster.start("w1");
  for (const [testNode, JoinToken] of [
    [follower, JoinTokens.Manager],
    [worker, JoinTokens.Worker],
  ] as const) {
    const reply = await testNode.request("POST", "/swarm/join", { RemoteAddrs: [leader.address], JoinToken });
    expect(reply.status).toBe(200);
  }
  await localEngine.listen(follower.engineSocket);
  await remoteEngine.listen(worker.engineSocket);
  const placed = { Constraints: [`node.id==${worker.node.state().nodeId}`] };
  const TaskTemplate = { ContainerSpec: { Image: "busybox" }, Placement: placed };
  expect((await leader.request("POST", "/services/create", { Name: "web", TaskTemplate })).status).toBe(201);
  task = await until("a running task", async () => {
    const [found] = (await leader.request("GET", "/tasks")).body;
    return found?.Status.State === "running" && found;
  });
});
afterEach(async () => {
  await localEngine.close();
  await remoteEngine.close();
});

test("routes a request to the node that runs the container", async () => {
  const { ContainerID } = task.Status.ContainerStatus;
  for (const key of ["web.1", `web.1.${task.ID}`, ContainerID, ContainerID.slice(0, 12)]) {
    const { status, body } = await follower.request("GET", `/v1.41/containers/${key}/top?ps_args=aux`);
    expect({ key, status, url: body.url }).toEqual({
      key,
      status: 200,
      url: `/v1.41/containers/${ContainerID}/top?ps_args=aux`,
    });
  }
});

test("finds a local task's container by a name that Docker Engine does not recognize", async () => {
  const TaskTemplate = {
    ContainerSpec: { Image: "busybox" },
    Placement: { Constraints: [`node.id==${follower.node.state().nodeId}`] },
  };
  expect((await follower.request("POST", "/services/create", { Name: "near", TaskTemplate })).status).toBe(201);
  const id = await until("a container", async () => {
    const [found] = (await follower.request("GET", '/tasks?filters={"service":["near"]}')).body;
    return found?.Status.ContainerStatus?.ContainerID;
  });
  localEngine.replyTo = (path) => (path.startsWith(`/containers/${id}`) ? undefined : noSuchContainer());
  expect((await follower.request("GET", "/containers/near.1/top")).body.url).toBe(`/containers/${id}/top`);
});

test("returns the local engine's response when no node runs the container", async () => {
  for (const key of ["web", "web.2", "web.1.xyz", "abc123", task.ID]) {
    expect(await follower.request("GET", `/containers/${key}/json`)).toEqual({
      status: 404,
      body: { message: "No such container: here" },
    });
  }
});

test("streams the input and output of an exec session that runs on another node", async () => {
  remoteEngine.replyTo = (path) => (path.endsWith("/exec") ? { status: 201, value: { Id: "e1" } } : undefined);
  expect(await follower.request("POST", "/v1.41/containers/web.1/exec", { Cmd: ["sh"] })).toEqual({
    status: 201,
    body: { Id: "e1" },
  });
  const upgrade = "Connection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 2";
  const session = await dial(
    follower.socket,
    `POST /v1.41/exec/e1/start HTTP/1.1\r\nHost: docker\r\n${upgrade}\r\n\r\n{}`,
  );
  await session.until("body:{};");
  const largeOutput = "x".repeat(3_000_000);
  session.end(largeOutput);
  await session.until("after the end");
  expect(session.text().length).toBeGreaterThan(largeOutput.length);
  expect((await follower.request("GET", "/v1.41/exec/e1/json")).body.url).toBe("/v1.41/exec/e1/json");
  expect(remoteEngine.requests).toContain("UPGRADE POST /v1.41/exec/e1/start");
});

test("delivers all output of an exec process that exits while its standard input is still open", async () => {
  remoteEngine.replyTo = (path) => (path.endsWith("/exec") ? { status: 201, value: { Id: "burst" } } : undefined);
  await follower.request("POST", "/v1.41/containers/web.1/exec", { Cmd: ["sh"] });
  const upgrade = "Connection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 2";
  const start = `POST /v1.41/exec/burst/start HTTP/1.1\r\nHost: docker\r\n${upgrade}\r\n\r\n{}`;
  const session = await dial(follower.socket, start);
  await session.ended;
  expect(session.text().match(/x+$/)?.[0].length).toBe(burstBytes);
  await until("all connections to be closed", async () => remoteEngine.connections === 0);
});

test("names the container's node in the error when that node is unreachable", async () => {
  await remoteEngine.close();
  expect(await follower.request("GET", "/containers/web.1/json")).toMatchObject({
    status: 503,
    body: { message: expect.stringMatching(/^failed to connect to Docker Engine on node \S+: connect ENOENT/) },
  });
  await worker.stop();
  await until("the session's end", async () => {
    const { status, body } = await follower.request("GET", "/containers/web.1/json");
    return status === 503 && /^node \S+ is not reachable$/.test(body.message);
  });
});

test("serves only local containers when the request is sent to a worker", async () => {
  remoteEngine.replyTo = noSuchContainer;
  expect((await worker.request("GET", "/containers/web.1/json")).status).toBe(404);
});
