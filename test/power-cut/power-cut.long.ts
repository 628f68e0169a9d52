import { randomBytes, randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { VmManager } from "./vm-manager.ts";

/*
 * Cuts the power to a virtual machine that runs a manager, so that the machine's page cache is lost. This process is
 * the client, and records which writes the manager has acknowledged. Each test continues from the previous test's
 * state, because a boot takes about 40 seconds of CPU time.
 */

const timeout = 1_800_000;
const writers = 4;
/**
 * The number of configs to keep. The test removes older configs, which exercises removals and keeps snapshots at about
 * 500 KB.
 */
const configsKept = 60;

let manager: VmManager;
/** The data of acknowledged configs, by name. */
const created = new Map<string, string>();
const removed = new Set<string>();

beforeAll(async () => {
  manager = await VmManager.create();
  await manager.boot();
}, timeout);
beforeEach(({ onTestFailed }) => onTestFailed(() => console.log(manager.output)));
afterAll(() => manager?.remove(), timeout);

describe("a manager whose power is cut", { timeout }, () => {
  test("a manager keeps its swarm when the power is cut right after `swarm init`", async () => {
    // With these settings, a snapshot or a log compaction is nearly always in progress.
    const Raft = { SnapshotInterval: 5, LogEntriesForSlowFollowers: 1 };
    const nodeId = await manager.request<string>("POST", "/swarm/init", { Spec: { Raft } });
    await manager.cutPower();
    await manager.boot();
    expect(await manager.request("GET", "/nodes")).toMatchObject([{ ID: nodeId, ManagerStatus: { Leader: true } }]);
    expect(await manager.request("GET", "/swarm")).toMatchObject({ Spec: { Raft } });
  });

  // Each boot starts a new Raft log file. With a small number of writes, the power cut interrupts the compaction of the
  // previous file.
  test.each([100, randomInt(3, 12), randomInt(20, 60)])(
    "keeps every acknowledged write (%i writes)",
    async (writes) => {
      await writeUntilPowerCut(writes);
      await manager.boot();
      expect(await findLostWrites()).toEqual([]);
      expect(manager.output).toMatch(/raft\/snapshots\/.*\.snap/);
      expect(manager.output).not.toContain("log-0000000001.seg");
    },
  );

  test("loses acknowledged writes when fsync is disabled (negative control)", async () => {
    // Disable snapshots, so that the Raft log stays readable after data is lost. The loss then appears as missing
    // writes instead of a damaged file.
    const { Version, Spec } = await manager.request<Swarm>("GET", "/swarm");
    const spec = { ...Spec, Raft: { ...Spec.Raft, SnapshotInterval: 10_000 } };
    await manager.request("POST", `/swarm/update?version=${Version.Index}`, spec);
    await manager.cutPower();
    await manager.boot({ fsync: false });
    await writeUntilPowerCut(20);
    await manager.boot();
    expect(await findLostWrites()).not.toEqual([]);
  });
});

interface Swarm {
  readonly Version: { readonly Index: number };
  readonly Spec: { readonly Raft: object };
}

/** Writes concurrently. Cuts the power at a random moment after `count` acknowledgements, while further writes are in progress. */
async function writeUntilPowerCut(count: number): Promise<void> {
  const enough = Promise.withResolvers<void>();
  let acknowledged = 0;
  const write = async (): Promise<never> => {
    for (;;) {
      await (created.size > configsKept ? removeOldestConfig() : createConfig());
      acknowledged += 1;
      if (acknowledged === count) enough.resolve();
    }
  };
  const running = Array.from({ length: writers }, write);
  // If a write fails before the power cut, the test fails. After the power cut, all writes are expected to fail.
  await Promise.race([enough.promise.then(() => sleep(randomInt(300))), ...running]);
  await manager.cutPower();
  await Promise.allSettled(running);
}

async function createConfig(): Promise<void> {
  const [Name, Data] = [randomBytes(8).toString("hex"), randomBytes(6_000).toString("base64")];
  await manager.request("POST", "/configs/create", { Name, Data });
  created.set(Name, Data);
}

async function removeOldestConfig(): Promise<void> {
  const [name = ""] = created.keys();
  // Until the removal is acknowledged, the config may or may not exist.
  created.delete(name);
  await manager.request("DELETE", `/configs/${name}`);
  removed.add(name);
}

async function findLostWrites(): Promise<readonly string[]> {
  const configs = await manager.request<{ Spec: { Name: string; Data: string } }[]>("GET", "/configs");
  const stored = new Map(configs.map(({ Spec }) => [Spec.Name, Spec.Data]));
  return [
    ...[...created].filter(([name, data]) => stored.get(name) !== data).map(([name]) => `creation of ${name}`),
    ...[...removed].filter((name) => stored.has(name)).map((name) => `removal of ${name}`),
  ];
}
