import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { FilesReply } from "../../../model/backup/directory.ts";
import type { RepositoryExpectation, RestoreJob, VolumesJob } from "../../../model/backup/job.ts";
import { isRepositoryDamaged } from "../../../model/backup/job.ts";
import { formatTags } from "../../../model/backup/stored-backup.ts";
import { parseFilesReply } from "../../../model/parse/backup/directory.ts";
import { findUnmountedParent } from "../../engine/volumes/mount-point.ts";
import { label } from "../../naming.ts";
import { inspectDirectory } from "./target-directory.ts";
import { createFastRepository } from "./test/fast-repository.ts";
import { BackupNode } from "./test/node.ts";

let node: BackupNode;
beforeEach(async () => {
  node = await BackupNode.create();
  writeFileSync(node.path("data", "rows"), "orders");
});
afterEach(() => node.close());

const lastBackup = { service: "db", slot: 1, time: 1_000 };
const tags = formatTags({ ...lastBackup, id: "b", clusterId: "c" }, { partCount: 1, volume: "data", path: "/data" });
const backUp = (expects: Omit<RepositoryExpectation, "target"> = {}, more: Partial<VolumesJob> = {}) =>
  node.run({ kind: "volumes", volumes: [{ name: "data", tags }], expects: { target: "nas", ...expects }, ...more });

/** Makes a complete backup, which fills the node's cache, and returns the job that verifies it. */
async function createBackup(): Promise<RestoreJob> {
  await node.run({ kind: "commit", snapshotIds: (await backUp()).snapshotIds ?? [] });
  const volumes = (await node.list()).map((snapshot) => ({ name: "data", stagingName: "staging", snapshot }));
  return { kind: "restore", volumes, verifies: { lastBackup } };
}

describe("verification", () => {
  test("fails when any single file that the backup needs is damaged in the target", async () => {
    const job = await createBackup();
    const files = readdirSync(node.repository, { recursive: true, encoding: "utf8" }).filter((path) =>
      /^config$|[0-9a-f]{64}$/.test(path),
    );
    expect(files.map((path) => path.split("/")[0]).sort()).toEqual([
      "config",
      "data",
      "data",
      "index",
      "keys",
      "snapshots",
    ]);
    // A restore fills the cache with every kind of file that restic caches.
    expect(await node.run({ kind: "restore", volumes: job.volumes })).toMatchObject({ state: "complete" });
    for (const path of files) {
      const file = `${node.repository}/${path}`;
      const content = readFileSync(file);
      rmSync(file);
      writeFileSync(file, Buffer.alloc(content.length));
      expect([path, (await node.run(job)).state]).toEqual([path, "failed"]);
      writeFileSync(file, content);
    }
    expect(await node.run(job)).toMatchObject({ state: "complete" });
    expect(readdirSync(`${node.directory}/state/temporary-caches`)).toEqual([]);
  });

  test("does not commit a backup that reuses damaged data", async () => {
    await createBackup();
    const files = readdirSync(`${node.repository}/data`, { recursive: true, withFileTypes: true });
    const { snapshotIds } = await node.run({ kind: "volumes", volumes: [{ name: "data", tags: ["new"] }] });
    const job = { kind: "commit", snapshotIds, readsBack: true };
    const packs = files.filter((entry) => entry.isFile()).map(({ parentPath, name }) => `${parentPath}/${name}`);
    expect(packs).toHaveLength(2);
    for (const file of packs) {
      const content = readFileSync(file);
      rmSync(file);
      writeFileSync(file, Buffer.alloc(content.length));
      expect((await node.run(job)).error).toSatisfy(isRepositoryDamaged);
      writeFileSync(file, content);
    }
    expect(await node.list("new", "complete")).toEqual([]);
    // The second job repeats the first, as after a restart.
    expect([(await node.run(job)).state, (await node.run(job)).state]).toEqual(["complete", "complete"]);
  });

  test("finds damage in data that the new backup does not use", async () => {
    await createBackup();
    const files = readdirSync(`${node.repository}/data`, { recursive: true, withFileTypes: true });
    writeFileSync(node.path("data", "rows"), "other orders");
    const job = { kind: "commit", snapshotIds: (await backUp()).snapshotIds, readsBack: true, checksRepository: true };
    expect(await node.run(job)).toMatchObject({ state: "complete", isIntact: true });
    const { parentPath, name } = files.find((entry) => entry.isFile());
    const { length } = readFileSync(`${parentPath}/${name}`);
    rmSync(`${parentPath}/${name}`);
    writeFileSync(`${parentPath}/${name}`, Buffer.alloc(length));
    expect(await node.run(job)).toMatchObject({ state: "complete", isIntact: false });
  });

  test("fails when the repository lacks the last good backup", async () => {
    const job = { ...(await createBackup()), verifies: { lastBackup: { ...lastBackup, time: 2_000 } } };
    expect((await node.run(job)).error).toContain(
      "the newest backup, from 1970-01-01T00:00:02Z, is damaged or missing",
    );
  });
});

