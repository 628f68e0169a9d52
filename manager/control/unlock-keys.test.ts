import { beforeEach, expect, test } from "vitest";
import { asId } from "../../base/id.ts";
import { limits } from "../../base/limit.ts";
import type { Command } from "../../model/cluster/command.ts";
import { getActiveUnlockKeys } from "../../model/cluster/unlock-keys.ts";
import { defaultSwarmSpec } from "../../model/parse/swarm-spec.ts";
import { joining, versionOf, World } from "../plan/scenario/world.ts";

let world: World;
beforeEach(() => {
  world = new World();
  const { description, ...m1 } = joining("m1", "manager");
  world.must({ ...m1, description: { ...description, canLock: true } as NonNullable<typeof description> }); // The cast is safe because no field is omitted.
});

function update(locks: boolean, newUnlockKey: string, rotatesUnlockKey = false): Command {
  const cluster = world.state.cluster();
  const version = cluster?.meta.version ?? 0;
  const spec = { ...defaultSwarmSpec, EncryptionConfig: { AutoLockManagers: locks } };
  return { kind: "updateCluster", version, spec, newUnlockKey, rotatesUnlockKey };
}

function tell(unlockKey: string): void {
  world.must({ kind: "tellUnlockKey", unlockKey });
}

function keys(): readonly string[] {
  const cluster = world.state.cluster();
  return cluster === undefined ? [] : getActiveUnlockKeys(cluster);
}

test("adds a key when autolock is enabled or rotation is requested, and keeps previous keys", () => {
  world.must(update(false, "a", true));
  expect(keys()).toEqual([]);
  world.must(update(true, "b"));
  tell("b");
  expect(keys()).toEqual(["b"]);
  world.must(update(true, "c"));
  expect(keys()).toEqual(["b"]);
  world.must(update(true, "d", true));
  tell("d");
  expect(keys()).toEqual(["d", "b"]);
  world.must(update(false, "e"));
  expect(keys()).toEqual([]);
  // A manager that was offline the whole time is still locked with the first key.
  world.must(update(true, "f"));
  expect(keys()).toEqual([]);
  tell("f");
  expect(keys()).toEqual(["f", "d", "b"]);
});

test("never locks disks with a key that has not been revealed to a user", () => {
  world.must(update(true, "a"));
  expect(keys()).toEqual([]);
  tell("a");
  world.must(update(true, "b", true));
  world.must(update(true, "c", true));
  expect(keys()).toEqual(["a"]);
  expect(() => tell("b")).toThrow("the unlock key has just changed");
  tell("c");
  expect(keys()).toEqual(["c", "b", "a"]);
});

test("limits the number of stored keys", () => {
  for (let at = 0; at < limits.unlockKeysMax + 5; at += 1) world.must(update(true, `key ${at}`, true));
  tell(`key ${limits.unlockKeysMax + 4}`);
  expect(keys()).toHaveLength(limits.unlockKeysMax);
});

test("does not allow autolock together with managers that do not support it", () => {
  const older = "runs a version of Skein without autolock";
  world.must(joining("m2", "manager"));
  expect(() => world.must(update(true, "a"))).toThrow(`node m2 ${older}`);
  expect(keys()).toEqual([]);
  const spec = { Labels: {}, Role: "worker", Availability: "active" } as const;
  const demoted = { kind: "updateNode", id: asId<"node">("m2"), spec } as const;
  world.must({ ...demoted, version: versionOf(world.state, "node", "m2") });
  world.must(update(true, "a"));
  const promoted = { ...demoted, spec: { ...spec, Role: "manager" } } as const;
  expect(() => world.must({ ...promoted, version: versionOf(world.state, "node", "m2") })).toThrow(older);
  expect(() => world.must(joining("m3", "manager"))).toThrow(older);
  world.must(joining("w1", "worker"));
});
