import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { removeVolume } from "../../../worker/features/moves/remove-volume.ts";
import { MoveTarget } from "../../../worker/features/moves/target.ts";
import { label } from "../../../worker/naming.ts";
import { taskWith } from "../../../worker/test/sample.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { until } from "../harness/cluster.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

/* The tests run in order, on one service. */

const world = new VolumeCluster();
const cli = (line: string) => skein(line.split(" "), { host: `unix://${world.node("m1").socket}` });
const getStates = async () =>
  Object.values(await world.copies("db_data"))
    .map(({ Hostname, State }) => `${Hostname} ${State}`)
    .sort();
const failure = (text: string) => ({ exitCode: 1, stderr: expect.stringContaining(text) });

async function addCopy(name: string, labels = {}): Promise<void> {
  const { engine } = world.node("w2");
  await engine.createVolume(name, labels);
  engine.volumeStore.set(name, "data");
  await until("the report", async () => (await world.copies(name))["w2"]?.Content === "data");
}

beforeAll(async () => {
  await world.setUp();
  await world.createService("db");
});
afterAll(() => world.cluster.close());

test("checks a move without starting it", async () => {
  expect((await cli("service move db --to w2 --dry-run")).stdout).toContain("copy volume db_data from w1 to w2");
  expect(await cli("service move db --to m1 --dry-run")).toMatchObject(failure("availability pause"));
  expect(await cli("service move db --cancel --dry-run")).toMatchObject(failure("--dry-run requires --to"));
  await world.createService(
    "bound",
    {},
    {
      container: {
        Mounts: [{ Type: "bind", Source: `${world.cluster.directory}/absent`, Target: "/in", ReadOnly: true }],
      },
    },
  );
  expect(await cli("service move bound --to w2 --dry-run")).toMatchObject(failure("does not exist on w2"));
  expect((await world.request("GET", "/skein/v1/services/db/move")).status).toBe(404);
  expect(await getStates()).toEqual(["w1 current"]);
});

test("shows the effects of use and forget without changing a copy", async () => {
  expect(await cli("volume forget db_data --node w1 --dry-run")).toMatchObject(failure("is in use"));
  await cli("service stop db");
  expect((await cli("volume forget db_data --node w1 --dry-run")).stdout).toMatch(
    /abandon volume db_data on w1.*empty volume db_data, unless it runs on w1/s,
  );
  await addCopy("db_data");
  expect((await cli("volume use db_data --node w2 --dry-run")).stdout).toMatch(
    /switch to volume db_data on w2.*abandon volume db_data on w1/s,
  );
  expect(await getStates()).toEqual(["w1 current", "w2 current"]);
  expect((await cli("audit")).stdout).not.toMatch(/volume (use|forget)|service move (?!--dry-run)/);
});

test("removes nothing if one of the volumes is a current copy", async () => {
  await addCopy("db_data.before-1");
  expect(await cli("volume rm db_data.before-1 db_data --node w2 --force")).toMatchObject(
    failure("it is a current copy"),
  );
  expect((await world.request("DELETE", "/skein/v1/volumes/db_data?node=w1&force=true")).status).toBe(400);
  expect(await cli("volume rm db_data --node m1")).toMatchObject(failure("not found"));
  expect(await cli("volume rm db_data.before-1 --node w2")).toMatchObject({ exitCode: 0 });
});

test("keeps a volume that was recreated or selected after the leader's check", async () => {
  await addCopy("late");
  const { engine } = world.node("w2");
  const request = { name: "late", decidedAt: 1, isDryRun: false };
  expect(await removeVolume(engine, { ...request, directoryId: "earlier" })).toHaveLength(1);
  await engine.volumeStore.writeMark("late", { at: 2 });
  expect(await removeVolume(engine, request)).toHaveLength(1);
  expect(existsSync(world.path("w2", "late"))).toBe(true);
});

