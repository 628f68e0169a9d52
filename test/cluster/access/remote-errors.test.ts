import { execFile } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { skein } from "../../../cli/test/session.ts";
import { docker } from "../../../deploy/setup/docker-cli.ts";
import { createRoot } from "../../../manager/ca/io/certificate.ts";
import { openTlsRequest } from "../../../node/api/test/remote-endpoint.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startSwarm, trustRoot } from "../harness/rotation.ts";
import { serveOverTcp, type TcpApi } from "../harness/serve-over-tcp.ts";

/*
 * Tests the errors that the docker CLI and the skein CLI print when a node cannot serve them over TCP. Both CLIs verify
 * the server's certificate.
 */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

const withDocker = test.runIf(existsSync(docker));
const lockedMessage = 'Please use "docker swarm unlock" to unlock it.';

async function serve(testNode: TestNode): Promise<TcpApi> {
  const api = await serveOverTcp(cluster, testNode);
  onTestFinished(() => api.close());
  return api;
}

/** Returns the stderr of `node ls` from both CLIs. */
async function getCliErrors({ port }: TcpApi, root: string): Promise<readonly string[]> {
  writeFileSync(`${cluster.directory}/ca.pem`, root);
  const host = `tcp://127.0.0.1:${port}`;
  const environment = { DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: cluster.directory, DOCKER_CONFIG: cluster.directory };
  const env = { ...environment, DOCKER_HOST: host };
  // DOCKER_CUSTOM_HEADERS would need docker 27.1.
  const HttpHeaders = { Authorization: "Bearer skein_1" };
  writeFileSync(`${cluster.directory}/config.json`, JSON.stringify({ HttpHeaders }));
  const dockerError = await new Promise<string>((resolve) => {
    execFile(docker, ["node", "ls"], { env }, (_error, _stdout, stderr) => resolve(stderr));
  });
  const { stderr } = await skein(["node", "ls"], { host, environment: { ...environment, SKEIN_TOKEN: "skein_1" } });
  return [dockerError, stderr];
}

async function expectResponse(api: TcpApi, root: string, message: string): Promise<void> {
  for (const error of await getCliErrors(api, root)) {
    expect(error).toContain(message);
    expect(error).not.toMatch(/x509|certificate/);
  }
}

async function enableAutolock(via: TestNode): Promise<void> {
  const { Version, Spec } = (await via.request("GET", "/swarm")).body;
  const spec = { ...Spec, EncryptionConfig: { AutoLockManagers: true } };
  await via.request("POST", `/swarm/update?version=${Version.Index}`, spec);
  await via.request("GET", "/swarm/unlockkey");
}

withDocker("a worker responds that it is a worker, also to a large request, and holds no server key", async () => {
  const [manager, worker] = (await startSwarm(cluster, 1, 1)) as [TestNode, TestNode];
  const [api, ca] = [await serve(worker), await trustRoot(manager)];
  await expectResponse(api, ca, "this node is a worker");
  const upload = await openTlsRequest({ port: api.port, ca, method: "POST", path: "/build" }, "x".repeat(4_000_000));
  expect(upload.resume().statusCode).toBe(503);
  expect(worker.node.memory.read("api")).toBeUndefined();
});

withDocker("the only manager responds that it is locked, although no client connected before its restart", async () => {
  const [manager] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  const [before, root] = [await serveOverTcp(cluster, manager), await trustRoot(manager)];
  await enableAutolock(manager);
  await until("the server certificate", async () => manager.node.memory.read("api"));
  await before.close();
  await manager.stop();
  await expectResponse(await serve(await cluster.start("m1")), root, lockedMessage);
});

withDocker("a locked manager reports the lock after a reboot, with or without another manager", async () => {
  const [first, second] = (await startSwarm(cluster, 2, 0)) as [TestNode, TestNode];
  const root = await trustRoot(first);
  await enableAutolock(first);
  await second.stop();
  second.node.memory.clear();
  const api = await serve(await cluster.start("m2"));
  await expectResponse(api, root, lockedMessage);
  await first.stop();
  for (const error of await getCliErrors(api, root)) expect(error).toContain("needs to be unlocked");
});

withDocker("a manager that has left responds that it is not part of a swarm", async () => {
  const [manager] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  const [api, root] = [await serve(manager), await trustRoot(manager)];
  await expectResponse(api, root, "the token is invalid or has been revoked");
  await manager.request("POST", "/swarm/leave?force=1");
  await expectResponse(api, root, "this node is not part of a swarm");
});

withDocker("the certificate error names the reason when a node was never in a swarm", async () => {
  const api = await serve(await cluster.start("new"));
  const errors = await getCliErrors(api, createRoot(realClock.now(), realRandom).certificate);
  for (const error of errors) expect(error).toContain("this node is not part of a swarm: create or join a swarm");
});
