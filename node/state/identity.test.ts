import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { asId } from "../../model/shared/id.ts";
import { type Identity, readIdentity, removeState, writeIdentity } from "./identity.ts";

const identity: Identity = {
  nodeId: asId("n1"),
  clusterId: asId("c1"),
  role: "manager",
  certificate: "certificate",
  key: "key",
  root: "root",
  advertiseAddress: "10.0.0.1:2377",
  listenAddress: "0.0.0.0:2377",
  dataPathAddress: "10.0.0.1",
  managers: ["10.0.0.1:2377"],
  raft: { id: 7, key: "key" },
};

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "skein-identity-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

test("saves the identity in a file that only its owner can read", async () => {
  expect(await readIdentity(directory)).toBeUndefined();
  await writeIdentity(directory, identity);
  await writeIdentity(directory, { ...identity, role: "worker" });
  expect(await readIdentity(directory)).toEqual({ ...identity, role: "worker" });
  expect(readdirSync(directory)).toEqual(["identity.json"]);
  expect(statSync(join(directory, "identity.json")).mode & 0o777).toBe(0o600);
});

test("leaves no key on disk after an interrupted or failed write", async () => {
  const next = join(directory, "identity.json.new");
  writeFileSync(next, "half");
  await writeIdentity(directory, identity);
  expect(readdirSync(directory)).toEqual(["identity.json"]);
  writeFileSync(next, "half");
  await removeState(directory);
  expect(readdirSync(directory)).toEqual([]);
  mkdirSync(join(directory, "identity.json"));
  await expect(writeIdentity(directory, identity)).rejects.toThrow("EISDIR");
  expect(readdirSync(directory)).toEqual(["identity.json"]);
});

test("fails when the identity file is invalid", async () => {
  writeFileSync(join(directory, "identity.json"), '{"nodeId":"n1"}');
  await expect(readIdentity(directory)).rejects.toThrow("identity.json: a required field is missing");
  writeFileSync(join(directory, "identity.json"), "{");
  await expect(readIdentity(directory)).rejects.toThrow(/failed to read .*identity\.json/);
});

test("removes all membership state", async () => {
  await writeIdentity(directory, identity);
  writeFileSync(join(directory, "raft"), "");
  await removeState(directory);
  expect(readdirSync(directory)).toEqual([]);
});
