import { execFile } from "node:child_process";
import { once } from "node:events";
import http from "node:http";
import { type AddressInfo, createServer, type Server } from "node:net";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { DockerEngine } from "../../../worker/engine/docker/client.ts";
import { type TestCluster, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";

/*
 * Tests that HTTP proxy settings apply only to external requests. They must never apply to connections to nodes,
 * engines or local sockets.
 */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

let proxy: Server;
let proxiedRequests: number;
let restore: () => void;

beforeEach(async () => {
  proxiedRequests = 0;
  proxy = createServer((socket) => {
    proxiedRequests += 1;
    socket.destroy();
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  const url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const names = ["http_proxy", "https_proxy", "all_proxy", "grpc_proxy"];
  for (const name of names.flatMap((one) => [one, one.toUpperCase()])) vi.stubEnv(name, url);
  for (const name of ["no_proxy", "NO_PROXY", "no_grpc_proxy"]) vi.stubEnv(name, "");
  vi.stubEnv("NODE_USE_ENV_PROXY", "1"); // Enables the proxy in child processes too.
  restore = http.setGlobalProxyFromEnv();
});
afterEach(() => {
  restore();
  vi.unstubAllEnvs();
  proxy.close();
});

test("bypasses the proxy when nodes join, replicate, forward requests and run tasks", async () => {
  const leader = await cluster.start("m1");
  await leader.request("POST", "/swarm/init", {});
  const { JoinTokens } = (await leader.request("GET", "/swarm")).body;
  const [follower, worker] = [await cluster.start("m2"), await cluster.start("w1")];
  for (const [testNode, JoinToken] of [
    [follower, JoinTokens.Manager],
    [worker, JoinTokens.Worker],
  ] as const) {
    const joined = await testNode.request("POST", "/swarm/join", { RemoteAddrs: [leader.address], JoinToken });
    expect(joined).toEqual({ status: 200, body: "" });
  }
  const [localEngine, remoteEngine] = [new FakeEngine(), new FakeEngine()];
  localEngine.replyTo = () => ({ status: 404, value: { message: "No such container" } });
  await localEngine.listen(follower.engineSocket);
  await remoteEngine.listen(worker.engineSocket);
  const Placement = { Constraints: [`node.id==${worker.node.state().nodeId}`] };
  const TaskTemplate = { ContainerSpec: { Image: "busybox" }, Placement };
  expect((await follower.request("POST", "/services/create", { Name: "web", TaskTemplate })).status).toBe(201);
  await until("a running task", async () => {
    const [found] = (await follower.request("GET", "/tasks")).body;
    return found?.Status.State === "running";
  });
  expect((await follower.request("GET", "/v1.41/containers/web.1/top")).status).toBe(200);
  expect(remoteEngine.requests.some((line) => line.includes("/top"))).toBe(true); // The response came through a channel between nodes.
  await Promise.all([localEngine.close(), remoteEngine.close()]);
  expect(proxiedRequests).toBe(0);
});

test("bypasses the proxy in the engine client and the CLI", async () => {
  const testNode = await cluster.start("m1");
  const fake = new FakeEngine();
  await fake.listen(testNode.engineSocket);
  const engine = new DockerEngine(testNode.engineSocket);
  await engine.info().catch(() => {}); // Ignore the error, because the fake engine's response cannot be parsed.
  engine.close();
  const remote = http.createServer((_, response) => response.end("{}")).listen(0, "127.0.0.1");
  await once(remote, "listening");
  const program = fileURLToPath(new URL("../../../cli/main.ts", import.meta.url));
  for (const host of [`unix://${testNode.socket}`, `tcp://127.0.0.1:${(remote.address() as AddressInfo).port}`]) {
    const { stdout } = await promisify(execFile)(process.execPath, [program, "-H", host, "version"]);
    expect(stdout).toContain("Version");
  }
  remote.close();
  await fake.close();
  expect(proxiedRequests).toBe(0);
});
