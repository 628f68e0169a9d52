import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { workerIdentity } from "../test/worker-identity.ts";
import { getStatePaths, type Identity, readIdentity } from "./identity.ts";
import { IdentityStore } from "./identity-store.ts";

let stateDir: string;
let store: IdentityStore;
beforeEach(async () => {
  stateDir = mkdtempSync(join(tmpdir(), "skein-identity-store-"));
  store = new IdentityStore(stateDir, { ...(await workerIdentity()), managers: [] });
});
afterEach(() => rmSync(stateDir, { recursive: true, force: true }));

function addManager(address: string): Promise<void> {
  return store.update((identity): Identity => ({ ...identity, managers: [...identity.managers, address] }));
}

test("exposes an identity update only after it has been written to disk", async () => {
  const updates = Promise.all([addManager("m1"), addManager("m2")]);
  expect(store.current.managers).toEqual([]);
  await store.idle();
  expect(store.current.managers).toEqual(["m1", "m2"]);
  expect(await readIdentity(stateDir)).toEqual(store.current);
  await updates;
});

test("discards an update that cannot be written, and accepts later updates", async () => {
  const path = getStatePaths(stateDir).identity;
  mkdirSync(path);
  await expect(addManager("m1")).rejects.toThrow("failed to save");
  expect(store.current.managers).toEqual([]);
  rmSync(path, { recursive: true });
  await addManager("m2");
  expect(store.current.managers).toEqual(["m2"]);
});
