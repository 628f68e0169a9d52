import childProcess, { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { duplexPair } from "node:stream";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { realClock } from "../../../base/io/real.ts";
import { hasMountNamespaces } from "../../../test/runner/host.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { PauseLeases } from "../../io/volumes/pause-leases.ts";
import { label } from "../../naming.ts";
import { taskWith } from "../../test/sample.ts";
import { StandbySource } from "./source.ts";
import { StandbyTarget } from "./target.ts";

/*
 * Cuts a node's power at every step of a standby copy's refresh. A step is a command, a flush or a write of the record.
 * The node loses its memory, and each file that it has not flushed keeps its size and time, but has damaged content.
 */

type Side = "source" | "target";

function describeTree(cwd: string): string {
  const script = String.raw`find . -printf '%P %y %m %T@\n' | sort; find . -type f -exec md5sum {} + | sort`;
  return execFileSync("sh", ["-c", script], { cwd, encoding: "utf8" });
}

function listVersions(directory: string): readonly string[] {
  if (!fs.existsSync(directory)) return [];
  const options = ["-mindepth", "2", "-type", "f", "-printf", String.raw`%i:%C@ %p\n`];
  return execFileSync("find", [directory, ...options], { encoding: "utf8" })
    .split("\n")
    .slice(0, -1);
}

function damage(path: string): void {
  const script = `t=$(stat -c %y "$0"); printf LOST | dd of="$0" conv=notrunc status=none; touch -d "$t" "$0"`;
  execFileSync("sh", ["-ec", script, path]);
}

async function createPair(isLive: boolean) {
  const root = fs.mkdtempSync(`${tmpdir()}/skein-power-cut-`);
  onTestFinished(() => fs.rmSync(root, { recursive: true }));
  const engines = { source: new MemoryEngine(), target: new MemoryEngine() };
  for (const side of ["source", "target"] as const) engines[side].volumeRoot = `${root}/${side}`;
  const getStorage = (side: Side): string => `${root}/${side}/skein-standby-s1/_data`;
  const engine = engines.source;
  engine.images.add("busybox:latest");
  const { spec } = taskWith("db", { Mounts: [{ Type: "volume", Source: "data", Target: "/data" }] });
  const plan = { name: "db", spec, networking: { dns: [], attachments: [] }, files: [] };
  await engine.start(await engine.create({ ...plan, labels: { [label.serviceId]: "db" } }));
  const volume = `${root}/source/data/_data`;
  for (const name of ["table", "static"]) fs.writeFileSync(`${volume}/${name}`, randomBytes(300_000));

  let power = new AbortController();
  const transfers: Promise<unknown>[] = [];
  const channels = {
    async open(_: unknown, { body }: { body: never }) {
      const [local, remote] = duplexPair({ autoDestroy: false });
      const { signal } = power;
      for (const end of [local, remote]) {
        end.on("error", () => undefined);
        signal.addEventListener("abort", () => end.destroy(signal.reason));
      }
      const fail = (error: Error) => local.destroy(error);
      transfers.push(target.receive(body, remote, signal).then(() => remote.end(), fail));
      return local;
    },
  };
  const leases = new PauseLeases(engine, { paused: new Set(), save: async () => {} }, { purpose: "", limitHint: "" });
  const createSource = () =>
    new StandbySource({ engine, channels, clock: realClock, isRestoringVolume: () => false }, leases);
  let [source, target] = [createSource(), new StandbyTarget(engines.target, "s1")];

  const flushed = { source: new Set<string>(), target: new Set<string>() };
  let cut = { side: "source", remainingSteps: -1 };
  const getSide = (path: string): Side => (path.startsWith(`${root}/source`) ? "source" : "target");
  const step = (path: string): void => {
    if (getSide(path) === cut.side && cut.remainingSteps-- === 0) power.abort(new Error("power cut"));
    power.signal.throwIfAborted();
  };
  const [{ spawn }, { rename }] = [childProcess, fs.promises];
  vi.spyOn(childProcess, "spawn").mockImplementation((program, args, options) => {
    const directory = args.find((arg) => arg.startsWith(root)) ?? "";
    step(directory);
    if (args.includes("sync")) flushed[getSide(directory)] = new Set(listVersions(getStorage(getSide(directory))));
    return spawn(program, args, options);
  });
  vi.spyOn(fs.promises, "rename").mockImplementation(async (from, to) => {
    step(`${to}`);
    await rename(from, to);
    step(`${to}`);
  });
  syncBuiltinESMExports();
  // Makes all entries count as settled, so that a refresh skips as many files as it can.
  vi.spyOn(realClock, "now").mockImplementation(() => Date.now() + 60_000);

  let count = 0;
  function write(): void {
    count += 1;
    const table = fs.openSync(`${volume}/table`, "r+");
    for (const position of [8_192, 200_000]) fs.writeSync(table, `row ${count}`, position);
    fs.closeSync(table);
    fs.rmSync(`${volume}/log-${count - 1}`, { force: true });
    fs.writeFileSync(`${volume}/log-${count}`, `row ${count}`);
  }

  /** The states of the volume that a refresh has captured, by capture ID. */
  const captured = new Map<string, string>();
  async function refresh(): Promise<void> {
    const { signal } = power;
    write();
    const captureId = `c${count}`;
    const operation = {
      id: "s1",
      names: ["data"],
      serviceId: "db",
      captureId,
      maxPauseMs: 600_000,
      isLive,
    };
    const baseId = await target.open({ ...operation, source: await source.stage(operation, signal) }, signal);
    write();
    captured.set(captureId, describeTree(volume));
    expect((await source.capture(operation, signal)).error).toBe("");
    await source.send({ ...operation, baseId, to: "w2" }, signal);
    await target.publish({ ...operation, capturedAt: count }, signal);
    expect(expectCompleteCopy()).toBe(captureId);
  }

  function expectCompleteCopy(): string {
    const { current, captureId } = JSON.parse(fs.readFileSync(`${getStorage("target")}/standby.json`, "utf8"));
    expect(describeTree(`${getStorage("target")}/${current}/data`)).toBe(captured.get(captureId));
    return captureId;
  }

  /** Returns false if the refresh has fewer steps. */
  async function cutPower(side: Side, remainingSteps: number): Promise<boolean> {
    cut = { side, remainingSteps };
    await refresh().catch((error: unknown) => {
      if (!power.signal.aborted) throw error;
    });
    await Promise.all(transfers);
    cut = { side, remainingSteps: -1 };
    if (!power.signal.aborted) return false;
    power = new AbortController();
    for (const version of listVersions(getStorage(side)))
      if (!flushed[side].has(version)) damage(version.slice(version.indexOf(" ") + 1));
    if (side === "source") source = createSource();
    else target = new StandbyTarget(engines.target, "s1");
    return true;
  }
  return { refresh, cutPower, expectCompleteCopy };
}

describe.runIf(hasMountNamespaces).each(["pause", "live"])("in the %s mode", (mode) => {
  afterEach(() => {
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  });

  test.each(["source", "target"] as const)(
    "a power cut on the %s leaves a complete copy at every step, and the next refresh is exact",
    { timeout: 1_200_000 },
    async (side) => {
      const pair = await createPair(mode === "live");
      await pair.refresh();
      let steps = 0;
      for (; await pair.cutPower(side, steps); steps += 1) {
        pair.expectCompleteCopy();
        await pair.refresh();
      }
      expect(steps).toBeGreaterThan(6);
    },
  );
});
