import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { promisify } from "node:util";
import { Server, ServerCredentials } from "@grpc/grpc-js";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { checkUpgrade } from "../../../daemon/upgrade-check.ts";
import { createEngine } from "../../../manager/api/engine/engine.ts";
import { versionLabel } from "../../../model/node/node.ts";
import type { Identity } from "../../../node/state/identity.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";

/* test/e2e/upgrade/old-versions.long.ts repeats these cases with the real older builds. */

const versions: Readonly<Record<string, string>> = { old: "0.3.0", previous: "0.4.0" };
const cluster = new TestCluster((name, description) => {
  const version = versions[name];
  return version === undefined ? description : { ...description, engineLabels: { [versionLabel]: version } };
});
let manager: TestNode;
let identity: Identity;

beforeAll(async () => {
  manager = await cluster.start("m1");
  await manager.request("POST", "/swarm/init", {});
  identity = JSON.parse(readFileSync(`${manager.stateDir}/identity.json`, "utf8"));
});
afterAll(() => cluster.close());

/** Like a manager before 0.4, this server lacks the method that compares generations. */
async function startOldManager(): Promise<string> {
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  const keys = [{ cert_chain: Buffer.from(identity.certificate), private_key: Buffer.from(identity.key) }];
  const port = await promisify(server.bindAsync.bind(server))("127.0.0.1:0", ServerCredentials.createSsl(null, keys));
  return `127.0.0.1:${port}`;
}

function writeState(name: string, managers: readonly string[]): string {
  const directory = `${cluster.directory}/${name}`;
  mkdirSync(directory, { recursive: true });
  writeFileSync(`${directory}/identity.json`, JSON.stringify({ ...identity, advertiseAddress: "self", managers }));
  return directory;
}

test("rejects the join of a node with version 0.3, and does not list that node", async () => {
  const { JoinTokens } = (await manager.request("GET", "/swarm")).body;
  const join = { RemoteAddrs: [manager.address], JoinToken: JoinTokens.Worker };
  const { body } = await (await cluster.start("old")).request("POST", "/swarm/join", join);
  expect(body.message).toMatch(/the joining node runs Skein 0.3.0, .* to 0.4 first/);
  expect((await manager.request("GET", "/nodes")).body).toHaveLength(1);
});

test("asks for an upgrade instead of connecting to the engine of a node with the previous version", async () => {
  const { JoinTokens } = (await manager.request("GET", "/swarm")).body;
  const worker = await cluster.start("previous");
  await worker.request("POST", "/swarm/join", { RemoteAddrs: [manager.address], JoinToken: JoinTokens.Worker });
  const nodeId = assertPresent(worker.node.state().nodeId, "the node ID");
  await until("the node's description", async () => manager.node.appliedRows()?.node(nodeId)?.description);
  const engine = createEngine(() => manager.node.connectToEngine(nodeId));
  await expect(engine.getApiMinor()).rejects.toThrow(
    /runs Skein 0\.4.*access to its containers.*skein machine upgrade/,
  );
});

test("fails the first start after an upgrade, and every retry, while an older manager responds", async () => {
  const address = await startOldManager();
  const directory = writeState("blocked", [manager.address, address]);
  for (const _ of ["first", "retry"])
    await expect(checkUpgrade(directory)).rejects.toThrow(`the manager at ${address}`);
});

test("starts with a supported manager, and still starts after an older manager has returned", async () => {
  await checkUpgrade(writeState("upgraded", [manager.address]));
  await expect(checkUpgrade(writeState("upgraded", [await startOldManager()]))).resolves.toBeUndefined();
});
