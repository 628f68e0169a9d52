import { cpSync, mkdirSync, mkdtempSync, realpathSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { PassThrough } from "node:stream";
import { expect, test, vi } from "vitest";
import type { DockerHttp } from "../../../base/io/docker-client.ts";
import { VolumeManager } from "../../io/volumes/manager.ts";
import { recordShare, requireShare } from "../volumes/share.ts";
import { computeStoreId, DockerVolumeStore } from "./volume-store.ts";

async function readReport(Volumes, root = "/absent") {
  const http = {
    call: async ({ path }: { readonly path: string }) => (path === "/volumes" ? { Volumes } : []),
    open: async () => new PassThrough(),
  } as unknown as DockerHttp; // The store uses only these two methods.
  const reports = new DockerVolumeStore(http, async () => ({ directory: root })).watch(new AbortController().signal);
  const iterator = reports[Symbol.asyncIterator]();
  const { value } = await iterator.next();
  await iterator.return?.();
  return value;
}

test("does not report a volume that the engine has recreated for a task, unless the volume has files", async () => {
  const Labels = { "skein.recreated-for": "t1" };
  const Volumes = [
    { Name: "new", Driver: "local", Mountpoint: "/absent" },
    { Name: "recreated", Driver: "local", Mountpoint: "/absent", Labels },
    { Name: "filled", Driver: "local", Mountpoint: import.meta.dirname, Labels },
  ];
  expect(await readReport(Volumes)).toEqual([
    { name: "new", content: "empty" },
    { name: "filled", content: "data" },
  ]);
});

test("distinguishes an unmounted disk and a blank disk from an empty volume", async ({ onTestFinished }) => {
  const root = mkdtempSync(`${tmpdir()}/skein-volumes-`);
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const path of ["unmounted/_data", "blank/_data/lost+found"]) mkdirSync(`${root}/${path}`, { recursive: true });
  writeFileSync(`${root}/unmounted/skein-disk`, `${root}/unmounted/_data`);
  const volumes = ["unmounted", "blank"].map((Name) => ({
    Name,
    Driver: "local",
    Mountpoint: `${root}/${Name}/_data`,
  }));
  expect(await readReport(volumes)).toEqual([
    { name: "unmounted", content: "data", isUnmounted: true, directoryId: expect.any(String) },
    { name: "blank", content: "mounted", directoryId: expect.any(String) },
  ]);
});

test("reports a new directory ID when a volume is recreated, but not when it is written to", async (context) => {
  const root = mkdtempSync(`${tmpdir()}/skein-volumes-`);
  context.onTestFinished(() => rmSync(root, { recursive: true }));
  const Mountpoint = `${root}/data/_data`;
  const readId = async () => (await readReport([{ Name: "data", Driver: "local", Mountpoint }]))[0].directoryId;
  mkdirSync(Mountpoint, { recursive: true });
  const original = await readId();
  writeFileSync(`${Mountpoint}/file`, "");
  expect(await readId()).toBe(original);
  renameSync(`${root}/data`, `${root}/removed`);
  mkdirSync(Mountpoint, { recursive: true });
  expect(await readId()).not.toBe(original);
});

test("keeps the IDs of an earlier version, and the count, when the data directory is copied", async (context) => {
  const root = mkdtempSync(`${tmpdir()}/skein-volumes-`);
  context.onTestFinished(() => rmSync(root, { recursive: true }));
  const locate = (disk: string, Name: string) => ({
    Name,
    Driver: "local",
    Mountpoint: `${root}/${disk}/volumes/${Name}/_data`,
  });
  const read = async (disk: string) => [
    await computeStoreId({ ID: "engine", DockerRootDir: `${root}/${disk}` }),
    await readReport([locate(disk, "plain"), locate(disk, "copied")]),
  ];
  const openStore = (disk: string) =>
    new DockerVolumeStore({ call: async () => locate(disk, "copied") }, async () => ({ directory: root }));
  for (const name of ["plain", "copied"]) mkdirSync(`${locate("small", name).Mountpoint}/base`, { recursive: true });
  const count = { name: "copied", decidedAt: 1, number: 2, at: 3 };
  await openStore("small").writeRefreshCount(count);
  const before = await read("small");
  const { ino, birthtimeMs } = statSync(`${root}/small/volumes/plain`);
  expect(before[1][0].directoryId).toBe(`${ino}-${birthtimeMs}`);
  expect(before[1][0].randomId).toMatch(/^[\da-f-]{36}$/);
  expect(before[1][0].randomId).not.toBe(before[1][1].randomId);
  cpSync(`${root}/small`, `${root}/large`, { recursive: true });
  expect(await read("large")).toEqual(before);
  expect(await openStore("large").find("copied")).toMatchObject({ lastRefresh: count });
});

