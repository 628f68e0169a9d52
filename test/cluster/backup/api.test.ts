import { createHmac } from "node:crypto";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { generateX25519Identity } from "age-encryption";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { realClock } from "../../../base/io/real.ts";
import { type Api, createApi } from "../../../manager/api/api.ts";
import { openBackup } from "../../../manager/api/cluster-backup/archive.ts";
import { NodeQueryClient } from "../../../manager/io/dispatcher/node-queries.ts";
import type { RunSummary } from "../../../model/backup/api.ts";
import type { FilesQuery, FilesReply } from "../../../model/backup/directory.ts";
import type { JobPoll, JobReport, Snapshot, SnapshotQuery, StateChunk } from "../../../model/backup/job.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import { createLogger } from "../../../node/log.ts";
import { SimulatedNode, SimulatedTarget } from "../../model/storage/simulated-node.ts";
import { sendRequest, TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { startSwarm } from "../harness/rotation.ts";

/*
 * Tests the backup API through a follower. The managers, Raft and HTTP are real, but the replies to the leader's backup
 * queries are simulated. Each test continues from the previous test's state.
 */

const cluster = new TestCluster();
const target = new SimulatedTarget();
const node = new SimulatedNode(target);
const polls: JobPoll[] = [];
/** The repositories that a worker was asked to list. */
const workerListings: string[] = [];
const stateChunks: StateChunk[] = [];
const credentials = { AccessKeyId: "id", SecretAccessKey: "s3cr3t" };
let managers: TestNode[];
let follower: TestNode;
let dataNode: TestNode | undefined;
let restrictedApi: Api;
let caller: Caller;
let key: string;
/** While this is set, jobs make no progress. */
let isStalled = false;
let areFilesOnManagers = false;
let isWorkerUnreachable = false;

const findLeader = () => managers.find((each) => each.node.presumedLeader() !== undefined);
const get = async (path: string) => (await follower.request("GET", `/skein/v1${path}`)).body;
const post = (path: string, body?: object) => follower.request("POST", `/skein/v1${path}`, body);

function requestAs(as: Caller, line: string, body?: object): ReturnType<TestNode["request"]> {
  caller = as;
  const [method = "", path = ""] = line.split(" ");
  return sendRequest({ socketPath: `${cluster.directory}/restricted.sock`, method, path, headers: {} }, body);
}

function waitForRun(id: string): Promise<RunSummary> {
  return until(`the end of run ${id}`, async () => {
    const run: RunSummary = await get(`/backups/runs/${id}`);
    return run.EndedAt !== undefined && run;
  });
}

function createSpec(stack: string, volume: string, labels: object = { "skein.backup.to": "offsite" }): object {
  const ContainerSpec = { Image: "busybox", Mounts: [{ Type: "volume", Source: volume, Target: "/data" }] };
  return {
    Name: `${stack}_db`,
    Labels: { "com.docker.stack.namespace": stack, ...labels },
    TaskTemplate: { ContainerSpec },
  };
}

function replyToPoll(poll: JobPoll): JobReport {
  polls.push(poll);
  const runs = findLeader()?.node.presumedLeader()?.manager.view().backupRuns() ?? [];
  const run = [...runs].find(({ job }) => job?.id === poll.id);
  if (run?.job !== undefined && !isStalled && node.getReport(poll.id) === undefined)
    node.work({ kind: "backupJob", id: poll.id, runId: run.id, job: run.job.spec });
  return node.getReport(poll.id) ?? { state: "running" };
}

function listSnapshots(path: string, targetName?: string): readonly Snapshot[] {
  const runs = [...(findLeader()?.node.presumedLeader()?.manager.view().backupRuns() ?? [])].filter(
    (run) => run.repository === path && (targetName ?? run.target) === run.target,
  );
  return target.snapshots.filter(({ tags }) => runs.some(({ id }) => tags.includes(`backup=${id}`)));
}

function isManager(client: NodeQueryClient): boolean {
  const manager = findLeader()?.node.presumedLeader()?.manager;
  return [...(manager?.managerStates().keys() ?? [])].some((id) => manager?.queryClientOf(id) === client);
}

function replyToListing(client: NodeQueryClient, { repository, files }: SnapshotQuery): object {
  const { targetUrl, path, credentials } = repository;
  if (!isManager(client)) workerListings.push(`${targetUrl}/${path}`);
  if (files !== undefined) return { snapshots: files.flatMap(({ data }) => JSON.parse(atob(data))) };
  if (targetUrl === "/local")
    return { snapshots: isManager(client) === areFilesOnManagers ? listSnapshots(path, "local") : [] };
  if (credentials.secretAccessKey !== "s3cr3t") throw new Error("access denied");
  return { snapshots: listSnapshots(path) };
}

/** The directory /local is separate on each node. */
function replyToFilesQuery(client: NodeQueryClient, { path }: FilesQuery): FilesReply {
  if (isWorkerUnreachable && !isManager(client)) throw new Error("no reply");
  const snapshots = isManager(client) === areFilesOnManagers ? listSnapshots(path, "local") : [];
  if (snapshots.length === 0) return { files: [] };
  return { fingerprint: "files", files: [{ name: "config", data: btoa(JSON.stringify(snapshots)) }] };
}

beforeAll(async () => {
  const { sendQuery, supports } = NodeQueryClient.prototype;
  vi.spyOn(NodeQueryClient.prototype, "supports").mockImplementation(function (this: NodeQueryClient, topic) {
    return supports.call(this, topic.startsWith("backup") ? "volumes" : topic);
  });
  vi.spyOn(NodeQueryClient.prototype, "sendQuery").mockImplementation(async function (this: NodeQueryClient, ...query) {
    const [topic, body] = query;
    if (topic === "backupJob") return replyToPoll(body as JobPoll);
    if (topic === "backupState") return void stateChunks.push(body as StateChunk);
    if (topic === "backupDirectory") return {};
    if (topic === "backupFiles") return replyToFilesQuery(this, body as FilesQuery);
    if (topic !== "backupList") return await sendQuery.apply(this, query);
    return replyToListing(this, body as SnapshotQuery);
  });
  key = await generateX25519Identity();
  const nodes = await startSwarm(cluster, 3, 1);
  managers = nodes.slice(0, 3);
  follower = assertPresent(managers[2], "m3");
  dataNode = nodes[3];
  for (const name of ["shop_data", "bank_data"]) {
    dataNode?.engine.volumeStore.set(name, "data");
    node.volumes.set(name, 1);
  }
  await until("the volumes", async () => (await get("/volumes")).length === 2);
  const log = createLogger({ level: "debug", now: realClock.now, print: (line) => cluster.note(line.trim()) });
  restrictedApi = createApi({ ...follower, version: "test", log, clock: realClock });
  await restrictedApi.listen(`${cluster.directory}/restricted.sock`, () => caller);
});

afterAll(async () => {
  await restrictedApi.close();
  await cluster.close();
  vi.restoreAllMocks();
});

test("adds a backup target only if a manager can read from that target", async () => {
  const request = { Name: "offsite", URL: "s3:http://127.0.0.1:9/bucket", Key: key, Credentials: credentials };
  const denied = await post("/backups/targets", { ...request, Credentials: { ...credentials, SecretAccessKey: "x" } });
  expect(denied).toMatchObject({ status: 400, body: { message: expect.stringContaining("access denied") } });
  const mistyped = `${key.slice(0, -1)}${key.endsWith("Q") ? "P" : "Q"}`;
  expect((await post("/backups/targets", { ...request, Key: mistyped })).body.message).toContain("invalid Key");
  expect(await get("/backups/targets")).toEqual([]);
  expect((await post("/backups/targets", request)).status).toBe(200);
  expect((await post("/backups/targets", request)).status).toBe(409);
});

test("backs up a service with the repository password of its own stack only, and lists the backup", async () => {
  for (const stack of ["shop", "bank"])
    expect((await follower.request("POST", "/services/create", createSpec(stack, `${stack}_data`))).status).toBe(201);
  await until("the tasks", async () => {
    const tasks: { Status: { State: string } }[] = (await follower.request("GET", "/tasks")).body;
    return tasks.filter(({ Status }) => Status.State === "running").length === 2;
  });
  const [id] = (await post("/services/shop_db/backup")).body.Runs;
  expect(await waitForRun(id)).toMatchObject({ State: "complete", Hostname: expect.any(String) });
  expect(polls[0]?.repository.password).toBe(createHmac("sha256", key).update("stacks/shop").digest("hex"));
  expect(JSON.stringify(polls)).not.toContain(key);
  expect(await get("/backups/snapshots?service=shop_db")).toMatchObject([
    { ID: id, Repository: "s3:http://127.0.0.1:9/bucket/stacks/shop", Snapshots: [{ Volume: "shop_data" }] },
  ]);
  const metrics: string = (await findLeader()?.request("GET", "/skein/v1/metrics"))?.body;
  expect(metrics).toMatch(/^skein_backup_last_success_timestamp_seconds{service="shop_db",target="offsite"} [1-9]/m);
  expect(metrics).toMatch(/^skein_backup_last_success_timestamp_seconds{service="bank_db",target="offsite"} 0$/m);
});

test("limits a deployer to the backups of its own stack", async () => {
  const deployer: Caller = { name: "ci", role: "deploy", stacks: ["shop"] };
  const [foreign] = (await post("/services/bank_db/backup")).body.Runs;
  await waitForRun(foreign);
  for (const line of [
    ...["backup", "verify", "restore", "recover"].map((verb) => `POST /skein/v1/services/bank_db/${verb}`),
    "GET /skein/v1/backups/snapshots?service=bank_db",
    "GET /skein/v1/backups/export?service=bank_db",
    `GET /skein/v1/backups/runs/${foreign}`,
    `POST /skein/v1/backups/runs/${foreign}/cancel`,
  ])
    expect((await requestAs(deployer, line)).status, line).toBe(404);
  expect((await requestAs(deployer, "POST /skein/v1/services/shop_db/restore", { Backup: foreign })).status).toBe(404);
  const viewer: Caller = { name: "viewer", role: "view" };
  expect((await requestAs(viewer, "GET /skein/v1/backups/export?service=shop_db")).status).toBe(403);
  expect((await requestAs(deployer, "GET /skein/v1/backups/snapshots?cluster=1&target=offsite")).status).toBe(403);
  for (const path of ["", "/runs", "/targets"]) {
    const text = JSON.stringify((await requestAs(deployer, `GET /skein/v1/backups${path}`)).body);
    expect([text.includes("shop_db"), text.includes("bank")], path).toEqual([true, false]);
  }
  const plan = await requestAs(deployer, "POST /skein/v1/services/shop_db/restore", { DryRun: true });
  expect(plan.body).toMatchObject({ Runs: [], Plan: { AgeSeconds: expect.any(Number), Volumes: ["shop_data"] } });
});

test("denies a deployer access to another stack's volume, even if an admin mounted it in the deployer's service", async () => {
  const deployer: Caller = { name: "ci", role: "deploy", stacks: ["blog"] };
  const spec = { ...createSpec("blog", "bank_data"), Mode: { Replicated: { Replicas: 0 } } };
  await follower.request("POST", "/services/create", spec);
  const { Spec, Version } = (await follower.request("GET", "/services/blog_db")).body;
  const scheduled = { ...Spec, Labels: { ...Spec.Labels, "skein.backup.schedule": "@daily" } };
  for (const { status, body } of [
    await requestAs(deployer, "POST /skein/v1/services/blog_db/backup"),
    await requestAs(deployer, `POST /services/blog_db/update?version=${Version.Index}`, scheduled),
  ])
    expect([status, body.message]).toEqual([403, expect.stringContaining("volume bank_data")]);
});

test("denies a dry run that the caller may not perform, instead of showing the plan", async () => {
  const update = async (...extra: readonly object[]): Promise<void> => {
    const { Version } = (await follower.request("GET", "/services/bank_db")).body;
    const Mounts = [{ Type: "volume", Source: "bank_data", Target: "/data" }, ...extra];
    const spec = { ...createSpec("bank", "bank_data"), TaskTemplate: { ContainerSpec: { Image: "busybox", Mounts } } };
    await follower.request("POST", `/services/bank_db/update?version=${Version.Index}`, spec);
  };
  await update({ Type: "volume", Source: "shop_data", Target: "/shop", ReadOnly: true });
  const banker: Caller = { name: "ci", role: "deploy", stacks: ["bank"] };
  const { status, body } = await requestAs(banker, "POST /skein/v1/services/bank_db/restore", { DryRun: true });
  await update();
  expect([status, body.message]).toEqual([403, expect.stringContaining("volume shop_data")]);
});

test("reports that the last good backup is missing, instead of reporting that there is no backup", async () => {
  const { snapshots } = target;
  target.snapshots = [];
  const { body } = await post("/services/shop_db/restore", { DryRun: true });
  const listing = await get("/backups/snapshots?service=shop_db");
  target.snapshots = snapshots;
  expect(listing.message).toContain("the backups of service shop_db are missing from target offsite");
  for (const { message } of [listing, body]) expect(message).toMatch(/offsite: check the target's URL and the server/);
  expect(body.message).toMatch(/the last good backup of shop_db.1, from .*, is missing from target offsite/);

  const listProblems = async () => JSON.stringify((await get("/backups")).map(({ Problems }) => Problems));
  expect(await listProblems()).toContain("The backups of shop_db are missing");
  await get("/backups/snapshots?service=shop_db");
  expect(await listProblems()).not.toContain("are missing");
});

test("warns if the list has only backups that are older than the last good backup", async () => {
  const getWarnings = async () => (await get("/backups/snapshots?service=shop_db&warnings=true")).Warnings;
  expect(await getWarnings()).toEqual([]);
  const { snapshots } = target;
  target.snapshots = snapshots.map(({ id, tags }) => ({
    id,
    tags: tags.map((tag) => tag.replace(/^time=\d+/, "time=2000")),
  }));
  const warnings = await getWarnings();
  target.snapshots = snapshots;
  expect(warnings).toEqual([expect.stringMatching(/the last good backup of shop_db.1, from .*, is missing/)]);
});

test("lists a worker's own directory without sending the password to that worker", async () => {
  const viewer: Caller = { name: "guest", role: "view", stacks: ["shop"] };
  const list = async (name: string) =>
    (await requestAs(viewer, `GET /skein/v1/backups/snapshots?service=shop_db&target=${name}`)).body;
  const setTarget = async (name: string): Promise<void> => {
    const { Spec, Version } = (await follower.request("GET", "/services/shop_db")).body;
    const Labels = { ...Spec.Labels, "skein.backup.to": name };
    await follower.request("POST", `/services/shop_db/update?version=${Version.Index}`, { ...Spec, Labels });
  };
  const { Warnings } = (await post("/backups/targets", { Name: "local", URL: "/local", Key: key })).body;
  expect(Warnings).toEqual([expect.stringContaining("/local is a local directory on")]);
  // A prune run lists the repository on the worker that it is assigned to.
  const waitForPruning = async (): Promise<void> => {
    await until("the prune runs", async () => (await get("/backups/runs")).every((run: RunSummary) => run.EndedAt));
    workerListings.length = 0;
  };
  await waitForPruning();
  expect([(await list("offsite")).length, await list("local"), workerListings]).toEqual([1, [], []]);
  await setTarget("local");
  for (const action of ["restore", "verify"])
    expect((await post(`/services/shop_db/${action}`, {})).body.message).toContain('pass "--target offsite"');
  const [id] = (await post("/services/shop_db/backup")).body.Runs;
  const { Hostname } = await waitForRun(id);
  await waitForPruning();
  const planRestore = () => post("/services/shop_db/restore", { DryRun: true });
  expect(await list("local")).toMatchObject([{ ID: id, Hostnames: [Hostname] }]);
  expect([(await planRestore()).body.Plan.Backup.ID, workerListings]).toEqual([id, []]);
  areFilesOnManagers = true;
  expect((await planRestore()).body.message).toContain(`but not on node ${Hostname}`);
  areFilesOnManagers = false;
  const listWithWarnings = () => get("/backups/snapshots?service=shop_db&target=local&warnings=true");
  const warning = expect.stringContaining(`failed to read /local on node ${Hostname}`);
  expect(await listWithWarnings()).toMatchObject({ Backups: [{ ID: id }], Warnings: [] });
  isWorkerUnreachable = true;
  expect((await listWithWarnings()).message).toEqual(warning);
  await setTarget("offsite");
  await until("the new schedule", async () => (await listWithWarnings()).Backups);
  expect(await listWithWarnings()).toEqual({
    Backups: [],
    Warnings: [warning, expect.stringContaining("--target offsite")],
  });
  isWorkerUnreachable = false;
});

test("reports another stack's task like a task that does not exist", async () => {
  const inspect = async (name: string) => {
    const { status, body } = await requestAs(
      { name: "ci", role: "deploy", stacks: ["shop"] },
      `GET /containers/${name}/json`,
    );
    return [status, body.message.replace(name, "NAME")];
  };
  expect(await inspect("bank_db.1")).toEqual(await inspect("bank_xy.1"));
});

test("lists and restores the backups of a renamed service, but only within the caller's stacks", async () => {
  const [{ ID }] = await get("/backups/snapshots?service=bank_db");
  await follower.request("DELETE", "/services/bank_db");
  await follower.request("POST", "/services/create", { ...createSpec("bank", "bank_data"), Name: "bank_postgres" });
  await until("the renamed service", async () => {
    const tasks = (await follower.request("GET", `/tasks?filters={"service":["bank_postgres"]}`)).body;
    return tasks[0]?.Status.State === "running";
  });
  const banker: Caller = { name: "ci", role: "deploy", stacks: ["bank"] };
  for (const name of ["bank_db", "bank_postgres"])
    expect((await requestAs(banker, `GET /skein/v1/backups/snapshots?service=${name}`)).body).toMatchObject([
      { ID, Service: "bank_db" },
    ]);
  const plan = await requestAs(banker, "POST /skein/v1/services/bank_postgres/restore", { DryRun: true });
  expect(plan.body).toMatchObject({ Plan: { Backup: { ID } }, Warnings: ["the backup was made by service bank_db"] });
  expect((await post("/services/bank_db/restore")).body.message).toContain("--from bank_db");
  await follower.request("POST", "/services/create", { ...createSpec("bank", "bank_other"), Name: "bank_other" });
  expect(await get("/backups/snapshots?service=bank_other&warnings=true")).toEqual({
    Backups: [],
    Warnings: [expect.stringContaining("removed services with backups: bank_db")],
  });
  await follower.request("DELETE", "/services/bank_other");

  const deployer: Caller = { name: "ci", role: "deploy", stacks: ["shop"] };
  const tryName = async (name: string) => {
    const responses = [
      await requestAs(deployer, `GET /skein/v1/backups/snapshots?service=${name}&target=offsite`),
      await requestAs(deployer, "POST /skein/v1/services/shop_db/verify", { From: name }),
      await requestAs(deployer, "POST /skein/v1/services/shop_db/restore", { From: name }),
      await requestAs(deployer, `POST /skein/v1/services/${name}/restore`),
    ];
    return responses.map(({ status, body }) => `${status} ${body.message?.replace(name, "NAME")}`);
  };
  expect(await tryName("bank_db")).toEqual(await tryName("none_db"));

  const [run] = (await post("/services/shop_db/verify", { From: "bank_db" })).body.Runs;
  expect(await waitForRun(run)).toMatchObject({ State: "complete", Backup: ID });
  expect(polls.at(-1)?.repository.path).toBe("stacks/bank");
});

test("encrypts the backup of the cluster state with the target's key", async () => {
  const [id] = (await post("/backups/targets/offsite/backup")).body.Runs;
  expect((await waitForRun(id)).State).toBe("complete");
  const file = Readable.from(stateChunks.map(({ data }) => Buffer.from(data, "base64")));
  expect(String(await buffer((await openBackup(file, [key])).snapshot))).toContain("bank_postgres");
  expect(await get("/backups/snapshots?cluster=true&target=offsite")).toMatchObject([{ ID: id }]);
});

test("fails to list the backups of the cluster state if their repository is missing", async () => {
  const { snapshots } = target;
  target.snapshots = [];
  const listing = await get("/backups/snapshots?cluster=true&target=offsite");
  target.snapshots = snapshots;
  expect(listing.message).toContain("the backups of the cluster state are missing");
  expect(await get("/backups/snapshots?cluster=true&target=local")).toEqual([]);
});

test("finishes a restore that the previous leader started", async () => {
  isStalled = true;
  polls.length = 0;
  expect(await post("/services/shop_db/restore", {})).toMatchObject({
    status: 409,
    body: { Losses: [{ Kind: "data" }] },
  });
  const [id] = (await post("/services/shop_db/restore?accept=*", {})).body.Runs;
  await until("the first poll", async () => polls.some((poll) => poll.id.startsWith(id)));
  const leader = await until("a leader", async () => findLeader());
  managers = managers.filter((each) => each !== leader);
  follower = assertPresent(managers[0], "a manager");
  await leader.stop();
  isStalled = false;
  expect(await waitForRun(id)).toMatchObject({ State: "complete", PreviousVolumes: [`shop_data.before-${id}`] });
});

test("finds a node for the recovery of a deleted volume while an update is held", async () => {
  const { Spec, Version } = (await follower.request("GET", "/services/bank_postgres")).body;
  Object.assign(Spec.Labels, { "skein.release.command": "migrate", "skein.release.wait-for": "absent" });
  Spec.TaskTemplate.ContainerSpec.Env = ["VERSION=2"];
  expect((await follower.request("POST", `/services/bank_postgres/update?version=${Version.Index}`, Spec)).status).toBe(
    200,
  );
  const { engine } = assertPresent(dataNode, "the worker");
  engine.volumeStore.set("bank_data", undefined);
  for (const { id } of (await engine.volume("bank_data"))?.users ?? []) await engine.remove(id);
  await until("the waiting task", async () =>
    JSON.stringify((await follower.request("GET", "/tasks")).body).includes("service recover bank_postgres"),
  );
  expect(await post("/services/bank_postgres/recover", { DryRun: true })).toMatchObject({ status: 200 });
});

test("rejects a recovery onto a node that lacks the source of a bind mount", async () => {
  const { Spec, Version } = (await follower.request("GET", "/services/bank_postgres")).body;
  Spec.TaskTemplate.ContainerSpec.Mounts.push({
    Type: "bind",
    Source: "/absent/db.conf",
    Target: "/conf",
    ReadOnly: true,
  });
  await follower.request("POST", `/services/bank_postgres/update?version=${Version.Index}`, Spec);
  expect(await post("/services/bank_postgres/recover", {})).toMatchObject({
    status: 400,
    body: { message: expect.stringContaining("bind mount source /absent/db.conf does not exist") },
  });
});

test("records the requests in the audit log, and reveals no secret in any response or log", async () => {
  const audit = JSON.stringify(await get("/audit"));
  for (const entry of ["backup target add offsite", "backup run shop_db", "backup restore shop_db"])
    expect(audit).toContain(entry);
  const responses = await Promise.all(["", "/runs", "/targets"].map((path) => get(`/backups${path}`)));
  const text = audit + JSON.stringify(responses) + cluster.logs;
  for (const secret of ["s3cr3t", key, polls[0]?.repository.password]) expect(text).not.toContain(secret);
});

test("previews exactly the backups that a prune then removes", async () => {
  node.volumes.set("logs_data", 1);
  const labels = { "skein.backup.to": "offsite", "skein.backup.keep": "1l" };
  await follower.request("POST", "/services/create", createSpec("logs", "logs_data", labels));
  await until("the task", async () => {
    const { body } = await follower.request("GET", `/tasks?filters=${encodeURIComponent('{"service":["logs_db"]}')}`);
    return body[0]?.Status.State === "running";
  });
  const complete = async (action: string, body?: object) =>
    (await waitForRun((await post(`/services/logs_db/${action}`, body)).body.Runs[0])).ID;
  const [older, newer] = [await complete("backup"), await complete("backup")];
  const preview = (mode: string) => get(`/backups/snapshots?service=logs_db&prune=${mode}`);
  expect((await preview("all")).message).toContain("invalid prune");
  expect((await preview("expired")).Expired).toEqual([]);
  expect((await preview("recent")).Expired).toEqual([older]);
  await complete("prune", { IncludeRecent: true });
  expect(await preview("recent")).toMatchObject({ Backups: [{ ID: newer }], Expired: [] });
});
