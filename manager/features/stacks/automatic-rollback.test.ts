import { beforeEach, describe, expect, test, vi } from "vitest";
import { invalid } from "../../../model/shared/error.ts";
import { getVersion } from "../../../model/shared/kept-services.ts";
import type { StackFile } from "./test/client.ts";
import { StackCluster } from "./test/cluster.ts";

let cluster: StackCluster;
beforeEach(() => {
  cluster = new StackCluster();
});

const data = "volume=shop_data:/data";
const failing = "skein.release.command=false";

/** Returns the sentences about the settings that the rollback has kept. */
async function failAtomically(file: StackFile, options = {}): Promise<string> {
  const { Revision = 0 } = await cluster.deploy(file, { Atomic: undefined, ...options });
  const { State, RolledBackBy = 0 } = await cluster.admin.inspect(Revision);
  expect([State, cluster.states.at(-1)]).toEqual(["failed", "succeeded"]);
  return (await cluster.admin.inspect(RolledBackBy)).KeptDetails?.join("\n") ?? "";
}

const findTask = (key: string) => cluster.runningTasks.find(({ serviceName }) => serviceName === `shop_${key}`);
const getReplicas = (key: string) => cluster.getService(key).spec.Mode.Replicated?.Replicas;

test("ends the revision if its automatic rollback does not fit into a Raft entry", async () => {
  await cluster.deploy({ web: "" });
  await cluster.admin.deploy({ web: "image=web:bad" }, { Atomic: true });
  const turn = cluster.world.turn.bind(cluster.world);
  vi.spyOn(cluster.world, "turn").mockImplementation((commands, ...rest) =>
    commands.some((each) => each.kind === "advanceStack" || (each.kind === "failStackRevision" && !each.skipsRollback))
      ? { ...turn([]), results: [invalid("too large")] }
      : turn(commands, ...rest),
  );
  await cluster.finish();
  expect(await cluster.admin.inspect(2)).toMatchObject({
    State: "failed",
    Error: "the revision could not continue, and was not rolled back: too large",
  });
});

test("marks the audit log entries of an automatic rollback, but not those of the deploy", async () => {
  await cluster.deploy({ api: "", web: "" });
  await failAtomically({ api: "image=api:2", web: `after=api image=web:2 ${failing}` });
  const changes = [...cluster.world.state.auditBatches()].flatMap((batch) => batch.changes);
  const updates = changes.filter(({ asked }) => asked.endsWith(" shop_api")).slice(1);
  expect(updates.map(({ isAutomatic }) => isAutomatic)).toEqual([undefined, true]);
});

