import { request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { realClock } from "../../../base/io/real.ts";
import { type Api, createApi } from "../../../manager/api/api.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { readOnlyCaller } from "../../../worker/docker-socket.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";

/*
 * Replays the requests of the Dozzle log viewer on the read-only socket. Covers Dozzle's standalone mode and its swarm
 * mode. In swarm mode, Dozzle runs on every node. To find its service name, it inspects the container whose ID is its
 * own hostname.
 */

const id = "d0".repeat(32);
const short = id.slice(0, 12);
const Labels = { "com.docker.swarm.service.name": "dozzle" };
const started = { Type: "container", Action: "start", Actor: { ID: id, Attributes: Labels } };

let cluster: TestCluster;
const nodes = new Map<string, { readonly machine: TestNode; readonly engine: FakeEngine; readonly api: Api }>();

beforeAll(async () => {
  cluster = new TestCluster();
  const leader = await cluster.start("leader");
  await leader.request("POST", "/swarm/init", {});
  const { JoinTokens } = (await leader.request("GET", "/swarm")).body;
  const [follower, worker] = [await cluster.start("follower"), await cluster.start("worker")];
  await follower.request("POST", "/swarm/join", { RemoteAddrs: [leader.address], JoinToken: JoinTokens.Manager });
  await worker.request("POST", "/swarm/join", { RemoteAddrs: [leader.address], JoinToken: JoinTokens.Worker });
  await until("a second manager", async () => (await follower.request("GET", "/services")).status === 200);
  for (const [name, testNode] of Object.entries({ leader, follower, worker })) {
    const engine = new FakeEngine();
    engine.replyTo = replyTo;
    engine.onEvents = (response) => response.end(`${JSON.stringify(started)}\n`);
    await engine.listen(testNode.engineSocket);
    const log = { warn: () => undefined, error: () => undefined };
    const { node, engineSocket } = testNode;
    const api = createApi({ node, engineSocket, version: "test", log, clock: realClock });
    await api.listen(join(cluster.directory, `${name}.view`), () => readOnlyCaller);
    nodes.set(name, { machine: testNode, engine, api });
  }
});
afterAll(async () => {
  for (const { api, engine } of nodes.values()) await Promise.all([api.close(), engine.close()]);
  await cluster?.close();
});

function replyTo(url: string): ReturnType<FakeEngine["replyTo"]> {
  if (url.includes("/containers/json")) return { status: 200, value: [{ Id: id, Labels }] };
  if (url.endsWith("/json")) return { status: 200, value: { Id: id, Config: { Labels, Env: ["TOKEN=opal"] } } };
  return undefined;
}

describe.each(["leader", "follower", "worker"])("Dozzle on a %s", (name) => {
  const sendRequest = (method: string, path: string) =>
    new Promise<{ status: number; said: string }>((resolve, reject) => {
      const socketPath = join(cluster.directory, `${name}.view`);
      const headers = { "user-agent": "Docker-Client/Dozzle" };
      const sent = request({ socketPath, method, path, headers, agent: false }, (reply) => {
        text(reply).then((said) => resolve({ status: reply.statusCode ?? 0, said }), reject);
      });
      sent.once("error", reject).end();
    });

  test("can identify its node", async () => {
    expect(await sendRequest("HEAD", "/_ping")).toMatchObject({ status: 200 });
    expect(await sendRequest("GET", "/v1.50/version")).toMatchObject({ status: 200 });
    const { Swarm, NCPU } = JSON.parse((await sendRequest("GET", "/v1.50/info")).said);
    expect([Swarm.NodeID, NCPU]).toEqual([nodes.get(name)?.machine.node.state().nodeId, 2]);
  });

  test("can find its own service, the node's containers and their events", async () => {
    const { Config } = JSON.parse((await sendRequest("GET", `/v1.50/containers/${short}/json`)).said);
    expect(Config).toEqual({ Labels, Env: ["TOKEN="] });
    const filters = encodeURIComponent(JSON.stringify({ label: { "com.docker.swarm.service.name": true } }));
    for (const query of ["all=1", `all=1&filters=${filters}`]) {
      expect(JSON.parse((await sendRequest("GET", `/v1.50/containers/json?${query}`)).said)).toEqual([
        { Id: id, Labels },
      ]);
    }
    expect(JSON.parse((await sendRequest("GET", "/v1.50/events")).said)).toEqual(started);
  });

  test.each([
    "stats?stream=true",
    "logs?follow=1&since=1700000000.950000000&stderr=1&stdout=1&tail=100&timestamps=1",
    "logs?since=1700000000.000000000&stderr=1&stdout=1&tail=&timestamps=1&until=1700000060.000000000",
  ])("receives the engine's response to a container request (%s)", async (rest) => {
    const { said } = await sendRequest("GET", `/v1.50/containers/${short}/${rest}`);
    expect(JSON.parse(said).url).toBe(`/v1.41/containers/${id}/${rest}`);
  });

  test("cannot run container actions or open a shell", async () => {
    const changes = ["start", "stop", "restart", "exec", "attach"].map((verb) => `/containers/${short}/${verb}`);
    for (const path of [...changes, "/images/create?fromImage=dozzle", "/services/dozzle/update?version=1"]) {
      expect(await sendRequest("POST", `/v1.50${path}`), path).toMatchObject({ status: 403 });
    }
    expect(await sendRequest("DELETE", `/v1.50/containers/${short}`)).toMatchObject({ status: 403 });
    expect(nodes.get(name)?.engine.requests.filter((line) => !line.startsWith("GET "))).toEqual([]);
  });
});
