import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { MemoryEngine } from "../../engine/test/memory.ts";
import { taskWith } from "../../test/sample.ts";
import { until, WorkerHarness } from "../test/harness.ts";
import { RecordingDataPlane } from "../test/recording-data-plane.ts";

let engine: MemoryEngine;
let harness: WorkerHarness;

beforeEach(async () => {
  engine = new MemoryEngine();
  engine.images.add("busybox:latest");
  harness = await WorkerHarness.open(engine, new RecordingDataPlane(engine.calls));
  await harness.start();
});

afterEach(() => harness.close());

const data = { isExclusive: true, anonymousVolumes: [] } as const;
const replica = (id: string, Mounts = [], more: Partial<TaskItem> = {}) => ({
  ...taskWith(id, { Mounts }),
  data,
  ...more,
});

async function runTask(task: TaskItem) {
  harness.leader.assign(task);
  await harness.untilState(task.id, "running");
  return harness.leader.lastOf(task.id);
}

test.each([
  ["postgres", ["/var/lib/postgresql/data"], 1],
  ["mysql", ["/var/lib/mysql"], 1],
  ["mongo", ["/data/configdb", "/data/db"], 2],
  ["redis", ["/data"], 1],
  ["wordpress and nextcloud", ["/var/www/html"], 1],
  ["an image with caches", ["/var/cache/nginx", "/app/.next/cache", "/root/.cache", "/tmp", "/var/log/app"], 0],
])("keeps the right volumes of %s", async (_, targets, count) => {
  engine.declaredVolumes.set("busybox:latest", targets);
  const { keptVolumes = [] } = await runTask(replica("t1"));
  expect(keptVolumes.map(({ target }) => target)).toEqual(targets.slice(0, count));
});

test("mounts the replica's volume even if the new image declares none", async () => {
  const volume = { kind: "anonymous", name: "web.1.data.0", target: "/data" } as const;
  const report = await runTask(replica("t1", [], { data: { anonymousVolumes: [volume] } }));
  expect(report.keptVolumes).toEqual([{ name: volume.name, target: "/data" }]);
});

test("adopts the host path and the anonymous volume of a running container without restarting it", async () => {
  const name = "a".repeat(64);
  const inspect = engine.inspect.bind(engine);
  const anonymous = { type: "volume", volume: name, source: "/v", target: "/data", isWritable: true };
  engine.inspect = (id) => inspect(id).then((status) => status && { ...status, mounts: [...status.mounts, anonymous] });
  const task = taskWith("t1", { Mounts: [{ Type: "bind", Source: "/srv/files", Target: "/files" }] });
  const before = await runTask(task);
  expect([before.keptVolumes, engine.volumeStore.has("/srv/files")]).toEqual([undefined, false]);
  harness.leader.change([{ ...task, data }]);
  await until("the report", () => harness.leader.lastOf("t1").keptVolumes !== undefined);
  expect(harness.leader.lastOf("t1")).toMatchObject({ pid: before.pid, keptVolumes: [{ name, target: "/data" }] });
  expect([name, "/srv/files"].map((each) => engine.volumeStore.has(each))).toEqual([true, true]);
});

const mounts = [
  [
    { Type: "volume", Source: "db" },
    { type: "volume", volume: "db", source: "/v/db" },
  ],
  [
    { Type: "bind", Source: "/absent/db" },
    { type: "bind", source: "/absent/db/" },
  ],
] as const;

function addForeignContainer(mount: object, isWritable = true): void {
  engine.foreignContainers = [
    { id: "c", name: "old-db-1", labels: {}, mounts: [{ ...mount, target: "/x", isWritable }] },
  ];
}

test.each(mounts)("waits while a foreign container writes to %j", async (mount, foreign) => {
  addForeignContainer(foreign);
  harness.leader.assign(replica("t1", [{ ...mount, Target: "/data" }]));
  await until("the reason", () => harness.leader.lastOf("t1")?.error?.includes("container old-db-1") === true);
  expect(harness.leader.lastOf("t1").state).toBe("starting");
  engine.foreignContainers = [];
  await harness.untilState("t1", "running");
  expect(harness.leader.lastOf("t1").error).toBeUndefined();
});

test("rejects an update's new task while the old task runs, if a foreign container would block it", async () => {
  const [mount, foreign] = mounts[0];
  const Mounts = [{ ...mount, Target: "/data" }];
  await runTask(replica("t1", Mounts));
  addForeignContainer(foreign);
  harness.leader.change([replica("t2", Mounts, { desiredState: "ready" })]);
  await harness.untilState("t2", "rejected");
  expect(harness.leader.lastOf("t2").error).toContain("container old-db-1");
  expect(harness.leader.lastOf("t1").state).toBe("running");
  harness.leader.change([replica("t3", Mounts, { desiredState: "ready", data: {} })]);
  await harness.untilState("t3", "ready");
});

test.each([
  ["only reads", false, data],
  ["writes to shareable data", true, {}],
])("starts while a foreign container %s", async (_, isWritable, rules) => {
  const [mount, foreign] = mounts[0];
  addForeignContainer(foreign, isWritable);
  expect((await runTask(replica("t1", [{ ...mount, Target: "/data" }], { data: rules }))).error).toBeUndefined();
});

test("starts only one of two servers on a database's files, and a command next to that server", async () => {
  const Mounts = [{ Type: "bind", Source: "/absent/db", Target: "/var/lib/mysql" }];
  const servers = ["t1", "t2"].map((id) => replica(id, Mounts, { serviceId: id }));
  harness.leader.assign(...servers, replica("t3", Mounts, { isCommand: true }));
  await harness.untilState("t3", "running");
  const getReports = () => servers.map(({ id }) => harness.leader.lastOf(id));
  await until("one server to run", () => getReports().some((report) => report?.state === "running"));
  await until("the other server to wait", () => getReports().some((report) => report?.error?.includes("two servers")));
});

test("recognizes a database by its files, and lets only another program share them", async () => {
  const Source = await mkdtemp(join(tmpdir(), "database-"));
  onTestFinished(() => rm(Source, { recursive: true }));
  const Mounts = [{ Type: "bind", Source, Target: "/custom" }];
  const [first, second, third] = ["t1", "t2", "t3"].map((id) => replica(id, Mounts));
  harness.leader.assign(first, second);
  for (const id of ["t1", "t2"]) await harness.untilState(id, "running");
  await writeFile(join(Source, "PG_VERSION"), "16");
  harness.leader.change([third, { ...taskWith("t4", { Mounts, Args: ["backup"] }), data }]);
  await harness.untilState("t4", "running");
  await until("the reason", () => harness.leader.lastOf("t3")?.error?.includes("two servers") === true);
});
