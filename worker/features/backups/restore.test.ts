import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname } from "node:path";
import { text } from "node:stream/consumers";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { abortable } from "../../../base/io/abortable.ts";
import type { InstallJob, LoadJob, RestoreJob, Snapshot } from "../../../model/backup/job.ts";
import { InstallJournal } from "../../io/volumes/installer/journal.ts";
import { taskWith } from "../../test/sample.ts";
import { toScratchPlan } from "./scratch-container.ts";
import { BackupStore } from "./store.ts";
import { BackupNode } from "./test/node.ts";

let node: BackupNode;
beforeEach(async () => {
  node = await BackupNode.create();
  writeFileSync(node.path("data", "rows"), "old");
});
afterEach(() => node.close());

const staged = { name: "data", stagingName: "staging" };
const read = (volume: string): string => readFileSync(node.path(volume, "rows"), "utf8");
const toSnapshot = ({ snapshotIds = [] }: { readonly snapshotIds?: readonly string[] }): Snapshot => ({
  id: snapshotIds[0] ?? "",
  tags: [],
});
const install = (...names: readonly string[]): InstallJob => ({
  kind: "install",
  volumes: names.map((name) => ({
    name,
    stagingName: name === "data" ? "staging" : `${name}-staging`,
    previousName: `${name}.before`,
  })),
  stack: "shop",
});

async function createVolume(name: string, rows: string): Promise<void> {
  await node.engine.createVolume(name, {});
  writeFileSync(node.path(name, "rows"), rows);
}

