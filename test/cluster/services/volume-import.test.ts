import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, chownSync, linkSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { volumeArchiveContentType } from "../../../model/volume/import-protocol.ts";
import { DiskBudget } from "../../../worker/io/volumes/disk-budget.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { until } from "../harness/cluster.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

const world = new VolumeCluster();
const local = (name: string): string => join(world.cluster.directory, name);
const cli = (line: string, PATH = process.env["PATH"] ?? "") =>
  skein(line.split(" "), {
    host: `unix://${world.node("m1").socket}`,
    directory: world.cluster.directory,
    environment: { PATH },
  });
const failure = (message: string) => ({ exitCode: 1, stderr: expect.stringContaining(message) });
const listVolumes = (node: string, name: string) =>
  readdirSync(local(`${node}-volumes`)).filter((each) => each.startsWith(name));
const describeFiles = (cwd: string): readonly string[] =>
  execFileSync("find", [".", "-printf", "%p %y %U:%G %m %n %l %Ts\\n"], { cwd }).toString().split("\n").sort();
const createArchive = (): Buffer => execFileSync("tar", ["-cf", "-", "-C", local("data"), "."]);

/** Sends the first part of an archive, and waits until the node unpacks it. */
async function startUpload(name: string) {
  const archive = createArchive();
  const upload = request({
    socketPath: world.node("m1").socket,
    method: "POST",
    path: `/skein/v1/volumes/${name}/import?node=w1&accept=*`,
    headers: { "content-type": volumeArchiveContentType },
  }).on("error", () => undefined);
  upload.write(archive.subarray(0, 20_480));
  await until("the first files", async () =>
    listVolumes("w1", `${name}.import-`).some((each) => readdirSync(world.path("w1", each)).length > 0),
  );
  const finish = async (): Promise<string> => text((await once(upload.end(archive.subarray(20_480)), "response"))[0]);
  return { upload, finish };
}

