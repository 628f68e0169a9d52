import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { realClock } from "../../../base/io/real.ts";
import { expiredPauseText } from "../../../model/volume/standby-protocol.ts";
import { hasMountNamespaces } from "../../../test/runner/host.ts";
import type { VolumeDirectory } from "../../io/volumes/local-directory.ts";
import { VolumeSnapshot } from "./snapshot.ts";

const { signal } = new AbortController();
const setUp = `mkdir -p a/b/c '#d' e v1; for f in a/x a/b/x a/b/c/x '#d/x' v1/x top; do echo "$f" >"$f"; done
head -c 300000 /dev/urandom >a/b/large; cp a/b/large large; cp large '#d/large'; : >a/empty; ln -s v1 link; mkfifo a/pipe`;
const overwrite = (file: string): string => `echo new | dd of=${file} bs=1 seek=262142 conv=notrunc status=none`;
const changes = {
  "changed files": "echo new >a/b/x; echo new >top; echo new >'#d/x'; : >a/x; echo new >a/empty",
  "new entries": "mkdir -p a/b/n/m; echo new >a/b/n/m/x; ln -s x a/b/n/l; : >'#d/;y'",
  "removed entries": "rm -r a/b '#d/x' top",
  "a renamed directory": "mv a/b e/b",
  "new metadata": "chmod 700 a/b .; chown 7:8 a/b/c/x e; chown -h 9 link; chmod 600 a/pipe; touch -d @5 a/b/c",
  "a directory in place of a link or file": "rm link top; mkdir link top; echo new >link/x; echo new >top/x",
  "a file in place of a directory": "rm -r a/b link; echo new >a/b; echo new >link",
  "a link in place of a directory or file": "rm -r a/b top; ln -s ../v1 a/b; ln -s v1 top",
  "hard links": "ln a/x e/x; ln a/x a/b/y; ln large e/large",
  "changed blocks with the old time": `touch -r large e/t; ${overwrite("large")}; touch -r e/t large; ${overwrite("'#d/large'")}`,
  "new sizes": "echo new >>large; truncate -s 100001 a/b/large; truncate -s 900000 '#d/large'",
  "new metadata of large files": "chmod 4750 large; chown 7:8 a/b/large; touch -d @5.5 '#d/large'",
  "a large file in place of a link or directory": "rm -r link v1 a/pipe; cp large link; cp large v1; cp large a/pipe",
};

function describeTree(cwd: string): string {
  const script = String.raw`find . -printf '%P %y %m %U:%G %T@ %n %l\n' | sort; find . -type f -exec md5sum {} + | sort`;
  return execFileSync("sh", ["-c", script], { cwd, encoding: "utf8" });
}

function createProbe(canClone: boolean, cloneMs = 0) {
  return { canClone: async () => canClone, estimateMs: async () => cloneMs };
}

