import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import {
  appendFileSync,
  chmodSync,
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import type { InstallJob, JobReport, RestoreJob } from "../../../model/backup/job.ts";
import { hasMountNamespaces } from "../../../test/runner/host.ts";
import { BackupStore } from "./store.ts";
import { BackupNode } from "./test/node.ts";

/* Restores on small file systems. Mounting them requires root. */

const mib = 1024 ** 2;
const staged = { name: "data", stagingName: "staging" };
const install: InstallJob = { kind: "install", volumes: [{ ...staged, previousName: "data.before" }] };
let node: BackupNode;
let mountPoints: string[];

const read = (volume: string): string => readFileSync(node.path(volume, "rows"), "utf8");
const toSnapshot = ({ snapshotIds = [] }: JobReport) => ({ id: snapshotIds[0] ?? "", tags: [] });

function mountDisk(path: string, sizeMiB: number): void {
  mkdirSync(path, { recursive: true });
  execFileSync("mount", ["-t", "tmpfs", "-o", `size=${sizeMiB}m`, "tmpfs", path]);
  mountPoints.unshift(path);
}

/** Backs up the volume, and returns the job that restores that backup. */
async function backUp(): Promise<RestoreJob> {
  const snapshot = toSnapshot(await node.run({ kind: "volumes", volumes: [{ name: "data", tags: [] }] }));
  return { kind: "restore", volumes: [{ ...staged, snapshot }], precedesInstall: true };
}

async function backUpDump(content: Buffer): Promise<RestoreJob> {
  node.engine.onExec = async ({ onOutput }) => {
    await onOutput?.(content);
    return { exitCode: 0, messages: "" };
  };
  const snapshot = toSnapshot(await node.run({ kind: "dump", taskId: node.taskId, command: "dump", tags: [] }));
  return { kind: "restore", volumes: [staged], dump: { snapshot, command: "load", volumes: ["data"] } };
}

describe.runIf(hasMountNamespaces)("restore", () => {
  beforeEach(async () => {
    node = await BackupNode.create();
    mountPoints = [];
    mountDisk(`${node.directory}/volumes`, 16);
    mkdirSync(node.path("data"), { recursive: true });
  });
  afterEach(async () => {
    for (const path of mountPoints) execFileSync("umount", ["--lazy", path]);
    await node.close();
  });

  test("restores files that have another device number than their directory, but not a nested mount", async () => {
    const [lower, upper] = [`${node.directory}/lower`, `${node.directory}/upper`];
    for (const path of [lower, upper]) mountDisk(path, 1);
    for (const name of ["files", "work"]) mkdirSync(`${upper}/${name}`);
    const options = `xino=off,lowerdir=${lower},upperdir=${upper}/files,workdir=${upper}/work`;
    execFileSync("mount", ["-t", "overlay", "-o", options, "overlay", node.path("data")]);
    mountPoints.unshift(node.path("data"));
    writeFileSync(node.path("data", "rows"), "good");
    mountDisk(node.path("data", "share"), 1);
    writeFileSync(`${node.path("data", "share")}/film`, "large");
    expect(statSync(node.path("data", "rows")).dev).not.toBe(statSync(node.path("data")).dev);
    const job = await backUp();
    execFileSync("umount", mountPoints.splice(0, 1));
    expect((await node.run(job)).error).toBeUndefined();
    expect([read("staging"), readdirSync(node.path("staging", "share"))]).toEqual(["good", []]);
  });

  test("writes nothing if the files do not fit", async () => {
    writeFileSync(node.path("data", "rows"), Buffer.alloc(9 * mib, 1));
    const job = await backUp();
    node.wrapRestic('case "$*" in *" restore "*) echo restore has started >&2; exit 1;; esac');
    expect((await node.run(job)).error).toMatch(/not enough disk space .*: 10 MiB are needed, and 7 MiB are free/);
  });

  test("stops loading a dump before the disk is full, and frees the space", async () => {
    const job = await backUpDump(Buffer.alloc(20 * mib, 1));
    node.engine.onExec = async ({ input, signal }) => {
      signal.addEventListener("abort", () => input?.destroy());
      for await (const chunk of input ?? []) appendFileSync(node.path("staging", "rows"), chunk);
      return { exitCode: 0, messages: "" };
    };
    expect((await node.run(job)).error).toContain("not enough disk space");
    expect(readdirSync(`${node.directory}/volumes`)).toEqual(["data"]);
  });

  test("stops a command that writes more than it reads", async () => {
    node.engine.onExec = ({ signal }) => {
      writeFileSync(node.path("staging", "index"), Buffer.alloc(13 * mib));
      return new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
    };
    const report = await node.run({ kind: "restore", volumes: [staged], checkCommand: "reindex" });
    expect(report.error).toContain("not enough disk space");
  });

  test("fails if the restore command leaves the volume without files", async () => {
    const job = await backUpDump(Buffer.from("insert"));
    node.engine.onExec = async () => ({ exitCode: 0, messages: "" });
    expect((await node.run(job)).error).toContain("wrote no files to volume data");
  });

  test("discards the writes of a trial command, and fails if that command fails", async () => {
    const job = { ...(await backUpDump(Buffer.from("insert"))), precedesInstall: true } as const;
    node.engine.onExec = async ({ command }) => {
      appendFileSync(node.path("staging", "rows"), command);
      return { exitCode: Number(command === "false"), messages: "" };
    };
    const dump = { ...job.dump, volumes: [] };
    expect((await node.run({ ...job, dump, trialCommand: "delete" })).state).toBe("complete");
    expect(read("staging")).toBe("load");
    expect((await node.run({ ...job, dump, trialCommand: "false" })).error).toContain("may be incomplete");
  });

  test("makes no backup of a blank disk that has replaced the volume's disk", async () => {
    mountDisk(node.path("data"), 1);
    writeFileSync(`${node.directory}/volumes/data/skein-disk`, `${node.directory}/volumes/data/_data\n2 1`);
    const report = await node.run({ kind: "volumes", volumes: [{ name: "data", tags: [] }] });
    expect(report.error).toContain("replaced by an empty disk");
  });

  test("does not replace a volume that has a file system mounted inside", async () => {
    mountDisk(node.path("data", "archive"), 1);
    const report = await node.run({ kind: "restore", volumes: [staged], precedesInstall: true });
    expect(report.error).toContain("a file system is mounted inside volume data");
  });

  describe("into a volume on its own disk", () => {
    beforeEach(() => {
      mountDisk(node.path("data"), 2);
      writeFileSync(node.path("data", "rows"), "backed up");
    });

    async function stage(): Promise<void> {
      await node.engine.createVolume("staging", {});
      writeFileSync(node.path("staging", "rows"), "restored");
      node.engine.exit("db", 0);
    }

    test("copies the data with its metadata, and keeps the previous data", async () => {
      linkSync(node.path("data", "rows"), node.path("data", "link"));
      chmodSync(node.path("data"), 0o710);
      const job = await backUp();
      writeFileSync(node.path("data", "rows"), "newer");
      writeFileSync(node.path("data", ".extra"), "");
      chmodSync(node.path("data"), 0o755);
      expect((await node.run(job)).state).toBe("complete");
      node.engine.exit("db", 0);
      expect(await node.run(install)).toEqual({ state: "complete", previousVolumes: ["data.before"] });
      expect([read("data"), read("data.before")]).toEqual(["backed up", "newer"]);
      expect(readdirSync(node.path("data")).sort()).toEqual(["link", "rows"]);
      expect([statSync(node.path("data")).mode & 0o777, statSync(node.path("data", "link")).nlink]).toEqual([0o710, 2]);
    });

    test("fails before the task is stopped if that disk is too small", async () => {
      node.engine.onExec = async () => {
        writeFileSync(node.path("staging", "rows"), randomBytes(3 * mib));
        return { exitCode: 0, messages: "" };
      };
      const report = await node.run({
        kind: "restore",
        volumes: [staged],
        checkCommand: "fill",
        precedesInstall: true,
      });
      expect(report.error).toContain("not enough space on the disk of volume data");
    });

    test("puts the old data back if the copy fails", async () => {
      await stage();
      writeFileSync(node.path("staging", "large"), randomBytes(3 * mib));
      expect((await node.run(install)).error).toContain("the volumes are unchanged");
      expect([read("data"), readdirSync(node.path("data"))]).toEqual(["backed up", ["rows"]]);
    });

    test.each([
      ["saves the old data", "/data.before/_data"],
      ["copies the restored data", "/data/_data"],
    ])("finishes the copy if skeind stops while it %s", async (_, destination) => {
      await stage();
      const [bin, started] = [`${node.directory}/bin`, `${node.directory}/started`];
      // This `cp` writes a partial file, and then hangs. It does so only once.
      const hang = `[ ! -e ${started} ] && { echo torn >"$4/rows"; touch ${started}; exec sleep 600; }`;
      writeFileSync(`${bin}/cp`, `#!/bin/sh\ncase $4 in *${destination}) ${hang};; esac\nexec /bin/cp "$@"\n`, {
        mode: 0o755,
      });
      vi.stubEnv("PATH", node.environment.PATH);
      onTestFinished(() => void vi.unstubAllEnvs());
      const id = node.assign(install);
      await node.poll(id, 1);
      await expect.poll(() => existsSync(started), { timeout: 60_000 }).toBe(true);
      await node.restart();
      expect(node.installer.isLocked("data")).toBe(true);
      node.runner.update([{ kind: "backupJob", id, runId: "run", job: install }]);
      expect((await node.poll(id)).state).toBe("complete");
      expect([read("data"), read("data.before")]).toEqual(["restored", "backed up"]);
    });

    test.each([
      ["before it saved the old data", 0, "restored"],
      ["while it copied the restored data", 1, "restored"],
      ["after the copy, which a task has modified", 2, "written later"],
    ])("finishes the restore if version 0.4 was killed %s", async (_, steps, expected) => {
      await stage();
      await node.engine.createVolume("data.before", {});
      const [current = "", staging = "", previous = ""] = ["data", "staging", "data.before"].map((name) =>
        node.path(name).slice(0, -1),
      );
      const inode = (path: string): string => `${statSync(path, { bigint: true }).ino}`;
      const copy = { emptyPreviousInode: inode(previous) };
      const store = new BackupStore(`${node.directory}/state`);
      store.installs.set("job-1", {
        swaps: [{ current, staged: staging, previous, stagedInode: inode(staging), copy }],
      });
      await store.save();
      if (steps > 0) {
        execFileSync("sh", ["-ec", 'cp -a "$0" "$1.partial"; mv -T "$1.partial" "$1"', current, previous]);
        writeFileSync(node.path("data", "rows"), steps === 1 ? "torn" : "written later");
      }
      if (steps > 1) writeFileSync(`${current}.restored-from`, staging);
      await node.restart();
      expect(await node.run(install)).toEqual({ state: "complete", previousVolumes: ["data.before"] });
      expect([read("data"), read("data.before")]).toEqual([expected, "backed up"]);
    });
  });
});
