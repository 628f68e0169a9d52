import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { skein } from "../../cli/test/session.ts";
import { FakeEngine } from "../../manager/api/test/fake-engine.ts";
import { plan } from "../../manager/plan/plan.ts";
import { createDraft } from "../../manager/store/draft.ts";
import { migrateState } from "../../manager/store/migration/state.ts";
import type { TableName, View } from "../../model/cluster/view.ts";
import { asId } from "../../model/shared/id.ts";
import { AttachmentStore } from "../../overlay-net/io/driver/attachment-store.ts";
import { StateStore } from "../../worker/io/state/store.ts";
import { freePort, TestCluster, type TestNode, until } from "../cluster/harness/cluster.ts";
import {
  extractFixture,
  type Json,
  loadFixture,
  type Manifest,
  readJson,
  releases,
  releasesWithoutBackups,
} from "./fixture.ts";

/* Opens the files that each release wrote, and compares the result with the release's own account in the manifest. */

interface Opened {
  readonly cluster: TestCluster;
  readonly manifest: Manifest;
}

/** Extracts the fixture into a cluster whose clock shows the time at which the fixture was written. */
async function extract(release: string): Promise<Opened> {
  const cluster = new TestCluster((hostname, description) => ({ ...description, hostname }));
  const manifest = extractFixture(release, cluster.directory);
  cluster.skipWallTime(manifest.writtenAt - Date.now());
  const { hostname, port } = new URL(manifest.webhook);
  const receiver = createServer((_request, response) => response.end());
  await once(receiver.listen({ host: hostname, port: Number(port), reusePort: true }), "listening");
  onTestFinished(async () => {
    await cluster.close();
    receiver.close();
  });
  return { cluster, manifest };
}

/** Starts the fixture's manager on a free port. */
async function startManager(cluster: TestCluster): Promise<TestNode> {
  const address = `127.0.0.1:${await freePort()}`;
  const edit = (name: string, fields: object): void => {
    const path = join(cluster.directory, "m1", name);
    writeFileSync(path, JSON.stringify({ ...readJson(path), ...fields }));
  };
  edit("identity.json", { listenAddress: address, advertiseAddress: address, managers: [address] });
  edit("worker/worker.json", { managers: [address], listedManagers: undefined });
  return await cluster.start("m1");
}

async function restoreCluster({ cluster, manifest }: Opened): Promise<TestNode> {
  const node = await cluster.start("restored");
  writeFileSync(join(cluster.directory, "key"), manifest.backupKey);
  const options = { host: `unix://${node.socket}`, directory: cluster.directory };
  const { exitCode, stderr } = await skein(
    "swarm restore --availability pause --key-file key cluster.age".split(" "),
    options,
  );
  expect(exitCode, stderr).toBe(0);
  return node;
}

/** Returns after the leader has planned the whole state, and then the results of that cycle. */
async function waitForPlanning({ node, request }: TestNode): Promise<View> {
  await until("the leader", async () => node.presumedLeader());
  for (const Name of ["first", "second"]) {
    const { status, body } = await request("POST", "/configs/create", { Name, Data: btoa(Name) });
    expect(status, body.message).toBe(201);
  }
  return assertPresent(node.appliedRows(), "the manager's state");
}

/** Lists each value of `recorded` that `actual` lacks. Objects with an ID are matched by that ID. */
function findDifferences(recorded: Json, actual: Json, path: string): readonly string[] {
  if (typeof recorded !== "object" || recorded === null || typeof actual !== "object" || actual === null)
    return recorded === actual ? [] : [`${path}: ${JSON.stringify(recorded)} became ${JSON.stringify(actual)}`];
  return Object.entries<Json>(recorded).flatMap(([key, value]) => {
    const id = Array.isArray(recorded) && Array.isArray(actual) ? getId(value) : undefined;
    const match = id === undefined ? actual[key] : actual.find((each: Json) => getId(each) === id);
    const next = `${path}.${id === undefined ? key : "*"}`;
    // Only a failed task's error is stored. The API derives the others from the nodes' states and the time.
    const isChanging = changingFields.test(next) || (key === "Err" && recorded.State !== "failed");
    return isChanging ? [] : findDifferences(value, match, next);
  });
}

function getId(value: Json): string | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  const { ID, Id, Name, NodeID, Time, Asked, Host, Path } = value;
  const parts = ID === undefined && Id === undefined ? [Name, NodeID, Time, Asked, Host, Path] : [ID, Id];
  return parts.join("") || undefined;
}

/** The fields that any new leader changes, or that depend on the time or on connected workers. */
const changingFields = new RegExp(
  [
    /\.(Version|UpdatedAt|AgeSeconds|ExpiresInMs)$/,
    /^\/nodes\.\*\.(Status\.State|ManagerStatus\.Addr|Description\.(Hostname|Engine\.Labels))$/,
    /^\/tasks\.\*\.(NodeID|Status\.ContainerStatus\.PID)$/, // See `expectSameTasks` for the node.
    /\.IsRollbackTarget$/, // A repeated rollback restores the same revision, instead of undoing the first rollback.
    /^\/skein\/v1\/volumes\.\*\.Availability$/,
    /^\/skein\/v1\/routes\.\*\.(Status|Problems)$/,
  ]
    .map(({ source }) => source)
    .join("|"),
);