describe.runIf(hasMountNamespaces && process.getuid?.() === 0)("skein volume import", () => {
  beforeAll(async () => {
    await world.setUp();
    mkdirSync(local("data/private"), { recursive: true });
    writeFileSync(local("data/private/rows"), "row\n".repeat(200_000));
    linkSync(local("data/private/rows"), local("data/hard-link"));
    symlinkSync("/etc/absent", local("data/link"));
    for (const path of ["data", "data/private", "data/private/rows"]) chownSync(local(path), 999, 70);
    chmodSync(local("data"), 0o700);
    chmodSync(local("data/private"), 0o2750);
    writeFileSync(local("data.tar"), createArchive());
  });
  afterAll(() => world.cluster.close());

  test.each([
    ["directory", () => "data"],
    ["archive", () => "data.tar"],
    ["host-path", () => `--host-path ${local("data")}`],
  ])("creates a volume from a %s, with the same owners, modes, links and times", async (name, getSource) => {
    expect(await cli(`volume import ${name} --node w2 ${getSource()}`)).toEqual({
      exitCode: 0,
      stdout: `Imported the files into volume ${name} on w2.\n`,
      stderr: "",
    });
    expect(describeFiles(world.path("w2", name))).toEqual(describeFiles(local("data")));
    expect(listVolumes("w2", name)).toEqual([name]);
    expect((await world.copies(name))["w2"]).toMatchObject({ State: "chosen" });
    expect((await cli("audit")).stdout).toMatch(new RegExp(`volume import ${name} .*node w2`));
  });

  test("starts a new service on the node with the imported files", async () => {
    world.node("w2").engine.images.add("busybox:latest");
    await cli("service create -d --no-resolve-image --name app --mount src=archive,dst=/data busybox:latest");
    await world.untilRunningOn("app", "w2");
  });

  test("replaces data only after the service has stopped and the loss is accepted, and keeps the old files", async () => {
    await world.createService("db");
    const command = "volume import db_data --node w1 data";
    expect(await cli(`${command} --yes`)).toMatchObject(failure('first run "skein service stop db"'));
    await cli("service stop db");
    expect(await cli(command)).toMatchObject(failure("replaces the files of volume db_data on w1"));
    expect(await cli("volume import db_data --node w2 data --yes")).toMatchObject(failure("current copy is on w1"));
    expect(readdirSync(world.path("w1", "db_data"))).toEqual(["base"]);
    const stdin = vi
      .spyOn(process, "stdin", "get")
      .mockReturnValue(Object.assign(Readable.from(["y\n"]), { isTTY: true }) as never);
    const { stdout } = await cli(command).finally(() => stdin.mockRestore());
    expect(describeFiles(world.path("w1", "db_data"))).toEqual(describeFiles(local("data")));
    const [, revert = "", kept = ""] = /'skein (volume revert (\S+) .*)'/.exec(stdout) ?? [];
    await until("the report", async () => (await world.copies(kept))["w1"]);
    expect(await cli(revert)).toMatchObject({ exitCode: 0 });
    expect(readdirSync(world.path("w1", "db_data"))).toEqual(["base"]);
  });

  test.each([
    ["is cut off between two files", (archive: Buffer) => archive.subarray(0, 512), "the archive is incomplete"],
    ["is cut off inside a file", (archive: Buffer) => archive.subarray(0, 100_000), "complete, uncompressed tar"],
    ["is compressed", (input: Buffer) => execFileSync("gzip", { input }), "complete, uncompressed tar"],
    ["has no files", () => Buffer.alloc(10_240), "the archive has no files"],
  ])("changes nothing if the archive %s", async (_, damage, message) => {
    writeFileSync(local("bad.tar"), damage(createArchive()));
    expect(await cli("volume import db_data --node w1 bad.tar --yes")).toMatchObject(failure(message));
    expect(readdirSync(world.path("w1", "db_data"))).toEqual(["base"]);
    expect(listVolumes("w1", "db_data.import")).toEqual([]);
  });

  test("changes nothing if tar has skipped a local file, although the archive has an end", async () => {
    mkdirSync(local("bin"));
    const script = `#!/bin/sh\n/bin/cat ${local("data.tar")}; echo "tar: ./base: Permission denied" >&2; exit 2\n`;
    writeFileSync(local("bin/tar"), script, { mode: 0o755 });
    expect(await cli("volume import db_data --node w1 data --yes", local("bin"))).toMatchObject(failure("denied"));
    await until("the cleanup", async () => listVolumes("w1", "db_data.import").length === 0);
    expect(readdirSync(world.path("w1", "db_data"))).toEqual(["base"]);
  });

  test("stops an upload that would fill the disk", async () => {
    const { upload } = await startUpload("db_data");
    vi.spyOn(DiskBudget.prototype, "check").mockRejectedValueOnce(new Error("not enough disk space"));
    await until("the cleanup", async () => listVolumes("w1", "db_data.import").length === 0);
    const [response] = await once(upload.end(Buffer.alloc(2 ** 20)), "response");
    expect(await text(response)).toContain("not enough disk space");
    expect(readdirSync(world.path("w1", "db_data"))).toEqual(["base"]);
  });

  test("writes no file through a link in the archive", async () => {
    for (const name of ["outside", "first", "second/link"]) mkdirSync(local(name), { recursive: true });
    symlinkSync(local("outside"), local("first/link"));
    writeFileSync(local("second/link/file"), "");
    execFileSync("tar", ["-cf", local("link.tar"), "-C", local("first"), "link", "-C", local("second"), "link/file"]);
    expect(await cli("volume import linked --node w1 link.tar")).toMatchObject(failure("tar exited"));
    expect([readdirSync(local("outside")), listVolumes("w1", "linked")]).toEqual([[], []]);
  });

  test("discards an interrupted upload", async () => {
    (await startUpload("db_data")).upload.destroy();
    await until("the cleanup", async () => listVolumes("w1", "db_data.import").length === 0);
    expect(readdirSync(world.path("w1", "db_data"))).toEqual(["base"]);
  });

  test("discards the upload if the data has moved in the meantime", async () => {
    const { finish } = await startUpload("db_data");
    expect(await cli("volume use db_data --node w2 --empty")).toMatchObject({ exitCode: 0 });
    expect(await finish()).toContain("current copy is on w2");
    await until("the cleanup", async () => listVolumes("w1", "db_data.import").length === 0);
    expect(readdirSync(world.path("w1", "db_data"))).toEqual(["base"]);
    expect(await cli("volume import db_data --node w2 data.tar")).toMatchObject({ exitCode: 0 });
    await cli("service start -d db");
    await world.untilRunningOn("db", "w2");
  });

  test("rejects a host path to which a container can write", async () => {
    await world.createService(
      "old",
      {},
      { container: { Mounts: [{ Type: "bind", Source: local("data"), Target: "/x" }] } },
    );
    const command = `volume import live --node w1 --host-path ${local("data/private")}`;
    expect(await cli(command)).toMatchObject(failure("stop its service first"));
    expect(listVolumes("w1", "live")).toEqual([]);
  });

  test.each([
    ["bad/name --node w1 data", "invalid volume name"],
    ["/srv/unknown --node w1 data", "specify a volume's name"],
    ["new --node w1 absent", "use --host-path"],
    ["new --node w1 --host-path data", "must be an absolute path"],
    ["new --node w1 --host-path /absent", "not a directory on the node"],
    ["new --node w9 data", "w9"],
  ])("rejects %s", async (line, message) => {
    expect(await cli(`volume import ${line}`)).toMatchObject(failure(message));
  });
});
