import { existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { omit } from "../../../base/collections.ts";
import { listRollbackLosses, listRollbackObstacles } from "../../../manager/features/upgrades/rollback.ts";
import { createDraft, type Draft } from "../../../manager/store/draft.ts";
import { migrateState } from "../../../manager/store/migration/state.ts";
import { createReplica } from "../../../model/cluster/replica.ts";
import { type Volume, volumeId } from "../../../model/cluster/volume.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { asId } from "../../../model/shared/id.ts";
import { servesTasks } from "../../../model/volume/copy-state.ts";
import { keepStateOfPreviousVersion, readKeptState, removeExpiredKeptState } from "../../../node/state/kept-state.ts";
import { extractFixture, loadFixture, readJson } from "../../releases/fixture.ts";

const directory = mkdtempSync(`${tmpdir()}/skein-kept-`);
let kept: Draft;

beforeAll(async () => {
  const { state, manifest } = await loadFixture("72a693a");
  kept = createDraft(state);
  migrateState(kept, manifest.writtenAt);
});
afterAll(() => rmSync(directory, { recursive: true }));

test("keeps the state of the previous version once, and deletes it after 14 days", async () => {
  extractFixture("72a693a", directory, ["m1"]);
  const stateDir = `${directory}/m1`;
  const { raft } = readJson(`${stateDir}/identity.json`);
  await keepStateOfPreviousVersion(stateDir);
  // As after a compaction.
  for (const name of readdirSync(`${stateDir}/raft`)) if (name.endsWith(".seg")) rmSync(`${stateDir}/raft/${name}`);
  await keepStateOfPreviousVersion(stateDir);
  const { view, keptAt, writtenAt } = assertPresent(await readKeptState(stateDir, raft), "the kept state");
  expect(Math.abs(writtenAt - (await loadFixture("72a693a")).manifest.writtenAt)).toBeLessThan(60_000);
  expect(listRollbackLosses(view, kept)).toEqual([]);
  const dayMs = 24 * 3_600_000;
  expect(await removeExpiredKeptState(stateDir, keptAt + 13 * dayMs)).toBe(false);
  expect(await removeExpiredKeptState(stateDir, keptAt + 14 * dayMs + 1)).toBe(true);
  expect(existsSync(`${stateDir}/raft/before-upgrade`)).toBe(false);
});

describe("the plan of a rollback", () => {
  const findService = (name: string) => getRequestedService(assertPresent(kept.serviceByName(name), name));

  /** Starts a newer task of the service on another node. */
  function reschedule(draft: Draft, name: string): void {
    const task = assertPresent(
      kept.tasksOfService(findService(name).id).find(({ status }) => status.state === "running"),
      "a task",
    );
    const other = assertPresent(
      [...kept.nodes()].find(({ id }) => id !== task.nodeId),
      "another node",
    );
    for (const replica of kept.replicasOf(task.serviceId)) draft.put("replica", { ...replica, nodeId: other.id });
    draft.put("task", {
      ...task,
      id: asId("newer"),
      nodeId: other.id,
      meta: { ...task.meta, createdAt: task.meta.createdAt + 1e6 },
    });
  }

  function listObstaclesAfter(change: (draft: Draft) => void): readonly string[] {
    const draft = createDraft(kept);
    change(draft);
    return listRollbackObstacles(kept, draft);
  }

  test("is empty if nothing has changed", () => {
    expect([listRollbackLosses(kept, kept), listRollbackObstacles(kept, kept)]).toEqual([[], []]);
  });

  test("names removed objects and replaced tasks", () => {
    const draft = createDraft(kept);
    const grant = assertPresent([...kept.grants()][0], "a grant");
    draft.drop("grant", grant.id);
    reschedule(draft, "anonymous");
    expect(listRollbackLosses(kept, draft)).toEqual([
      `access for ${grant.name} was removed, and returns`,
      "service anonymous: newer tasks are replaced",
    ]);
  });

  test.each(["moved", "standby", "host-path"])("has an obstacle if the replica of %s runs on another node", (name) => {
    expect(listObstaclesAfter((draft) => reschedule(draft, name))).toEqual([
      expect.stringContaining(`service ${name} would start on outdated data`),
    ]);
  });

  test("has no obstacle if a service without data runs on another node", () => {
    expect(listObstaclesAfter((draft) => reschedule(draft, "anonymous"))).toEqual([]);
  });

  function findCopy(name: string): Volume {
    const source = findService(name).spec.TaskTemplate.ContainerSpec.Mounts?.[0]?.Source ?? "";
    return assertPresent([...kept.volumesNamed(source)].find(servesTasks), "the volume");
  }

  test.each([
    ["was stopped", "shutdown", "data", {}, 1],
    ["still runs", "running", "data", {}, 0],
    ["was stopped, and has no files", "shutdown", "empty", {}, 0],
    ["was stopped, and the path is ignored", "shutdown", "data", { "skein.volume-ignore": "/data" }, 0],
  ] as const)("guards an anonymous volume only if needed: its task %s", (_, state, content, Labels, count) => {
    const service = findService("anonymous");
    const task = assertPresent(
      kept.tasksOfService(service.id).find(({ status }) => status.state === "running"),
      "a task",
    );
    const [nodeId, name] = [assertPresent(task.nodeId, "its node"), "0".repeat(64)];
    const obstacles = listObstaclesAfter((draft) => {
      draft.put("service", { ...service, spec: { ...service.spec, Labels } });
      draft.put("task", { ...task, desiredState: state, status: { ...task.status, state } });
      draft.put("volume", { ...findCopy("saved"), id: volumeId(nodeId, name), name, nodeId, content });
      draft.put("replica", {
        ...createReplica({ serviceId: service.id, slot: task.slot, nodeId }, 0),
        mounts: [{ kind: "anonymous", name, target: "/data" }],
      });
    });
    const message = /^replica anonymous.1 would start with an empty .*0{64}.* skein.volume-ignore=\/data anonymous/;
    expect(obstacles).toEqual(Array(count).fill(expect.stringMatching(message)));
  });

  test("has no obstacle for a copy that was outdated before the upgrade", () => {
    const [draft, copy] = [createDraft(kept), findCopy("saved")];
    const state = { kind: "outdated", since: 0 } as const;
    draft.put("volume", { ...copy, id: `other/${copy.name}`, nodeId: asId("other"), content: "data", state });
    expect(listRollbackObstacles(draft, draft)).toEqual([]);
  });

  test.each(["saved", "host-path"])("has an obstacle if %s was removed after its data had moved", (name) => {
    const [{ id }, copy] = [findService(name), findCopy(name)];
    const obstacles = listObstaclesAfter((draft) => {
      draft.drop("service", id);
      draft.drop("volume", copy.id);
      draft.put("volume", { ...copy, id: `other/${copy.name}`, nodeId: asId("other"), hostname: "other" });
    });
    expect(obstacles).toEqual([
      expect.stringMatching(/would start on outdated data on \w+: the data is on other. Deploy the service again/),
    ]);
  });

  test("has an obstacle if the service mounts another volume", () => {
    const service = findService("saved");
    const { TaskTemplate } = service.spec;
    const Mounts = (TaskTemplate.ContainerSpec.Mounts ?? []).map((mount) => ({ ...mount, Source: "newer" }));
    const spec = {
      ...service.spec,
      TaskTemplate: { ...TaskTemplate, ContainerSpec: { ...TaskTemplate.ContainerSpec, Mounts } },
    };
    expect(listObstaclesAfter((draft) => draft.put("service", { ...service, spec }))).toEqual([
      expect.stringContaining("is in newer instead of"),
    ]);
  });

  test.each(["probing", "on"] as const)("has an obstacle in the encryption phase %s", (phase) => {
    const cluster = assertPresent(kept.cluster(), "the cluster");
    const encryption = { covers: "mesh", port: 4790, generation: 0, secret: "", phase } as const;
    expect(listObstaclesAfter((draft) => draft.put("cluster", { ...cluster, encryption }))).toEqual([
      expect.stringContaining("--encrypt=false"),
    ]);
  });

  test("has an obstacle if the root CA has changed or a node has joined", () => {
    const cluster = assertPresent(kept.cluster(), "the cluster");
    const node = assertPresent([...kept.nodes()][0], "a node");
    const obstacles = listObstaclesAfter((draft) => {
      draft.put("cluster", { ...cluster, rootCa: { certificate: "new", key: "" } });
      draft.put("node", { ...omit(node, ["manager"]), id: asId("new") });
    });
    expect(obstacles).toEqual([
      expect.stringContaining("root CA was rotated"),
      expect.stringContaining("joined after the upgrade"),
    ]);
  });
});