async function expectResponses({ request, engineSocket }: TestNode, { responses }: Manifest): Promise<void> {
  const engine = new FakeEngine(); // The list of networks includes the engine's networks.
  await engine.listen(engineSocket);
  onTestFinished(() => engine.close());
  const differences: string[] = [];
  for (const [path, recorded] of Object.entries(responses))
    differences.push(...findDifferences(recorded, (await request("GET", path)).body, path));
  expect([...new Set(differences)]).toEqual([]);
}

function expectSameTasks(state: View, { rows, runningTasks }: Manifest): void {
  const running = Object.values(runningTasks).flat();
  expect(running.length).toBeGreaterThan(10);
  // A pending task loses its node after a restore, until the nodes have reported their volumes.
  const summarize = (tasks: readonly Json[]) =>
    Object.fromEntries(
      tasks.map(({ id, nodeId, desiredState, status: { state } }) => [
        id,
        [state !== "pending" && nodeId, desiredState, state],
      ]),
    );
  const summary = summarize([...state.tasks()]);
  expect(summary).toEqual(summarize(rows["task"] ?? []));
  for (const id of running) expect(summary[id]?.[2], id).toBe("running");
}

test("has the fixtures of the first six releases", () => {
  const expected = [...releasesWithoutBackups, "0495d65", "133b950", "8c35478", "72a693a"];
  expect(releases).toEqual(expect.arrayContaining(expected));
});

describe.each(releases)("release %s", (release) => {
  test("has every row loaded from its snapshot and log", async () => {
    const { state, manifest } = await loadFixture(release);
    for (const [table, rows] of Object.entries(manifest.rows)) {
      const loaded = [...state.all(table as TableName)]; // The cast is safe because the state keeps unknown tables.
      expect(loaded.map(({ id }) => id).sort(), table).toEqual(rows.map(({ id }) => id).sort());
    }
  });

  // Unlike the leaders in the following tests, this planner sees the workers as connected, so it could place tasks.
  test("has no task replaced by the planner", async () => {
    const { state, manifest } = await loadFixture(release);
    const draft = createDraft(state);
    const now = manifest.writtenAt;
    let minted = 0;
    migrateState(draft, now);
    plan(draft, { now, dirty: "everything", mint: () => asId(`minted${++minted}`) });
    expectSameTasks(draft, manifest);
  });

  test("has its state directory served with the same objects and tasks", async () => {
    const { cluster, manifest } = await extract(release);
    const manager = await startManager(cluster);
    expectSameTasks(await waitForPlanning(manager), manifest);
    await expectResponses(manager, manifest);
    expect(cluster.logs).not.toMatch(/FATAL|quarantin/);
  });

  test.each(["w1", "w2"])("has the files of its worker %s loaded", async (name) => {
    const { cluster, manifest } = await extract(release);
    const { nodeId } = readJson(join(cluster.directory, name, "identity.json"));
    const { assignments, reports } = await new StateStore(join(cluster.directory, name, "worker"), nodeId).load();
    const running = manifest.runningTasks[name] ?? [];
    expect(running).not.toEqual([]);
    for (const id of running) {
      const { spec, desiredState } = manifest.rows["task"]?.find((task) => task.id === id) ?? {};
      const item = [...assignments.values()].find((each) => each.kind === "task" && each.id === id);
      expect(item).toMatchObject({ desiredState, spec: { Runtime: spec.Runtime } });
      expect(reports.find(({ taskId }) => taskId === id)).toMatchObject({ state: "running" });
    }
  });

  test("has the files of its network driver loaded", async () => {
    const { cluster } = await extract(release);
    const store = new AttachmentStore(join(cluster.directory, "network"));
    expect(store.self).toMatchObject({ hostname: "m1", slice: 1, meshPool: "10.200.0.0/16" });
    const { networks, endpoints } = readJson(join(cluster.directory, "network/attachments.json"));
    expect(Object.fromEntries(store.endpoints)).toMatchObject(endpoints);
    for (const [id, network] of Object.entries<object>(networks)) expect(store.network(id)).toMatchObject(network);
    const onOverlay = [...store.endpoints.values()].filter(({ network }) => store.getOverlayId(network) !== undefined);
    expect(onOverlay.map(({ address }) => address).sort()).toEqual(["10.9.0.3", "10.9.0.4"]);
  });

  if (releasesWithoutBackups.includes(release)) return;

  test("has its cluster backup restored with the same objects and tasks", async () => {
    const opened = await extract(release);
    const manager = await restoreCluster(opened);
    expectSameTasks(await waitForPlanning(manager), opened.manifest);
    // A restore demotes the previous manager, and does not trust the outcome of a release command that was running.
    const { "/nodes": nodes, "/services": services } = opened.manifest.responses;
    const previous = nodes.find(({ ManagerStatus }: Json) => ManagerStatus !== undefined);
    Object.assign(previous, { ManagerStatus: undefined, Spec: { ...previous.Spec, Role: "worker" } });
    services.find(({ Spec }: Json) => Spec.Name === "releasing").UpdateStatus = { Phase: "release_failed" };
    await expectResponses(manager, opened.manifest);
  });
});