describe("a service with data", () => {
  test.each([
    [`image=db:2 ${data}`, "db:2", "image db:2, because db:1 may be unable to read its data"],
    ["volume=shop_new:/data", "db:1", "data in shop_new"],
  ])("keeps running with %s", async (db, image, reason) => {
    await cluster.deploy({ db: data, api: "", web: "" });
    const kept = await failAtomically({ db, api: "image=api:2", web: `after=db image=web:2 ${failing}` });
    expect(kept).toBe(`service shop_db keeps its ${reason}`);
    expect(cluster.runningImages).toEqual(["api:1", image, "web:1"]);
    expect(cluster.world.state.tasksOfService(cluster.getService("db").id)).toHaveLength(2);
  });

  test.each([
    [`image=db:2 ${data}`, "older image"],
    ["volume=shop_new:/data", "no longer mounts shop_new"],
  ])("with %s is an exception in the history, and only an exact rollback restores it", async (db, risk) => {
    await cluster.deploy({ db: data, web: "" });
    await failAtomically({ db, web: `after=db image=web:2 ${failing}` });
    expect(await cluster.admin.rollBack()).toMatchObject({ Unchanged: true, RollbackTo: 1 });
    expect(await cluster.admin.rollBack({ To: 1 })).toMatchObject({ Unchanged: true, IsIncomplete: true });
    expect((await cluster.admin.rollBack({ Exact: true })).Warnings).toContainEqual(expect.stringContaining(risk));
    const history = await cluster.admin.listRevisions();
    expect(history.map(({ Kept }) => Kept?.map(({ Name }) => Name))).toEqual([
      undefined,
      undefined,
      ["shop_db"],
      undefined,
    ]);
    expect(history.map(getVersion)).toEqual([1, 2, 3, 1]);
  });

  test("is restored if only its environment has changed", async () => {
    await cluster.deploy({ db: data, web: "" });
    await failAtomically({ db: `${data} env=A=1`, web: `after=db image=web:2 ${failing}` });
    expect(findTask("db")?.spec.ContainerSpec.Env ?? []).toEqual([]);
  });

  test.each(["bad", "late", "hang", "missing"])("is restored if its image is %s", async (tag) => {
    await cluster.deploy({ db: data });
    await cluster.deploy({ db: `image=db:${tag} ${data}` }, { Atomic: true });
    await cluster.wait(100);
    expect(cluster.runningImages).toEqual(["db:1"]);
  });

  test("is restored if its container has not started", async () => {
    await cluster.deploy({ db: data, web: "" });
    await cluster.deploy({ db: `image=db:hang ${data}`, web: "image=web:bad" }, { Atomic: true });
    expect(cluster.states).toEqual(["succeeded", "failed", "succeeded"]);
    expect(cluster.runningImages).toEqual(["db:1", "web:1"]);
  });

  test("is kept if its container is still starting at the timeout", async () => {
    await cluster.deploy({ db: data });
    await cluster.admin.deploy({ db: `image=db:slow ${data}` }, { Atomic: true, TimeoutMs: 15_000 });
    await cluster.wait(60);
    expect(cluster.states.slice(0, 2)).toEqual(["succeeded", "failed"]);
    expect(cluster.getService("db").spec.TaskTemplate.ContainerSpec.Image).toBe("db:slow");
  });

  test("keeps an upgrade that recovered after its deploy had failed", async () => {
    const db = `image=db:2 onfail=pause ${data}`;
    await cluster.deploy({ db: data, web: "" });
    await cluster.admin.deploy({ db, web: "" });
    await cluster.wait(1);
    const { id: taskId, nodeId } = findTask("db");
    const reports = [{ taskId, state: "failed", timestamp: cluster.world.now, message: "failed", exitCode: 1 }];
    cluster.world.observe({ kind: "reports", nodeId, reports });
    await cluster.wait(30);
    expect([cluster.states[1], cluster.getService("db").updateStatus?.state]).toEqual(["failed", "paused"]);
    const task = findTask("db");
    await failAtomically({ db, web: "image=web:bad" });
    expect([findTask("db"), cluster.runningImages]).toEqual([task, ["db:2", "web:1"]]);
  });

  test("is not replaced by its older image under its previous name", async () => {
    await cluster.deploy({ db: data, web: "" });
    const file = { pg: `image=db:2 ${data}`, web: `after=pg image=web:2 ${failing}` };
    expect(await failAtomically(file, { Prune: true })).toContain(
      "shop_db is not restored, because shop_pg has its data",
    );
    expect(cluster.runningImages).toEqual(["db:2", "web:1"]);
  });

  test("keeps the volume that the failed deploy has added", async () => {
    await cluster.deploy({ db: "", web: "" });
    expect(await failAtomically({ db: data, web: `after=db image=web:2 ${failing}` })).toContain(
      "its data in shop_data",
    );
  });
});