describe("missing repositories", () => {
  test("creates nothing when a repository that had backups is missing", async () => {
    rmSync(`${node.access.targetUrl}/stacks`, { recursive: true });
    const expects = { target: "nas", exists: true } as const;
    const dump = await node.run({ kind: "dump", taskId: node.taskId, command: "dump", tags, expects });
    for (const { error } of [await backUp(expects), dump])
      expect(error).toContain("skein backup target update --create-repository stacks/shop nas");
    expect(readdirSync(node.access.targetUrl)).toEqual([]);
  });

  test("creates a new repository only if one of the target's other repositories is present", async () => {
    rmSync(node.repository, { recursive: true });
    node.wrapRestic(`case "$*" in *" init") echo created >&2; exit 1;; esac`);
    const siblings = ["stacks/deleted", "stacks/blog"];
    const { error } = await backUp({ siblings });
    expect(error).toContain("mount the storage on this node");
    expect(error).not.toContain("blog");
    createFastRepository(`${node.access.targetUrl}/stacks/blog`, "another password");
    expect((await backUp({ siblings })).error).toBe("restic init failed with exit code 1: created");
  });

  test("creates no repository in a directory that has had it, or where the expected mount is missing", async () => {
    const id = (await backUp()).directory?.id ?? "";
    rmSync(node.repository, { recursive: true });
    node.wrapRestic(`case "$*" in *" init") echo created >&2; exit 1;; esac`);
    expect((await backUp({ directoryIds: [id] })).error).toContain("--create-repository");
    expect((await backUp({ mountPoint: node.access.targetUrl })).error).toContain("nothing is mounted there");
    expect((await backUp({ directoryIds: ["another"] })).error).toContain("created");
  });

  test("reports a mount only if it is separate from the system and the data", async () => {
    const [file, { targetUrl }] = [`${node.directory}/mountinfo`, node.access];
    const inspect = (...mounts: readonly (readonly [string, string])[]) => {
      const lines = [["/", "ext4"], ...mounts].map(([point, type]) => `1 1 0:1 / ${point} rw shared:1 - ${type} x rw`);
      writeFileSync(file, lines.join("\n"));
      return inspectDirectory(targetUrl, [node.path("data")], file);
    };
    expect(await inspect([`${targetUrl}s`, "nfs"])).toEqual({});
    expect(await inspect([node.directory, "xfs"])).toEqual({});
    expect(await inspect([targetUrl, "xfs"])).toEqual({ mountPoint: targetUrl });
    expect(await inspect([targetUrl, "autofs"], [targetUrl, "nfs4"])).toEqual({
      mountPoint: targetUrl,
      isNetwork: true,
    });
  });

  test("stores the backup with a warning when the repository lacks the previous backup", async () => {
    expect(await backUp({ exists: true, lastBackup })).toMatchObject({
      state: "complete",
      repositoryWarning: expect.stringContaining("missing"),
    });
    await createBackup();
    expect(await backUp({ exists: true, lastBackup })).not.toHaveProperty("repositoryWarning");
  });

  test("finds a mount point in fstab that contains the target but is not mounted", async () => {
    const fstab = `${node.directory}/fstab`;
    const find = (...lines: readonly string[]) => {
      writeFileSync(fstab, lines.join("\n"));
      return findUnmountedParent(node.repository, fstab);
    };
    const { targetUrl } = node.access;
    expect(await find("/dev/a / ext4", `#nas:/b ${targetUrl} nfs`, `nas:/b ${targetUrl}/stack nfs`)).toBeUndefined();
    expect(await find(`nas:/b\t${targetUrl}/ nfs nofail 0 0`)).toBe(targetUrl);
  });
});