describe("restore", () => {
  test("restores into a staging volume, swaps it with the service's volume, and keeps the previous data", async () => {
    chmodSync(node.path("data"), 0o710);
    symlinkSync("/etc", node.path("data", "link"));
    const snapshot = toSnapshot(await node.run({ kind: "volumes", volumes: [{ name: "data", tags: [] }] }));
    writeFileSync(node.path("data", "rows"), "newer");
    chmodSync(node.path("data"), 0o755);
    expect(await node.run({ kind: "restore", volumes: [{ ...staged, snapshot }] })).toMatchObject({
      state: "complete",
    });
    expect(read("data")).toBe("newer");
    expect((await node.run(install("data"))).error).toBe("volume data is in use by container db: stop that container");
    node.engine.exit("db", 0);
    expect(await node.run(install("data"))).toEqual({ state: "complete", previousVolumes: ["data.before"] });
    expect([read("data"), read("data.before")]).toEqual(["old", "newer"]);
    expect(readdirSync(node.path("data")).sort()).toEqual(["link", "rows"]);
    expect(statSync(node.path("data")).mode & 0o777).toBe(0o710);
    node.runner.update([]);
    await node.runner.idle();
    expect(readdirSync(`${node.directory}/volumes`).sort()).toEqual(["data", "data.before"]);
  });

  test("rejects a snapshot whose root is a symbolic link", async () => {
    node.wrapRestic(`case "$*" in *" restore "*) ln -s ${node.directory} _data/_data; exit;; esac`);
    const report = await node.run({
      kind: "restore",
      volumes: [{ ...staged, snapshot: { id: "0123abcd", tags: [] } }],
    });
    expect(report.error).toContain("not a backup of a volume");
  });

  test("never reuses an existing volume as a staging volume", async () => {
    await createVolume("staging", "mine");
    expect((await node.run({ kind: "restore", volumes: [staged] })).error).toContain("already exists");
    node.runner.update([]);
    await node.runner.idle();
    expect(read("staging")).toBe("mine");
  });

  test("keeps the staging volumes and the job report across a restart, until the leader unassigns the job", async () => {
    const job: RestoreJob = { kind: "restore", volumes: [staged] };
    await node.run(job);
    writeFileSync(node.path("staging", "rows"), "restored");
    await node.restart();
    node.runner.cleanUp();
    await node.runner.idle();
    node.runner.update([{ kind: "backupJob", id: "job-1", runId: "run", job }]);
    expect(await node.poll("job-1")).toEqual({ state: "complete" });
    expect(read("staging")).toBe("restored");
  });

  test("pipes a dump into the restore command, and runs the check command after a restart", async () => {
    node.engine.onExec = async ({ onOutput }) => {
      await onOutput?.(Buffer.from("insert"));
      return { exitCode: 0, messages: "" };
    };
    const snapshot = toSnapshot(await node.run({ kind: "dump", taskId: node.taskId, command: "dump", tags: [] }));
    const commands: string[] = [];
    node.engine.onExec = async ({ command, input }, { spec }) => {
      commands.push(`${command} ${input ? await text(input) : "-"} ${spec.ContainerSpec.Mounts?.[0]?.Source}`);
      return { exitCode: 0, messages: "" };
    };
    const job: RestoreJob = {
      kind: "restore",
      volumes: [staged],
      dump: { snapshot, command: "load" },
      checkCommand: "check",
    };
    expect(await node.run(job)).toEqual({ state: "complete", bytes: 6 });
    expect(commands).toEqual(["load insert staging", "check - staging"]);
    expect(node.engine.calls.filter((call) => /^(signal|start|remove) /.test(call)).slice(-3)).toEqual([
      "signal skein-scratch-run SIGTERM",
      "start skein-scratch-run",
      "remove skein-scratch-run",
    ]);
  });

  test("rejects a dump that changes no file in its volume, and reports files in the image's anonymous volumes", async () => {
    node.engine.onExec = async ({ onOutput }) => {
      await onOutput?.(Buffer.from("insert"));
      return { exitCode: 0, messages: "" };
    };
    const snapshot = toSnapshot(await node.run({ kind: "dump", taskId: node.taskId, command: "dump", tags: [] }));
    const load = (file: string) => {
      node.engine.onExec = async ({ input }) => {
        writeFileSync(node.path("staging", "rows"), "");
        writeFileSync(file, input ? await text(input) : "");
        return { exitCode: 0, messages: "" };
      };
      return node.run({ kind: "restore", volumes: [staged], dump: { snapshot, command: "load", volumes: ["data"] } });
    };
    expect((await load(`${node.directory}/elsewhere`)).error).toContain("wrote no files to volume data");
    const inspect = node.engine.inspect.bind(node.engine);
    const anonymous = { type: "volume", volume: "a".repeat(64), source: node.path("data"), isWritable: true } as const;
    const mounts = ["/data", "/data/db"].map((target) => ({ ...anonymous, target }));
    node.engine.inspect = async (id) => {
      const status = await inspect(id);
      return status && { ...status, mounts };
    };
    expect(await load(node.path("staging", "rows"))).toMatchObject({
      state: "complete",
      outsideData: [{ kind: "anonymous-volume", path: "/data/db" }],
    });
  });

  describe("a loaded dump", () => {
    const write = (volume: string, files: readonly string[]): void => {
      for (const file of files) {
        mkdirSync(dirname(node.path(volume, file)), { recursive: true });
        writeFileSync(node.path(volume, file), "x");
      }
    };
    async function prepareLoad(onLoad?: () => void) {
      node.engine.onExec = async ({ onOutput }) => {
        await onOutput?.(Buffer.from("insert"));
        return { exitCode: 0, messages: "" };
      };
      const snapshot = toSnapshot(await node.run({ kind: "dump", taskId: node.taskId, command: "dump", tags: [] }));
      return (files: readonly string[], unreadBytes = 0) => {
        node.engine.onExec = async ({ input }) => {
          if (input) await text(input);
          write("staging", files);
          onLoad?.();
          return { exitCode: 0, messages: "", unreadBytes };
        };
        const dump = { snapshot, command: "load", volumes: ["data"], paths: ["/data"] };
        return node.run({ kind: "restore", volumes: [staged], dump });
      };
    }

    test.each([
      ["replaces a copy of the dump with an empty database", { "dump.rdb": 6 }, { "dump.rdb": 5, output: 9 }, "failed"],
      ["replaces an unpacked dump, and logs that", { "dump.rdb": 900 }, { "dump.rdb": 89, "redis.log": 9 }, "failed"],
      ["saves the loaded data again", { "dump.rdb": 900 }, { "dump.rdb": 898 }, "complete"],
      ["saves the loaded data for the first time", {}, { "dump.rdb": 900 }, "complete"],
      ["moves its log into the data file", { "app.db-wal": 900 }, { "app.db-wal": 32, "app.db": 100 }, "complete"],
    ])("is checked after a shutdown that %s", async (_, loaded, saved, state) => {
      const writeSizes = (sizes: Record<string, number>): void => {
        for (const [file, size] of Object.entries(sizes)) writeFileSync(node.path("staging", file), Buffer.alloc(size));
      };
      const load = await prepareLoad(() => writeSizes(loaded));
      const signal = node.engine.signal.bind(node.engine);
      node.engine.signal = (...args) => {
        writeSizes(saved);
        return signal(...args);
      };
      const error = expect.stringContaining("overwrote the restored file dump.rdb");
      expect(await load([])).toMatchObject({ state, ...(state === "failed" && { error }) });
    });

    test("fails if the command has left any of it unread", async () => {
      const load = await prepareLoad();
      expect((await load(["rows"], 1)).error).toContain("left the last 1 bytes of the dump unread");
    });

    test("is reported with the errors that the dump command or the restore command has printed", async () => {
      node.engine.onExec = async ({ onOutput, input }) => {
        await (input ? text(input) : onOutput?.(Buffer.from("insert")));
        return { exitCode: 0, messages: "", errorLine: "error: a" };
      };
      const report = await node.run({ kind: "dump", taskId: node.taskId, command: "/dump.sh", tags: [] });
      const job = {
        kind: "restore",
        volumes: [staged],
        dump: { snapshot: toSnapshot(report), command: "load" },
      } as const;
      expect([report.commandError, (await node.run(job)).commandError]).toEqual(["error: a", "error: a"]);
    });

    test("is compared with the volume, ignoring the files that the database deletes at shutdown", async () => {
      const load = await prepareLoad();
      const temporary = ["ibtmp1", "ddl_recovery.log"];
      write("data", [...temporary, ".mongodb/mongosh/history", "photo.jpg"]);
      const signal = node.engine.signal.bind(node.engine);
      node.engine.signal = (...args) => {
        for (const file of temporary) rmSync(node.path(staged.stagingName, file));
        return signal(...args);
      };
      expect((await load(["rows", ...temporary])).otherFiles).toEqual(["/data/photo.jpg"]);
    });

    test("is compared with the volume, ignoring the files that a running database adds", async () => {
      const load = await prepareLoad();
      const database = ["db/base/1/1", "db/postmaster.opts", "db/app.db"];
      const running = ["db/base/16384/1", "db/postmaster.pid", "db/app.db-wal", "db/.psql_history"];
      write("data", [...database, ...running, "db/uploads/1.jpg"]);
      mkdirSync(node.path("data", "lost+found"));
      expect((await load(database)).otherFiles).toEqual(["/data/db/uploads", "/data/rows"]);
      write(
        "data",
        Array.from({ length: 10 }, (_, index) => `${index}.jpg`),
      );
      expect((await load(database)).otherFiles).toEqual(["/data"]);
    });
  });

  test("reports the service's data outside its volumes", async () => {
    const inspects = { volumes: [], bindMounts: [{ source: node.path("data"), target: "/db" }] };
    const { outsideData } = await node.run({ kind: "restore", volumes: [staged], inspects });
    expect(outsideData).toEqual([{ kind: "bind-mount", path: "/db" }]);
  });

  test("kills the restore command without closing its input when restic fails", async () => {
    node.wrapRestic('case "$*" in *" dump "*) echo partial; echo pack is damaged >&2; exit 1;; esac');
    let isEnded = false;
    node.engine.onExec = ({ input, signal }) =>
      new Promise((_, reject) => {
        input?.resume().on("end", () => {
          isEnded = true;
        });
        signal.addEventListener("abort", () => reject(signal.reason));
      });
    const dump = { snapshot: { id: "0123abcd", tags: [] }, command: "load" };
    expect((await node.run({ kind: "restore", volumes: [staged], dump })).error).toContain("pack is damaged");
    expect(isEnded).toBe(false);
  });

  test("isolates the temporary container from everything that the service uses, and keeps its secrets hidden", () => {
    const { spec } = taskWith("db", {
      Labels: { "skein.pid": "host", "traefik.enable": "true" },
      Mounts: [
        { Type: "volume", Source: "data", Target: "/data" },
        { Type: "volume", Source: "other", Target: "/other" },
        { Type: "bind", Source: "/srv/uploads", Target: "/uploads" },
        { Type: "bind", Source: "/srv/db/", Target: "/db" },
        { Type: "volume", Target: "/wal" },
        { Type: "bind", Source: "/srv/settings", Target: "/settings", ReadOnly: true },
        { Type: "bind", Source: "/run/skein/skein.sock", Target: "/docker.sock", ReadOnly: true },
      ],
    });
    const networking = { dns: ["10.0.0.1"], attachments: [] };
    const plan = toScratchPlan(
      { name: "db", labels: { "traefik.enable": "true", "skein.secret-env": '["KEY"]' }, spec, networking, files: [] },
      "run",
      [
        staged,
        { name: "/srv/db", path: "/db", stagingName: "s2" },
        { name: "db.1.wal", path: "/wal", stagingName: "s3" },
      ],
    );
    expect(plan.spec.ContainerSpec.Mounts?.map(({ Source, Target }) => `${Source ?? ""}:${Target}`)).toEqual([
      "staging:/data",
      ":/other",
      "s2:/db",
      "/srv/settings:/settings",
      "s3:/wal",
    ]);
    expect(plan.labels).toEqual({ "skein.staging": "run", "skein.secret-env": '["KEY"]' });
    expect(plan.spec.ContainerSpec.Labels).not.toHaveProperty("skein.pid");
  });
});

