import { beforeEach, describe, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { asId } from "../../../model/shared/id.ts";
import type { StackRollbackRequest } from "../../../model/stack/api.ts";
import { joinCommand } from "../../plan/scenario/leader.ts";
import { StackCluster } from "./test/cluster.ts";

let cluster: StackCluster;
beforeEach(() => {
  cluster = new StackCluster();
});

const data = "volume=shop_data:/data";

async function rollBack(request: StackRollbackRequest = {}) {
  const response = await cluster.admin.rollBack(request);
  await cluster.finish();
  return response;
}

const getRecovery = async () => assertPresent((await cluster.admin.inspect(cluster.states.length)).Recovery, "advice");

describe("Keep", () => {
  test.each(["db", "pg"])("leaves the upgraded database %s running, and restores the rest", async (key) => {
    await cluster.deploy({ db: data, web: "after=db" });
    await cluster.deploy({ [key]: `image=db:2 ${data}`, web: `after=${key} image=web:bad` }, { Prune: true });
    const task = cluster.runningTasks.find(({ serviceName }) => serviceName === `shop_${key}`);
    expect(await getRecovery()).toEqual({ To: 1, Keep: [] });
    expect((await rollBack({ Keep: [key] })).Confirmations).toBeUndefined();
    expect([cluster.states.at(-1), cluster.runningImages]).toEqual(["succeeded", ["db:2", "web:1"]]);
    expect(cluster.runningTasks).toContain(task);
  });

  test.each(["db", "pg"])("undoes the failed rollbacks of the database %s", async (key) => {
    // Like a database with converted files, the old image works only at first.
    await cluster.deploy({ db: `image=db:late ${data}`, web: "" });
    await cluster.deploy({ [key]: `image=db:2 ${data}`, web: "image=web:2" }, { Prune: true });
    for (const _ of [1, 2]) {
      await cluster.admin.rollBack({ To: 1, Exact: true, TimeoutMs: 1_000 });
      await cluster.finish();
    }
    expect(cluster.states).toEqual(["succeeded", "succeeded", "failed", "failed"]);
    await cluster.wait(30);
    expect(await getRecovery()).toEqual({ To: 2, Keep: [] });
    await rollBack({ To: 1, Keep: [key] });
    expect([cluster.states.at(-1), cluster.runningImages]).toEqual(["succeeded", ["db:2", "web:1"]]);
  });

  test("keeps a service that a later revision has added", async () => {
    await cluster.deploy({ web: "" });
    await cluster.deploy({ web: "image=web:2", added: "" });
    await rollBack({ Keep: ["shop_added"] });
    expect(cluster.runningImages).toEqual(["added:1", "web:1"]);
  });

  test("does not promote a canary", async () => {
    for (const tag of [1, 2, 3]) {
      await cluster.deploy({ api: `image=api:${tag}`, web: `image=web:${tag} ${tag === 3 ? "skein.canary=1" : ""}` });
    }
    await rollBack({ To: 1, Keep: ["web"] });
    expect(cluster.runningImages).toEqual(["api:1", "web:2"]);
  });

  test("rejects an unknown service, and changes nothing", async () => {
    for (const tag of [1, 2]) await cluster.deploy({ web: `image=web:${tag}` });
    await expect(rollBack({ Keep: ["bd"] })).rejects.toThrow("stack shop has no service bd");
    expect(cluster.states).toHaveLength(2);
  });

  test("is not advised for a database whose new image does not run", async () => {
    await cluster.deploy({ db: data });
    await cluster.deploy({ db: `image=db:missing ${data}` });
    expect(await getRecovery()).toEqual({ To: 1, Keep: [] });
  });
});

describe("a rollback that times out because a node is down", () => {
  const file = (tag: number, options = "") => ({
    db: `image=db:${tag} ${data}`,
    web: `image=web:${tag}`,
    worker: `image=worker:${tag} constraint=node.role==worker ${options}`,
  });
  const getImages = () =>
    ["db", "web", "worker"].map((key) => cluster.getService(key).spec.TaskTemplate.ContainerSpec.Image);
  const setNodeState = (state: "ready" | "down") =>
    cluster.world.observe({ kind: "nodeStatus", nodeId: asId("w1"), state, message: "", address: "192.168.0.2" });
  beforeEach(async () => {
    cluster.world.mustRun(joinCommand("w1", "worker"));
    setNodeState("ready");
    for (const tag of [1, 2]) await cluster.deploy(file(tag));
    setNodeState("down");
    await rollBack({ Keep: ["db"], TimeoutMs: 20_000 });
    expect(cluster.states).toEqual(["succeeded", "succeeded", "failed"]);
  });

  test("names the node, and advises the same rollback", async () => {
    const { Error: error, Recovery } = await cluster.admin.inspect(3);
    expect([error, Recovery]).toEqual([
      expect.stringContaining("node w1 is down"),
      { To: 1, Keep: ["shop_db"], IsRepeat: true },
    ]);
  });

  test("is repeated with its kept services by a rollback without a target", async () => {
    setNodeState("ready");
    await rollBack();
    expect([cluster.states.at(-1), getImages()]).toEqual(["succeeded", ["db:2", "web:1", "worker:1"]]);
  });

  test("is not undone by the rollback of a later atomic deploy", async () => {
    await cluster.deploy({ ...file(1, "env=FIX=1"), db: file(2).db }, { Atomic: true, TimeoutMs: 15_000 });
    expect((await cluster.admin.listRevisions()).at(-1)).toMatchObject({ Kind: "rollback", Origin: { Number: 1 } });
    expect(getImages()).toEqual(["db:2", "web:1", "worker:1"]);
  });
});

test("marks the revisions of the running tasks, and not those of the specs", async () => {
  await cluster.deploy({ web: "order=start-first" });
  await cluster.admin.deploy({ web: "image=web:hang order=start-first" });
  await cluster.wait(2);
  expect(await cluster.admin.listRevisions()).toMatchObject([{ Running: ["shop_web"] }, { Running: [] }]);
});

test("does not mark the last success as running after a rollback to it has failed", async () => {
  await cluster.deploy({ api: "image=api:late", web: "" });
  await cluster.deploy({ api: "image=api:2", web: "image=web:2 skein.canary=1" });
  await cluster.admin.rollBack();
  await cluster.wait(1);
  const task = assertPresent(
    cluster.runningTasks.find(({ serviceName }) => serviceName === "shop_api"),
    "the task",
  );
  const reports = [
    { taskId: task.id, state: "failed", timestamp: cluster.world.now, message: "", exitCode: 1 } as const,
  ];
  cluster.world.observe({ kind: "reports", nodeId: assertPresent(task.nodeId, "its node"), reports });
  await cluster.wait(1);
  expect(cluster.states.at(-1)).toBe("failed");
  expect((await cluster.admin.listRevisions())[0]?.Running).toEqual(["shop_web"]);
});

describe("the note about migrations", () => {
  const web = (options: string) => ({ web: `skein.release.command=migrate ${options}` });

  test("is absent if only a rollback is undone", async () => {
    for (const tag of [1, 2]) await cluster.deploy(web(`image=web:${tag}`));
    expect((await rollBack()).Notes).toEqual([expect.stringContaining("cannot undo migrations")]);
    expect((await rollBack({ To: 2 })).Notes).toBeUndefined();
  });

  test("is absent if the container is the same", async () => {
    for (const options of ["", "constraint=node.role==manager"]) await cluster.deploy(web(options));
    expect((await rollBack()).Notes).toBeUndefined();
  });

  test("is absent if the release command has not started", async () => {
    await cluster.deploy(web(""));
    await cluster.admin.deploy(web("image=web:2 skein.release.wait-for=absent"));
    await cluster.wait(2);
    expect([(await rollBack()).Notes, cluster.commands]).toEqual([undefined, ["web:1"]]);
  });
});