test("lists a refilled volume as unconfirmed, and protects the last usable copy", async () => {
  await cli("volume forget --yes db_data --node w2");
  const leftover = `skein-move-${"b".repeat(25)}-0123456789ab`;
  await addCopy(leftover, { "skein.staging": "move" });
  for (const [content, state] of [
    [undefined, "deleted"],
    ["data", "unconfirmed"],
  ] as const) {
    world.node("w1").engine.volumeStore.set("db_data", content);
    await expect.poll(getStates).toEqual([`w1 ${state}`, "w2 abandoned"]);
    for (const name of ["db_data", leftover])
      expect(await cli(`volume rm ${name} --node w2`)).toMatchObject(failure("last usable copy"));
  }
  await cli(`volume rm ${leftover} --node w2 --force`);
  expect((await cli("volume ls --no-size")).stdout).toMatch(/AGE\n.*db_data +w1 +unconfirmed +N\/A +db +\d+[sm]\n/s);
  expect((await cli("volume rm db_data --node w2 --force --dry-run")).stdout).toContain("delete the files");
  expect(existsSync(world.path("w2", "db_data"))).toBe(true);
});

test("removes an abandoned copy together with its exited containers", async () => {
  await cli("volume use db_data --node w2");
  expect((await world.node("w1").engine.volume("db_data")).users).not.toEqual([]);
  expect(await cli("volume rm db_data --node w1")).toMatchObject({ exitCode: 0, stdout: "db_data\n" });
  expect(existsSync(world.path("w1", "db_data"))).toBe(false);
  expect(await getStates()).toEqual(["w2 chosen"]);
  expect((await cli("audit")).stdout).toMatch(/volume rm db_data .*node w1/);
});

test("switches from available data to its old copy only with --yes", async () => {
  await world.createService("rewound");
  expect(await world.move("rewound", "w2")).toMatchObject({ State: "completed" });
  await cli("service stop rewound");
  expect(await cli("volume use rewound_data --node w1")).toMatchObject(failure("lacks all later writes"));
  expect((await world.copies("rewound_data"))["w2"]?.State).toBe("current");
  expect(await cli("volume use --yes rewound_data --node w1")).toMatchObject({ exitCode: 0 });
});

test("removes the only copy with data only with --force", async () => {
  await world.createService("emptied");
  await cli("service stop emptied");
  expect(await cli("volume use emptied_data --node w2 --empty")).toMatchObject({ exitCode: 0 });
  expect(await cli("volume rm emptied_data --node w1")).toMatchObject(failure("the current copy on w2 is empty"));
  expect(await cli("volume rm emptied_data --node w1 --force")).toMatchObject({ exitCode: 0 });
});

test("reverts all volumes of a restore, also after an interruption, and keeps the replaced files", async () => {
  for (const name of ["db_data", "wal", "db_data.before-2", "wal.before-2"]) {
    await addCopy(name);
    mkdirSync(world.path("w2", name, name));
  }
  const read = (...names: readonly string[]) => names.flatMap((name) => readdirSync(world.path("w2", name)));
  const command = "volume revert db_data.before-2 --node w2";
  expect(await cli("volume use db_data.before-2 --node w2")).toMatchObject(failure(command));
  expect(await cli("volume revert db_data --node w2")).toMatchObject(failure("VOLUME.before-ID"));
  await cli("service start -d db");
  expect(await cli(command)).toMatchObject(failure("skein service stop db"));
  await cli("service stop db");
  expect((await cli(`${command} --dry-run`)).stdout).toContain("wal.before-2 to wal");
  expect(read("db_data")).toEqual(["db_data"]);
  vi.spyOn(world.node("w2").engine, "removeVolume").mockRejectedValueOnce(new Error("crash"));
  expect(await cli(command)).toMatchObject(failure("repeat the command"));
  expect(await cli(command)).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^Moved the files of /) });
  expect(read("db_data", "wal", "db_data.before-2r")).toEqual(["db_data.before-2", "wal.before-2", "db_data"]);
  expect((await cli("audit")).stdout).toContain("volume revert");
});

