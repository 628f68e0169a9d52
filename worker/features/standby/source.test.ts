import { mkdtempSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { deserialize, serialize } from "node:v8";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { realClock } from "../../../base/io/real.ts";
import { hasMountNamespaces } from "../../../test/runner/host.ts";
import { toContainerStatus } from "../../engine/docker/responses.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { PauseLeases } from "../../io/volumes/pause-leases.ts";
import { label } from "../../naming.ts";
import { taskWith } from "../../test/sample.ts";
import { VolumeSnapshot } from "./snapshot.ts";
import { StandbySource } from "./source.ts";

const operation = { id: "s1", names: ["data"], serviceId: "db", captureId: "c1", maxPauseMs: 60_000 };
const { signal } = new AbortController();
const starting = { Status: "starting", FailingStreak: 0 };
const healthy = { Status: "healthy", FailingStreak: 0 };
const afterPause = { Status: "unhealthy", FailingStreak: 0 };

/** Each inspection takes a minute, and returns the next of the engine's health states. The last state stays. */
async function createSource(states: readonly (typeof healthy)[]) {
  const engine = new MemoryEngine();
  const root = mkdtempSync(`${tmpdir()}/skein-source-`);
  onTestFinished(() => rmSync(root, { recursive: true }));
  engine.volumeRoot = root;
  engine.images.add("busybox:latest");
  const { spec } = taskWith("db", { Mounts: [{ Type: "volume", Source: "data", Target: "/data" }] });
  const plan = { name: "db", spec, networking: { dns: [], attachments: [] }, files: [] };
  await engine.start(await engine.create({ ...plan, labels: { [label.serviceId]: "db" } }));
  writeFileSync(`${root}/data/_data/rows`, "rows");
  let minutes = 0;
  vi.spyOn(engine, "inspect").mockImplementation(async (Id) => {
    const Health = states[Math.min(minutes++, states.length - 1)];
    engine.calls.push(Health.Status);
    return toContainerStatus({ Id, Name: "db", Config: {}, State: { Running: true, Health } });
  });
  const store = { paused: new Set<string>(), save: async () => undefined };
  const host = { engine, clock: { monotonic: () => minutes * 60_000 }, isRestoringVolume: () => false, log: vi.fn() };
  const restart = () => new StandbySource(host, new PauseLeases(engine, store, { purpose: "", limitHint: "" }));
  return { engine, root, store, passMinute: () => minutes++, source: restart(), restart };
}

describe.runIf(hasMountNamespaces)("a refresh", () => {
  test.each([starting, afterPause])(
    "pauses a task that is $Status only after a health check has passed",
    async (state) => {
      const { engine, source } = await createSource([healthy, state, healthy]);
      await source.stage(operation, signal);
      expect((await source.capture(operation, signal)).error).toBe("");
      expect(engine.calls.join()).toMatch(new RegExp(`${state.Status}(,healthy)+,pause db,unpause db$`));
    },
  );

  test("does not count the time after the unpause as part of the pause", async () => {
    const { engine, store, passMinute, source } = await createSource([healthy]);
    await source.stage(operation, signal);
    vi.spyOn(store, "save").mockImplementation(async () => void passMinute());
    const unpause = engine.unpause.bind(engine);
    vi.spyOn(engine, "unpause").mockImplementation((id) => unpause(id).finally(passMinute));
    expect(await source.capture(operation, signal)).toMatchObject({ pausedMs: 60_000, error: "" });
  });

  test("neither pauses the task nor waits for its health check in the live mode", async () => {
    const { engine, source } = await createSource([starting]);
    const live = { ...operation, isLive: true };
    expect((await source.stage(live, signal)).expectedPauseMs).toBe(0);
    expect(await source.capture(live, signal)).toMatchObject({ pausedMs: 0, error: "" });
    expect(engine.calls.join()).not.toContain("pause");
  });

  test.each([
    { roundsMs: [100], name: "trusts a short first rehearsal" },
    { roundsMs: [50_000, 900], name: "does not judge by the rehearsal that fills the snapshot" },
    { roundsMs: [50_000, 9_000, 1_100], name: "rehearses again while the time falls" },
    { roundsMs: [9_000, 8_000], name: "stops rehearsing when the time stays far too long" },
  ])("$name", async ({ roundsMs }) => {
    const { source } = await createSource([healthy]);
    const stage = vi.spyOn(VolumeSnapshot.prototype, "stage");
    onTestFinished(() => stage.mockRestore());
    for (const ms of roundsMs) stage.mockResolvedValueOnce(ms);
    expect((await source.stage({ ...operation, maxPauseMs: 1_000 }, signal)).expectedPauseMs).toBe(roundsMs.at(-1));
    expect(stage).toHaveBeenCalledTimes(roundsMs.length);
  });

  test.each([
    [starting, "until its first health check has passed"],
    [afterPause, "shorten the health check's interval"],
  ])("fails with the cause when the health stays %j", async (state, message) => {
    const { source } = await createSource([state]);
    await expect(source.stage(operation, signal)).rejects.toThrow(message);
  });
});

describe.runIf(hasMountNamespaces)("the first refresh after a restart", () => {
  async function refresh(source: StandbySource): Promise<void> {
    // Makes all files count as settled. A refresh always copies a file that has just changed.
    const now = vi.spyOn(realClock, "now").mockImplementation(() => Date.now() + 60_000);
    try {
      await source.stage(operation, signal);
      expect((await source.capture(operation, signal)).error).toBe("");
    } finally {
      now.mockRestore();
    }
  }

  async function stopAfterRefresh() {
    const { root, source, restart } = await createSource([healthy]);
    await refresh(source);
    await source.suspend();
    const [copy, file] = ["data/rows", ".versions-1"].map((path) => `${root}/skein-standby-s1/_data/${path}`);
    const { ctimeMs } = statSync(copy);
    return { volume: `${root}/data/_data`, copy, file, restart, wasCopied: () => statSync(copy).ctimeMs !== ctimeMs };
  }

  function editFile(file: string, fields: object): void {
    writeFileSync(file, serialize({ ...deserialize(readFileSync(file)), ...fields }));
  }

  test("copies a file that changed while skeind was stopped", async () => {
    const { volume, copy, restart } = await stopAfterRefresh();
    writeFileSync(`${volume}/rows`, "ROWS");
    await refresh(restart());
    expect(readFileSync(copy, "utf8")).toBe("ROWS");
  });

  test("skips an unchanged file, unless the previous process has crashed", async () => {
    const { restart, wasCopied } = await stopAfterRefresh();
    await refresh(restart());
    expect(wasCopied()).toBe(false);
    await refresh(restart());
    expect(wasCopied()).toBe(true);
  });

  test.each([
    ["the host has rebooted", (file: string) => editFile(file, { boot: "other" })],
    ["the snapshot was written to later", (file: string) => editFile(file, { savedAt: Date.now() - 3_600_000 })],
    ["the saved versions are incomplete", (file: string) => truncateSync(file, 100)],
  ])("copies an unchanged file if %s", async (_, change) => {
    const { file, restart, wasCopied } = await stopAfterRefresh();
    change(file);
    await refresh(restart());
    expect(wasCopied()).toBe(true);
  });
});
