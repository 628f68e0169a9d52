import { execFile } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { realClock, realRandom } from "../base/io/real.ts";
import { docker } from "../cli/test/cluster.ts";
import { skein } from "../cli/test/session.ts";
import { createRoot } from "../manager/ca/io/certificate.ts";
import { inNewWorlds } from "./test/new-worlds.ts";
import { openSecurely } from "./test/remote-endpoint.ts";
import { swarmOf, trustRoot } from "./test/rotation.ts";
import { serveOverTcp, type TcpApi } from "./test/serve-over-tcp.ts";
import { type Machine, until, type World } from "./test/world.ts";

/* The errors that the docker CLI and the skein CLI print when a node cannot serve them over TCP. Both verify the server. */

let world: World;
inNewWorlds((fresh) => {
  world = fresh;
});

const withDocker = test.runIf(existsSync(docker));
const lockedMessage = 'Please use "docker swarm unlock" to unlock it.';

async function serve(machine: Machine): Promise<TcpApi> {
  const api = await serveOverTcp(world, machine);
  onTestFinished(() => api.close());
  return api;
}

/** Returns the stderr of `node ls` from both CLIs. */
async function errorsOf({ port }: TcpApi, root: string): Promise<readonly string[]> {
  writeFileSync(`${world.directory}/ca.pem`, root);
  const host = `tcp://127.0.0.1:${port}`;
  const environment = { DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: world.directory, DOCKER_CONFIG: world.directory };
  const env = { ...environment, DOCKER_HOST: host, DOCKER_CUSTOM_HEADERS: "Authorization=Bearer skein_1" };
  const ofDocker = await new Promise<string>((resolve) => {
    execFile(docker, ["node", "ls"], { env }, (_error, _stdout, stderr) => resolve(stderr));
  });
  const { stderr } = await skein(["node", "ls"], { host, environment: { ...environment, SKEIN_TOKEN: "skein_1" } });
  return [ofDocker, stderr];
}

async function expectResponse(api: TcpApi, root: string, message: string): Promise<void> {
  for (const error of await errorsOf(api, root)) {
    expect(error).toContain(message);
    expect(error).not.toMatch(/x509|certificate/);
  }
}

async function enableAutolock(via: Machine): Promise<void> {
  const { Version, Spec } = (await via.ask("GET", "/swarm")).body;
  const spec = { ...Spec, EncryptionConfig: { AutoLockManagers: true } };
  await via.ask("POST", `/swarm/update?version=${Version.Index}`, spec);
  await via.ask("GET", "/swarm/unlockkey");
}

withDocker("a worker responds that it is a worker, also to a large request, and holds no server key", async () => {
  const [manager, worker] = (await swarmOf(world, 1, 1)) as [Machine, Machine];
  const [api, ca] = [await serve(worker), await trustRoot(manager)];
  await expectResponse(api, ca, "this node is a worker");
  const upload = await openSecurely({ port: api.port, ca, method: "POST", path: "/build" }, "x".repeat(4_000_000));
  expect(upload.resume().statusCode).toBe(503);
  expect(worker.node.memory.read("api")).toBeUndefined();
});

withDocker("the only manager responds that it is locked, although no client connected before its restart", async () => {
  const [manager] = (await swarmOf(world, 1, 0)) as [Machine];
  const [before, root] = [await serveOverTcp(world, manager), await trustRoot(manager)];
  await enableAutolock(manager);
  await until("the server certificate", async () => manager.node.memory.read("api"));
  await before.close();
  await manager.stop();
  await expectResponse(await serve(await world.start("m1")), root, lockedMessage);
});

withDocker("a locked manager reports the lock after a reboot, with or without another manager", async () => {
  const [first, second] = (await swarmOf(world, 2, 0)) as [Machine, Machine];
  const root = await trustRoot(first);
  await enableAutolock(first);
  await second.stop();
  second.node.memory.clear();
  const api = await serve(await world.start("m2"));
  await expectResponse(api, root, lockedMessage);
  await first.stop();
  for (const error of await errorsOf(api, root)) expect(error).toContain("needs to be unlocked");
});

withDocker("a manager that has left responds that it is not part of a swarm", async () => {
  const [manager] = (await swarmOf(world, 1, 0)) as [Machine];
  const [api, root] = [await serve(manager), await trustRoot(manager)];
  await expectResponse(api, root, "the token is invalid or has been revoked");
  await manager.ask("POST", "/swarm/leave?force=1");
  await expectResponse(api, root, "this node is not part of a swarm");
});

withDocker("the certificate error names the reason when a node was never in a swarm", async () => {
  const api = await serve(await world.start("new"));
  const errors = await errorsOf(api, createRoot(realClock.now(), realRandom).certificate);
  for (const error of errors) expect(error).toContain("this node is not part of a swarm: create or join one");
});
