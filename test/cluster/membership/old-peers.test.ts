import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createSecureServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { checkUpgrade } from "../../../daemon/upgrade-check.ts";
import { versionLabel } from "../../../model/node/node.ts";
import type { Identity } from "../../../node/state/identity.ts";
import { TestCluster, type TestNode } from "../harness/cluster.ts";

/* test/e2e/upgrade/old-versions.long.ts repeats these cases with the real older builds. */

const cluster = new TestCluster((name, description) =>
  name === "old" ? { ...description, engineLabels: { [versionLabel]: "0.2.0" } } : description,
);
let manager: TestNode;
let identity: Identity;

beforeAll(async () => {
  manager = await cluster.start("m1");
  await manager.request("POST", "/swarm/init", {});
  identity = JSON.parse(readFileSync(`${manager.stateDir}/identity.json`, "utf8"));
});
afterAll(() => cluster.close());

/** Like a manager before 0.3, this server speaks HTTP/2 whichever server name the client requests. */
async function startOldManager(): Promise<string> {
  const server = createSecureServer({ cert: identity.certificate, key: identity.key }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`; // The server listens on TCP.
}

function writeState(name: string, managers: readonly string[]): string {
  const directory = `${cluster.directory}/${name}`;
  mkdirSync(directory, { recursive: true });
  writeFileSync(`${directory}/identity.json`, JSON.stringify({ ...identity, advertiseAddress: "self", managers }));
  return directory;
}

test("rejects the join of a node with version 0.2, and does not list that node", async () => {
  const { JoinTokens } = (await manager.request("GET", "/swarm")).body;
  const join = { RemoteAddrs: [manager.address], JoinToken: JoinTokens.Worker };
  const { body } = await (await cluster.start("old")).request("POST", "/swarm/join", join);
  expect(body.message).toMatch(/the joining node runs Skein 0.2.0, .* to 0.3 first/);
  expect((await manager.request("GET", "/nodes")).body).toHaveLength(1);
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