test("lists the snapshots from the files that a node has read without the password", async () => {
  await createBackup();
  const { targetUrl, path } = node.access;
  const reply = (await node.runner.topics["backupFiles"]?.({ targetUrl, path, offset: 0 })) as FilesReply;
  const snapshots = await node.list();
  rmSync(targetUrl, { recursive: true });
  expect(await node.query("backupList", { tags: [], files: parseFilesReply(reply).files })).toEqual({ snapshots });
  expect([snapshots.length, readdirSync(`${node.directory}/state/temporary-caches`)]).toEqual([1, []]);
  const costlyKey = { name: `keys/${"0".repeat(64)}`, data: btoa(JSON.stringify({ N: 2, n: 2 ** 30, r: 8, p: 1 })) };
  for (const file of [{ name: "../config", data: "" }, costlyKey])
    expect(() => parseFilesReply({ files: [file] })).toThrow("not those of a restic repository");
});

test("reports the files in a writable bind mount when the service has no container", async () => {
  mkdirSync(`${node.directory}/uploads`);
  writeFileSync(`${node.directory}/uploads/photo`, "");
  const inspects = { volumes: [], bindMounts: [{ source: `${node.directory}/uploads`, target: "/uploads" }] };
  expect((await backUp({}, { inspects })).outsideData).toEqual([{ kind: "bind-mount", path: "/uploads" }]);
});

test("reports the anonymous volume of a stopped service's last container", async () => {
  const [volume, status] = [await node.engine.volume("data"), await node.engine.inspect("db")];
  const users = [{ id: "old", state: "exited", labels: { [label.serviceId]: "s1" } }];
  const mounts = [
    { type: "volume", volume: "a".repeat(64), source: node.path("data"), target: "/db", isWritable: true },
  ];
  node.engine.volume = async () => ({ ...volume, users });
  node.engine.inspect = async () => ({ ...status, pid: 0, mounts });
  const inspects = { serviceId: "s1", volumes: [{ name: "data", path: "/data" }], bindMounts: [] };
  expect((await backUp({}, { inspects })).outsideData).toEqual([{ kind: "anonymous-volume", path: "/db" }]);
});

test("suspects data in the container when the volumes are empty, even if no task is running", async () => {
  const inspects = { volumes: [], bindMounts: [] };
  expect(await backUp({}, { inspects })).not.toHaveProperty("outsideData");
  rmSync(node.path("data", "rows"));
  expect((await backUp({}, { inspects })).outsideData).toEqual([{ kind: "container-layer", path: "/" }]);
});

test("runs a job for another repository while a canceled job hangs", async () => {
  const [isHanging, release] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  node.engine.onExec = async () => {
    isHanging.resolve();
    await release.promise;
    return { exitCode: 1, messages: "" };
  };
  const job = { kind: "dump", taskId: node.taskId, command: "dump", tags } as const;
  node.runner.update([{ kind: "backupJob", id: "hanging", runId: "another-run", job }]);
  await node.poll("hanging", 0);
  await isHanging.promise;
  node.access = { ...node.access, path: "stacks/blog" };
  createFastRepository(node.repository, node.access.password);
  expect(await backUp()).toMatchObject({ state: "complete" });
  release.resolve();
});

test("prunes a full target by releasing the reserved space", async () => {
  const { volumes } = await createBackup();
  const reserve = `${node.repository}/skein-reserve`;
  expect(statSync(reserve).size).toBe(1024 * 1024);
  node.wrapRestic(
    `case "$*" in *forget*|*prune*) [ ! -e ${reserve} ] || { echo no space left on device >&2; exit 1; };; esac`,
  );
  expect(await node.run({ kind: "forget", snapshotIds: [volumes[0]?.snapshot?.id ?? ""] })).toEqual({
    state: "complete",
  });
  expect([(await node.restic("list", "packs")).trim(), existsSync(reserve)]).toEqual(["", true]);
});
