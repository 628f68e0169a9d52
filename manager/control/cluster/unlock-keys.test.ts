import { beforeEach, expect, test } from "vitest";
import type { Command } from "../../../model/cluster/command.ts";
import { getActiveUnlockKeys } from "../../../model/cluster/unlock-keys.ts";
import { defaultSwarmSpec } from "../../../model/parse/swarm-spec.ts";
import { limits } from "../../../model/shared/limit.ts";
import { joinCommand, TestLeader } from "../../plan/scenario/leader.ts";

let harness: TestLeader;
beforeEach(() => {
  harness = new TestLeader();
  const { description, ...m1 } = joinCommand("m1", "manager");
  harness.mustRun({ ...m1, description: { ...description } as NonNullable<typeof description> }); // The cast is safe because no field is omitted.
});

function update(locks: boolean, newUnlockKey: string, rotatesUnlockKey = false): Command {
  const cluster = harness.state.cluster();
  const version = cluster?.meta.version ?? 0;
  const spec = { ...defaultSwarmSpec, EncryptionConfig: { AutoLockManagers: locks } };
  return { kind: "updateCluster", version, spec, newUnlockKey, rotatesUnlockKey };
}

function reveal(unlockKey: string): void {
  harness.mustRun({ kind: "activateUnlockKey", unlockKey });
}

function keys(): readonly string[] {
  const cluster = harness.state.cluster();
  return cluster === undefined ? [] : getActiveUnlockKeys(cluster);
}

test("adds a key when autolock is enabled or the key is rotated", () => {
  harness.mustRun(update(false, "a", true));
  expect(keys()).toEqual([]);
  harness.mustRun(update(true, "b"));
  reveal("b");
  expect(keys()).toEqual(["b"]);
  harness.mustRun(update(true, "c"));
  expect(keys()).toEqual(["b"]);
  harness.mustRun(update(true, "d", true));
  reveal("d");
  expect(keys()).toEqual(["d", "b"]);
  harness.mustRun(update(false, "e"));
  expect(keys()).toEqual([]);
  // A manager that was offline the whole time is still locked with the first key.
  harness.mustRun(update(true, "f"));
  expect(keys()).toEqual([]);
  reveal("f");
  expect(keys()).toEqual(["f", "d", "b"]);
});

test("does not use an unlock key until a user has seen it", () => {
  harness.mustRun(update(true, "a"));
  expect(keys()).toEqual([]);
  reveal("a");
  harness.mustRun(update(true, "b", true));
  harness.mustRun(update(true, "c", true));
  expect(keys()).toEqual(["a"]);
  expect(() => reveal("b")).toThrow("the unlock key has just changed");
  reveal("c");
  expect(keys()).toEqual(["c", "b", "a"]);
});

test("limits the number of stored keys", () => {
  for (let at = 0; at < limits.unlockKeysMax + 5; at += 1) harness.mustRun(update(true, `key ${at}`, true));
  reveal(`key ${limits.unlockKeysMax + 4}`);
  expect(keys()).toHaveLength(limits.unlockKeysMax);
});