describe("install", () => {
  beforeEach(async () => {
    node.engine.exit("db", 0);
    await createVolume("staging", "new");
  });

  test("creates the volume if it does not exist on the node", async () => {
    await createVolume("logs-staging", "new");
    expect(await node.run(install("logs"))).toEqual({ state: "complete", previousVolumes: [] });
    expect(read("logs")).toBe("new");
    expect((await node.engine.volume("logs"))?.labels).toEqual({ "com.docker.stack.namespace": "shop" });
  });

  test("fails and keeps the data if a user has deleted the staging volume", async () => {
    await node.engine.removeVolume("staging");
    expect(await node.run(install("data"))).toMatchObject({
      state: "failed",
      error: expect.stringContaining("staging"),
    });
    expect(read("data")).toBe("old");
  });

  test("changes no volume if the job times out before the swap has begun", async () => {
    const create = node.engine.createVolume.bind(node.engine);
    node.engine.createVolume = async (...args) => {
      await create(...args);
      node.runner.update([]);
    };
    await node.run(install("data"));
    await node.runner.idle();
    expect([read("data"), await node.engine.volume("data.before")]).toEqual(["old", undefined]);
  });

  test("rolls back a swap that fails after the job has timed out, so that the task can start", async () => {
    for (const name of ["logs", "logs-staging"]) await createVolume(name, name);
    const blocksTask: boolean[] = [];
    const { write } = InstallJournal.prototype;
    const save = vi.spyOn(InstallJournal.prototype, "write").mockImplementation(async function (id, entry) {
      await write.call(this, id, entry);
      if (entry?.step === "fill") rmSync(node.path("logs-staging"), { recursive: true });
      if (blocksTask.push(node.installer.isLocked("data")) === 1) node.runner.update([]);
    });
    onTestFinished(() => save.mockRestore());
    await node.run(install("data", "logs"));
    await node.runner.idle();
    expect(blocksTask.slice(0, 2)).toEqual([true, true]);
    expect([read("data"), read("logs"), node.installer.isLocked("data")]).toEqual(["old", "logs", false]);
  });

  test("rolls back all volumes to their old data when one volume cannot be swapped", async () => {
    for (const name of ["logs", "logs-staging", "logs.before"]) await createVolume(name, name);
    expect((await node.run(install("data", "logs"))).error).toContain("the files of volume logs cannot be kept");
    await node.restart();
    expect(["data", "logs", "logs.before"].map(read)).toEqual(["old", "logs", "logs.before"]);
    expect(await node.engine.volume("data.before")).toBeUndefined();
  });

  test.each([0, 1, 2])("finishes swapping the volumes if version 0.4 was killed after %i renames", async (renames) => {
    await node.engine.createVolume("data.before", {});
    const [current = "", staging = "", previous = ""] = ["data", "staging", "data.before"].map((name) =>
      node.path(name).slice(0, -1),
    );
    const inode = (path: string): string => `${statSync(path, { bigint: true }).ino}`;
    const store = new BackupStore(`${node.directory}/state`);
    const swap = { current, staged: staging, previous, currentInode: inode(current), stagedInode: inode(staging) };
    store.installs.set("job-1", { swaps: [swap], previousVolumes: ["data.before"], createdVolumes: ["data.before"] });
    await store.save();
    if (renames > 0) renameSync(current, previous);
    if (renames > 1) renameSync(staging, current);
    await node.restart();
    expect(node.installer.isLocked("data")).toBe(true);
    // The leader may have timed out and assigned other jobs.
    for (const job of [install("data"), { kind: "volumes", volumes: [{ name: "data", tags: [] }] } as const]) {
      const items = [
        { id: "job-1", job: install("data") },
        { id: job.kind, job },
      ];
      node.runner.update(items.map((item) => ({ ...item, kind: "backupJob", runId: item.id })));
      expect((await node.poll(job.kind)).error).toContain("volume data is still being restored");
    }
    expect(await node.run(install("data"))).toEqual({ state: "complete", previousVolumes: ["data.before"] });
    expect([read("data"), read("data.before"), node.installer.isLocked("data")]).toEqual(["new", "old", false]);
  });

  test("changes no volume if the planned renames cannot be saved to disk", async () => {
    mkdirSync(`${node.directory}/state/installs.json`, { recursive: true });
    const id = node.assign(install("data"));
    await expect.poll(async () => (await node.poll(id, 20)).message, { timeout: 20_000 }).toContain("failed to switch");
    expect(read("data")).toBe("old");
    expect(existsSync(node.path("data.before", "rows"))).toBe(false);
  });
});