describe("the state before the deploy", () => {
  test.each(["", "env=HOTFIX=1"])("includes a manual replica count %s", async (hotfix) => {
    await cluster.deploy({ web: "" });
    cluster.updateService("web", "replicas=3", ...(hotfix ? [hotfix] : []));
    await cluster.wait(1);
    await failAtomically({ web: `image=web:2 ${failing}` });
    expect(getReplicas("web")).toBe(3);
  });

  test("does not override a count that a user has set during the deploy", async () => {
    await cluster.deploy({ web: "" });
    await cluster.admin.deploy({ web: `image=web:2 ${failing}` }, { Atomic: true });
    const { id, meta, spec } = cluster.getService("web");
    const scaled = { id, version: meta.version, spec: { ...spec, Mode: { Replicated: { Replicas: 4 } } } };
    cluster.world.mustRun({ kind: "updateService", ...scaled, registryAuthFrom: "spec", rollback: false });
    await cluster.finish();
    expect(cluster.runningImages).toEqual(Array(4).fill("web:1"));
  });

  test("includes a stopped service", async () => {
    await cluster.deploy({ cron: "", web: "" });
    cluster.world.mustRun({ kind: "stopService", id: cluster.getService("cron").id, stopped: true });
    await cluster.wait(2);
    await failAtomically({ cron: "", web: "image=web:bad" });
    expect(cluster.runningImages).toEqual(["web:1"]);
    cluster.world.mustRun({ kind: "stopService", id: cluster.getService("cron").id, stopped: false });
    await cluster.wait(10);
    await failAtomically({ cron: "", web: "image=web:bad" });
    expect(cluster.runningImages, "after a start").toEqual(["cron:1", "web:1"]);
  });

  test("includes the working services of an earlier failed deploy, but not its broken service", async () => {
    await cluster.deploy({ api: "", web: "" });
    await cluster.deploy({ api: "image=api:2", added: "", web: "image=web:bad" });
    await cluster.wait(20);
    await failAtomically({ api: "image=api:3", added: "", web: `image=web:3 ${failing}` });
    expect(cluster.runningImages).toEqual(["added:1", "api:2", "web:1"]);
    expect((await cluster.admin.listRevisions()).slice(2)).toMatchObject([{ Kind: "import" }, {}, { RollbackTo: 3 }]);
  });

  test.each([true, false])(
    "includes a version that converged after its timeout (first deploy: %s)",
    async (isFirst) => {
      if (!isFirst) await cluster.deploy({ api: "", web: "" });
      await cluster.deploy({ api: "image=api:2", web: "" }, { TimeoutMs: 1_000 });
      expect(cluster.states.at(-1)).toBe("failed");
      await cluster.wait(20);
      const task = findTask("api");
      await failAtomically({ api: "image=api:2", web: "image=web:bad" });
      expect([findTask("api"), cluster.runningImages]).toEqual([task, ["api:2", "web:1"]]);
    },
  );

  test("excludes the steps of the deploy that it has superseded", async () => {
    await cluster.deploy({ api: "", web: "" });
    await cluster.admin.deploy({ api: "image=api:2", web: "image=web:hang" });
    await cluster.wait(20);
    await failAtomically({ api: "image=api:2", web: "image=web:bad" });
    expect(cluster.runningImages).toEqual(["api:1", "web:1"]);
  });
});

test("a rollback starts the old version first if the update does", async () => {
  for (const tag of ["1", "2"]) await cluster.deploy({ web: `image=web:${tag} order=start-first` });
  await cluster.admin.rollBack();
  const tasks = cluster.world.state.tasksOfService(cluster.getService("web").id);
  expect(tasks.filter(({ desiredState }) => desiredState === "running")).toHaveLength(2);
});

describe("by default", () => {
  const getImage = (key: string) => cluster.getService(key).spec.TaskTemplate.ContainerSpec.Image;

  test.each([
    [undefined, "web:bad"],
    [true, "web:1"],
  ])("an explicit failure action wins unless Atomic is set (%s)", async (Atomic, image) => {
    await cluster.deploy({ web: "" });
    await cluster.deploy({ web: "image=web:bad onfail=pause" }, { Atomic });
    expect(getImage("web")).toBe(image);
  });

  test("a failed first deploy has no warning about a rollback", async () => {
    await cluster.deploy({ web: "image=web:bad" }, { Atomic: undefined });
    expect(await cluster.admin.inspect(1)).toMatchObject({ State: "failed", Warnings: [] });
  });

  test("a fix stays if the deploy fails only because another service was already broken", async () => {
    await cluster.deploy({ api: "", web: "" });
    await cluster.deploy({ api: "", web: "", report: "image=report:hang" }, { TimeoutMs: 10_000 });
    await cluster.deploy(
      { api: "image=api:2", web: "", report: "image=report:hang" },
      { Atomic: undefined, TimeoutMs: 30_000 },
    );
    expect([cluster.states.at(-1), getImage("api")]).toEqual(["failed", "api:2"]);
  });

  test("a secret that only the failed deploy has introduced goes back", async () => {
    for (const [content, tag] of [
      ["good", "1"],
      ["wrong", "bad"],
    ]) {
      const Secrets = [cluster.admin.toFile("shop_key", `${content}`)];
      await cluster.deploy(
        { api: "secret=shop_key", web: `secret=shop_key after=api image=web:${tag}` },
        { Atomic: undefined, Secrets },
      );
    }
    expect(cluster.runningTasks.map(({ spec }) => spec.ContainerSpec.Secrets?.[0]?.SecretName)).toEqual([
      "shop_key",
      "shop_key",
    ]);
  });
});