test("finds a volume with the directory ID that it reports", async () => {
  const volume = { Name: "data", Driver: "local", Mountpoint: `${import.meta.dirname}/_data` };
  const [{ directoryId }] = await readReport([volume]);
  const store = new DockerVolumeStore({ call: async () => volume }, async () => ({ directory: root }));
  expect(directoryId).toBeDefined();
  expect(await store.find("data")).toEqual({ directoryId });
});

test("recognizes a staging volume by its label, because a user's volume may have a similar name", async () => {
  const volume = { Name: "db.restore-202601011200", Driver: "local", Mountpoint: "/absent" };
  const report = await readReport([volume, { ...volume, Labels: { "skein.staging": "run" } }]);
  expect(report.map(({ isStaging }) => isStaging)).toEqual([undefined, true]);
});

test("reports the first file in a mounted volume before the next poll", async ({ onTestFinished }) => {
  const Mountpoint = mkdtempSync(`${tmpdir()}/skein-volumes-`);
  onTestFinished(() => rmSync(Mountpoint, { recursive: true }));
  const schedule = setTimeout;
  // No poll happens during the test.
  vi.stubGlobal("setTimeout", (run: () => void, ms: number) => (ms < 1_000 ? schedule(run, ms) : undefined));
  onTestFinished(() => void vi.unstubAllGlobals());
  const Volumes = [{ Name: "data", Driver: "local", Mountpoint }];
  const http = {
    call: async ({ path }) => (path === "/volumes" ? { Volumes } : [{ Mounts: [{ Name: "data" }] }]),
    open: async () => new PassThrough(),
  };
  const store = new DockerVolumeStore(http, async () => ({ directory: "/absent" }));
  const contents: string[] = [];
  for await (const [{ content }] of store.watch(new AbortController().signal)) {
    // The second report follows the start of the watch.
    if (contents.push(content) === 2) writeFileSync(`${Mountpoint}/file`, "");
    if (content === "data") break;
  }
  expect(contents).toEqual(["mounted", "mounted", "data"]);
});

test("tracks a host path for several tasks at once", async ({ onTestFinished }) => {
  const directory = mkdtempSync(`${tmpdir()}/skein-volumes-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const store = new DockerVolumeStore({}, async () => ({ directory }));
  await Promise.all(Array.from({ length: 8 }, () => store.track(directory, {})));
  expect(await readReport([], directory)).toMatchObject([{ name: directory, content: "data" }]);
});

test("keeps reporting a share that is not mounted, and rejects its tasks", async ({ onTestFinished }) => {
  const directory = realpathSync(mkdtempSync(`${tmpdir()}/skein-volumes-`));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [name, mountInfo] = [`${directory}/nas`, `${directory}/mountinfo`];
  mkdirSync(name);
  writeFileSync(mountInfo, `1 1 0:1 / ${name} rw - nfs4 source rw\n`);
  const volumeStore = new DockerVolumeStore({}, async () => ({ directory }));
  await volumeStore.track(name, {});
  const { Mountpoint } = await volumeStore.inspect(name);
  const path = { name, directory: dirname(Mountpoint) };
  await recordShare(path, mountInfo);
  await requireShare(path, mountInfo);

  // The host's own mount table lacks the share.
  expect(await readReport([], directory)).toMatchObject([{ name, content: "remote" }]);
  const engine = { volumeStore, volume: async () => ({ driver: "local", options: {}, directory: Mountpoint }) };
  const start = () =>
    new VolumeManager(engine, () => undefined).requireDisks({
      spec: { ContainerSpec: {} },
      expectedVolumes: [{ name }],
    });
  const { message } = await start().catch((error) => error);
  expect(message).toContain(`the network file system of ${name} is not mounted`);
  rmSync(message.split(" delete ")[1]);
  await start();
  expect(await readReport([], directory)).toMatchObject([{ name, content: "empty" }]);
});