describe("loading a dump into a running task", () => {
  const loaded: string[] = [];
  let job: LoadJob;

  beforeEach(async () => {
    loaded.length = 0;
    node.engine.onExec = async ({ command, input, onOutput }) => {
      await onOutput?.(Buffer.from("rows"));
      if (command !== "dump") loaded.push(input === undefined ? command : await text(input));
      return { exitCode: command === "false" ? 1 : 0, messages: "" };
    };
    const snapshot = toSnapshot(await node.run({ kind: "dump", taskId: node.taskId, command: "dump", tags: [] }));
    job = { kind: "load", taskId: node.taskId, snapshot, command: "load" };
  });

  test("runs the restore command and then the check, without another container or volume", async () => {
    const { length } = node.engine.calls;
    const { error } = await node.run({ ...job, checkCommand: "false" });
    expect(error).toBe("the check command exited with code 1; the dump was loaded, but the data may be incomplete");
    expect([loaded, node.engine.calls.slice(length)]).toEqual([["rows", "false"], []]);
  });

  test("starts no command if the dump cannot be read to its end", async () => {
    node.wrapRestic('case "$*" in *dump*) printf ro; exit 1;; esac');
    expect((await node.run(job)).state).toBe("failed");
    expect(loaded).toEqual([]);
  });

  test("does not load the dump again after a restart of skeind", async () => {
    const started = Promise.withResolvers<void>();
    node.engine.onExec = ({ signal }) => {
      started.resolve();
      return abortable(new Promise<never>(() => undefined), signal);
    };
    void node.run(job);
    await started.promise;
    await node.restart();
    expect((await node.run(job)).error).toContain("skeind restarted while the dump was being loaded");
  });
});
