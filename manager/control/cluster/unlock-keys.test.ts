import { beforeEach, expect, test } from "vitest";
import { asId } from "../../../base/id.ts";
import { limits } from "../../../base/limit.ts";
import type { Command } from "../../../model/cluster/command.ts";
import { getActiveUnlockKeys } from "../../../model/cluster/unlock-keys.ts";
import { defaultSwarmSpec } from "../../../model/parse/swarm-spec.ts";
import { joining, versionOf, World } from "../../plan/scenario/world.ts";

let harness: World;
beforeEach(() => {
  harness = new World();
  const { description, ...m1 } = joining("m1", "manager");
  harness.must({ ...m1, description: { ...description, canLock: true } as NonNullable<typeof description> }); // The cast is safe because no field is omitted.
});

function update(locks: boolean, newUnlockKey: string, rotatesUnlockKey = false): Command {
  const cluster = harness.state.cluster();
  const version = cluster?.meta.version ?? 0;
  const spec = { ...defaultSwarmSpec, EncryptionConfig: { AutoLockManagers: locks } };
  return { kind: "updateCluster", version, spec, newUnlockKey, rotatesUnlockKey };
}

function reveal(unlockKey: string): void {
  harness.must({ kind: "tellUnlockKey", unlockKey });
}

function keys(): readonly string[] {
  const cluster = harness.state.cluster();
  return cluster === undefined ? [] : getActiveUnlockKeys(cluster);
}

test("adds a key when autolock is enabled or rotation is requested, and keeps previous keys", () => {
  harness.must(update(false, "a", true));
  expect(keys()).toEqual([]);
  harness.must(update(true, "b"));
  reveal("b");
  expect(keys()).toEqual(["b"]);
  harness.must(update(true, "c"));
  expect(keys()).toEqual(["b"]);
  harness.must(update(true, "d", true));
  reveal("d");
  expect(keys()).toEqual(["d", "b"]);
  harness.must(update(false, "e"));
  expect(keys()).toEqual([]);
  // A manager that was offline the whole time is still locked with the first key.
  harness.must(update(true, "f"));
  expect(keys()).toEqual([]);
  reveal("f");
  expect(keys()).toEqual(["f", "d", "b"]);
});

test("never locks disks with a key that has not been revealed to a user", () => {
  harness.must(update(true, "a"));
  expect(keys()).toEqual([]);
  reveal("a");
  harness.must(update(true, "b", true));
  harness.must(update(true, "c", true));
  expect(keys()).toEqual(["a"]);
  expect(() => reveal("b")).toThrow("the unlock key has just changed");
  reveal("c");
  expect(keys()).toEqual(["c", "b", "a"]);
});

test("limits the number of stored keys", () => {
  for (let at = 0; at < limits.unlockKeysMax + 5; at += 1) harness.must(update(true, `key ${at}`, true));
  reveal(`key ${limits.unlockKeysMax + 4}`);
  expect(keys()).toHaveLength(limits.unlockKeysMax);
});

test("does not allow autolock together with managers that do not support it", () => {
  const older = "runs a version of Skein without autolock";
  harness.must(joining("m2", "manager"));
  expect(() => harness.must(update(true, "a"))).toThrow(`node m2 ${older}`);
  expect(keys()).toEqual([]);
  const spec = { Labels: {}, Role: "worker", Availability: "active" } as const;
  const demoted = { kind: "updateNode", id: asId<"node">("m2"), spec } as const;
  harness.must({ ...demoted, version: versionOf(harness.state, "node", "m2") });
  harness.must(update(true, "a"));
  const promoted = { ...demoted, spec: { ...spec, Role: "manager" } } as const;
  expect(() => harness.must({ ...promoted, version: versionOf(harness.state, "node", "m2") })).toThrow(older);
  expect(() => harness.must(joining("m3", "manager"))).toThrow(older);
  harness.must(joining("w1", "worker"));
});