describe.runIf(hasMountNamespaces)("a volume snapshot", () => {
  afterEach(() => void vi.restoreAllMocks());

  function createVolume({ canClone = false, cloneMs = 0, clock = realClock } = {}) {
    const root = fs.mkdtempSync(`${tmpdir()}/skein-snapshot-`);
    onTestFinished(() => fs.rmSync(root, { recursive: true }));
    const paths = { volume: `${root}/volume` as VolumeDirectory, snapshot: `${root}/snapshot` as VolumeDirectory };
    fs.mkdirSync(paths.volume);
    // Makes all entries count as settled.
    vi.spyOn(realClock, "now").mockImplementation(() => Date.now() + 60_000);
    // Without reflinks, cp copies the files instead.
    const snapshot = new VolumeSnapshot(clock, createProbe(canClone, cloneMs));
    return {
      paths,
      snapshot,
      change: (script: string) => execFileSync("sh", ["-ec", script], { cwd: paths.volume }),
      stage: async (maxPauseMs = 60_000) =>
        await snapshot.stage(paths, await snapshot.scan(paths.volume, signal), { maxPauseMs, signal }),
      async expectExactCapture(kind: "capture" | "captureLive" = "capture"): Promise<void> {
        await snapshot[kind](paths, signal);
        expect(describeTree(paths.snapshot)).toBe(describeTree(paths.volume));
      },
    };
  }

  test.each(Object.entries(changes))("is exact after %s", async (_, script) => {
    for (const step of ["capture", "stage", "captureLive"] as const) {
      const volume = createVolume();
      volume.change(setUp);
      await volume.stage();
      volume.change(script);
      if (step === "stage") await volume.stage();
      await volume.expectExactCapture(step === "stage" ? "capture" : step);
    }
  });

  test("does not write through a hard link that the volume no longer has", async () => {
    const volume = createVolume();
    volume.change(`${setUp}; ln large e/large`);
    await volume.stage();
    await volume.expectExactCapture();
    volume.change(`cp large new; mv new large; ${overwrite("large")}`);
    await volume.expectExactCapture();
  });

  test("writes only the changed blocks of a large file, even after skeind has restarted", async () => {
    const volume = createVolume();
    volume.change("head -c 30000000 /dev/urandom >table");
    await volume.stage();
    const path = `${volume.paths.snapshot}/table`;
    const describeFile = () => [fs.statSync(path).ino, fs.statSync(path).birthtimeMs];
    const before = describeFile();
    for (const snapshot of [volume.snapshot, new VolumeSnapshot(realClock, createProbe(false))]) {
      volume.change("head -c 9 /dev/urandom | dd of=table conv=notrunc status=none; echo new >>table");
      await snapshot.capture(volume.paths, signal);
      await snapshot.releaseBusyFiles(volume.paths.snapshot, signal);
      expect([describeTree(volume.paths.snapshot), describeFile()]).toEqual([
        describeTree(volume.paths.volume),
        before,
      ]);
    }
  });

  test("restores a file that another process has deleted from a live snapshot", async () => {
    const volume = createVolume();
    volume.change(setUp);
    await volume.stage();
    await volume.expectExactCapture("captureLive");
    fs.rmSync(`${volume.paths.snapshot}/a/b/x`);
    await volume.expectExactCapture("captureLive");
  });

  test.each(Object.entries({ ...changes, "no change": "true" }))(
    "releases only the busy clones, and is exact again after %s",
    async (_, script) => {
      const volume = createVolume({ canClone: true });
      volume.change(setUp);
      await volume.stage();
      volume.change("echo busy >>a/b/large; echo busy >>large");
      await volume.snapshot.capture(volume.paths, signal);
      await volume.snapshot.releaseBusyFiles(volume.paths.snapshot, signal);
      const exists = (path: string): boolean => fs.existsSync(`${volume.paths.snapshot}/${path}`);
      expect(["a/b/large", "large", "#d/large"].filter(exists)).toEqual(["#d/large"]);
      volume.change(script);
      await volume.stage();
      await volume.expectExactCapture();
    },
  );

  test("patches the busy files while cloning them is slower, and stays exact when it changes the method", async () => {
    let [now, stepMs] = [0, 0];
    const volume = createVolume({ canClone: true, clock: { ...realClock, monotonic: () => (now += stepMs) } });
    volume.change(setUp);
    /** Returns the method, which shows in whether the copy of the busy file is released. */
    async function refresh(ms: number): Promise<string> {
      stepMs = ms;
      await volume.stage();
      volume.change("echo busy >>large");
      await volume.expectExactCapture();
      await volume.snapshot.releaseBusyFiles(volume.paths.snapshot, signal);
      return fs.existsSync(`${volume.paths.snapshot}/large`) ? "patch" : "clone";
    }
    const methods = [];
    for (const ms of [100, 2_000, 2_000, 300, 300, 3_000, 3_000]) methods.push(await refresh(ms));
    expect(methods).toEqual(["clone", "clone", "clone", "patch", "patch", "patch", "clone"]);
  });

  test("stops cloning after a pause has reached its limit, also in the next process", async () => {
    const [pause, times] = [new AbortController(), [0, 0, 0, 1_000]];
    let monotonic = (): number => 0;
    const volume = createVolume({ canClone: true, clock: { ...realClock, monotonic: () => monotonic() } });
    volume.change(setUp);
    await volume.stage();
    volume.change("echo busy >>large");
    // The capture reads the clock twice for its listing, and then before and after the copy.
    monotonic = () => {
      if (times.length === 2) pause.abort(new Error(expiredPauseText));
      return times.shift() ?? 0;
    };
    await expect(volume.snapshot.capture(volume.paths, pause.signal)).rejects.toThrow();
    const next = new VolumeSnapshot(realClock, createProbe(false));
    next.setState(structuredClone(volume.snapshot.getState()));
    await next.stage(volume.paths, await next.scan(volume.paths.volume, signal), { maxPauseMs: 1_000, signal });
    volume.change("echo busy >>large");
    await next.capture(volume.paths, signal);
    await next.releaseBusyFiles(volume.paths.snapshot, signal);
    expect(describeTree(volume.paths.snapshot)).toBe(describeTree(volume.paths.volume));
  });

  test("includes the clones in the expected pause, although it cannot rehearse them", async () => {
    const volume = createVolume({ canClone: true, cloneMs: 200, clock: { monotonic: () => 0 } });
    volume.change(setUp);
    expect(await volume.stage(100)).toBe(200);
  });

  test("rehearses a patch instead of a clone that would exceed the limit", async () => {
    const volume = createVolume({ canClone: true, cloneMs: 9_000, clock: { monotonic: () => 0 } });
    volume.change(setUp);
    vi.spyOn(realClock, "now").mockReturnValue(0); // All files are busy.
    expect(await volume.stage(5_000)).toBe(0);
    expect(describeTree(volume.paths.snapshot)).toBe(describeTree(volume.paths.volume));
  });

  test("deletes the outdated clones of busy files before the pause", async () => {
    const volume = createVolume({ canClone: true });
    volume.change(setUp);
    await volume.stage();
    vi.spyOn(realClock, "now").mockReturnValue(0); // All files are busy.
    volume.change("echo busy >>large");
    await volume.stage();
    expect(fs.existsSync(`${volume.paths.snapshot}/large`)).toBe(false);
    await volume.expectExactCapture();
  });

  test("does not compare the whole volume during the pause", async () => {
    const volume = createVolume();
    volume.change(setUp);
    await volume.stage();
    volume.change(`${changes["changed files"]}; ${changes["new entries"]}; ${changes["a renamed directory"]}`);
    // A comparison of the unchanged directory would delete this file.
    fs.writeFileSync(`${volume.paths.snapshot}/v1/marker`, "");
    await volume.snapshot.capture(volume.paths, signal);
    expect(fs.readdirSync(`${volume.paths.snapshot}/v1`)).toContain("marker");
  });
});