test.runIf(hasMountNamespaces)("exports a copy, and fails if a container can write to it", async () => {
  const path = "/skein/v1/volumes/wal/export?node=w2";
  const download = async () => buffer((await once(get({ socketPath: world.node("m1").socket, path }), "response"))[0]);
  const content = "row\n".repeat(200_000);
  writeFileSync(world.path("w2", "wal", "file"), content);
  expect(execFileSync("tar", ["-xOf", "-", "./file"], { input: await download() }).toString()).toBe(content);
  expect((await cli("audit")).stdout).toContain("volume export wal");
  expect(await cli("volume export bound_data --node w1")).toMatchObject(failure("stop its service first"));
  // An error after the first bytes must not look like the end of the archive.
  const { engine } = world.node("w2");
  const volume = await engine.volume("wal");
  vi.spyOn(engine, "volume").mockResolvedValueOnce(volume).mockResolvedValueOnce(undefined);
  await expect(download()).rejects.toThrow();
});

test.each([
  [`skein-move-${"a".repeat(25)}-0123456789ab`, "exited", {}],
  ["db_data.restore-0123456789ab", "running", { "skein.staging": "run" }],
  ["wal.restore-0123456789ab", "running", { [label.managed]: "", [label.taskId]: "t", [label.nodeId]: "earlier" }],
])("lists the leftover %s, and removes its %s container only with --force", async (name, state, labels) => {
  const { engine } = world.node("w2");
  await engine.createVolume(name, { "skein.staging": "run" });
  const { spec } = taskWith("t", { Mounts: [{ Type: "volume", Source: name, Target: "/data" }] });
  engine.images.add(spec.ContainerSpec.Image);
  const id = await engine.create({ name: "orphan", labels, spec, networking: { attachments: [], dns: [] }, files: [] });
  await engine.start(id);
  await until("the leftover", async () => (await world.copies(name))["w2"]?.State === "abandoned");
  const command = `volume rm ${name} --node w2`;
  if (state === "exited") {
    expect(await cli(`${command} --force`)).toMatchObject(failure("stop that container first"));
    await engine.signal(id, "SIGKILL");
  }
  expect(await cli(command)).toMatchObject(failure("orphan mounts it: add --force"));
  expect(await cli(`${command} --force`)).toMatchObject({ exitCode: 0 });
  expect(await engine.volume(name)).toBeUndefined();
});

test.runIf(hasMountNamespaces)("does not list the staging volume of a move in progress", async () => {
  await world.createService("moving");
  const { promise, reject } = Promise.withResolvers<never>();
  const install = vi.spyOn(MoveTarget.prototype, "install").mockReturnValueOnce(promise);
  await world.startMove("moving", "w2");
  await until("the copy", async () => install.mock.calls.length > 0);
  await addCopy("reported-later");
  expect((await cli("volume ls -q")).stdout).not.toContain("skein-move");
  reject(new Error("crash"));
  await world.untilMoveEnds("moving");
});

test("runs a one-off task on the empty copy that a manual copy fills", async () => {
  await cli("service stop bound");
  expect(await cli("volume use bound_data --node w2 --empty")).toMatchObject({ exitCode: 0 });
  const id = (await cli("service run -d bound tar")).stdout.trim();
  const nodeId = await until("the node", async () => (await world.request("GET", `/tasks/${id}`)).body.NodeID);
  expect(nodeId).toBe(world.node("w2").node.state().nodeId);
});

test("previews the removal of a node with data, and requires a confirmation", async () => {
  expect(await cli("node rm --dry-run w2")).toMatchObject(failure("is not down"));
  expect((await cli("node rm --dry-run --force w2")).stdout).toContain("volume db_data on w2 unavailable");
  const stdin = vi
    .spyOn(process, "stdin", "get")
    .mockReturnValue(Object.assign(Readable.from(["n\n"]), { isTTY: true }));
  expect(await cli("node rm --force w2").finally(() => stdin.mockRestore())).toMatchObject(failure("Canceled"));
  const label = /set the node label (skein\.accept=\S*db_data\S*)/.exec((await cli("node rm --force w2")).stderr)?.[1];
  await cli(`node update --label-add ${label} w2`);
  expect(await cli("node rm --force w2")).toMatchObject({ exitCode: 0 });
  expect((await cli("service explain db")).stdout).toContain("The data on w2 is unavailable: if the data");
});
