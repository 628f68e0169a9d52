import { beforeEach, describe, expect, test } from "vitest";
import { mediaTypes } from "../../../model/image/image.ts";
import { networkSpec } from "../../plan/scenario/spec.ts";
import { listImageReferences } from "../images/references.ts";
import { deployer, StackClient } from "./test/client.ts";
import { StackCluster } from "./test/cluster.ts";

let cluster: StackCluster;
beforeEach(() => {
  cluster = new StackCluster();
});

async function rollBack(options = {}) {
  const response = await cluster.admin.rollBack(options);
  await cluster.finish();
  expect(cluster.states.at(-1)).toBe("succeeded");
  return response;
}

function deploySecret(content: string | number, tag = "1") {
  return cluster.deploy(
    { web: `image=web:${tag} secret=shop_key` },
    { Secrets: [cluster.admin.toFile("shop_key", `${content}`)], Prune: true },
  );
}

test("restarts only the services that differ, runs no release command, and names its limits", async () => {
  for (const tag of [1, 2, 2])
    await cluster.deploy(
      { db: "volume=shop_data:/data", web: `image=web:${tag} skein.release.command=migrate` },
      { Message: `v${tag}` },
    );
  const db = cluster.runningTasks.find(({ serviceName }) => serviceName === "shop_db");
  const { Warnings } = await cluster.admin.rollBack({ DryRun: true });
  expect(Warnings.join("\n")).toMatch(/^.*release command of shop_web$/);
  expect(await rollBack()).toMatchObject({ Revision: 3, RollbackTo: 1, Warnings });
  expect([cluster.runningImages, cluster.commands]).toEqual([
    ["db:1", "web:1"],
    ["web:1", "web:2"],
  ]);
  expect(cluster.runningTasks).toContain(db);
  expect(await cluster.admin.listRevisions()).toMatchObject([
    { By: "admin", Message: "v1", IsRollbackTarget: true },
    { Changed: ["shop_web"] },
    { Kind: "rollback" },
  ]);
});

test("recreates a pruned service with its network and secret, and removes the added service", async () => {
  const Networks = [{ ...networkSpec("shop_old", []), Labels: { "com.docker.stack.namespace": "shop" } }];
  const Secrets = [cluster.admin.toFile("shop_key", "1")];
  await cluster.deploy(
    { old: "network=shop_old secret=shop_key skein.release.command=migrate" },
    { Networks, Secrets },
  );
  await cluster.deploy({ web: "" }, { Prune: true });
  expect((await cluster.admin.inspect(2)).Removed).toMatchObject([{ Kind: "network" }]);
  await rollBack();
  expect([cluster.runningImages, cluster.commands]).toEqual([["old:1"], ["old:1"]]);
});

test("restores services from before the history, and from another file of the stack", async () => {
  cluster.world.mustRun({ kind: "createNetwork", spec: networkSpec("shared", []) });
  for (const { Spec: spec } of cluster.admin.toServices({ web: "network=shared" }))
    cluster.world.mustRun({ kind: "createService", spec });
  await cluster.wait(10);
  await cluster.deploy({ api: "" });
  await cluster.deploy({ web: "image=web:2" });
  await rollBack();
  expect(cluster.runningImages).toEqual(["api:1", "web:1"]);
  await rollBack({ To: 1 });
  expect(cluster.runningImages).toEqual(["web:1"]);
});

test("rejects a revision that is missing or has failed", async () => {
  await expect(rollBack()).rejects.toMatchObject({ http: 404 });
  for (const tag of ["1", "bad"]) await deploySecret(1, tag);
  await expect(rollBack({ To: 2 })).rejects.toThrow("has not succeeded");
  await expect(rollBack({ To: 0 })).rejects.toThrow("has no revision 0");
});

test("records a manual change before a rollback undoes it", async () => {
  for (const tag of [1, 2]) await cluster.deploy({ web: `image=web:${tag}` });
  cluster.updateService("web", "image=web:7");
  await cluster.wait(10);
  await rollBack({ To: 2 });
  await rollBack({ To: 3 });
  expect(cluster.runningImages).toEqual(["web:7"]);
});

test("undoes only the image that another command has shipped since the latest revision", async () => {
  for (const tag of [1, 2]) await cluster.deploy({ web: `image=web:${tag}` });
  cluster.updateService("web", "image=web:3");
  expect((await rollBack()).Notes).toEqual([expect.stringContaining("--to 1 shop")]);
  expect(cluster.runningImages).toEqual(["web:2"]);
});

test("needs no target when a user has already restored the image of one service", async () => {
  for (const tag of [1, 2]) await cluster.deploy({ api: `image=api:${tag}`, web: `image=web:${tag}` });
  cluster.updateService("web", "image=web:1");
  await rollBack();
  expect(cluster.runningImages).toEqual(["api:1", "web:1"]);
});

test("joins an unfinished rollback instead of undoing it", async () => {
  for (const tag of [1, 2]) await cluster.deploy({ web: `image=web:${tag}` });
  await cluster.admin.rollBack();
  expect(await rollBack()).toMatchObject({ Revision: 3, RollbackTo: 1 });
});

test("restores a service that a user has stopped without starting it", async () => {
  for (const tag of [1, 2]) await cluster.deploy({ web: `image=web:${tag}` });
  const { id } = cluster.getService("web");
  cluster.world.mustRun({ kind: "stopService", id, stopped: true });
  expect((await rollBack()).Warnings).toEqual([expect.stringContaining("stays stopped")]);
  expect(cluster.runningImages).toEqual([]);
  cluster.world.mustRun({ kind: "stopService", id, stopped: false });
  await cluster.wait(10);
  expect(cluster.runningImages).toEqual(["web:1"]);
});

describe("migration job", () => {
  const file = (tag: string) => ({ job: `job=1:1 image=job:${tag}`, web: "after=job" });

  test.each([
    ["succeeded", file("2")],
    ["failed", file("bad restart=none")],
    ["kept failing", file("bad")],
    ["been pruned", { web: "" }],
  ])("is restored without a run after it has %s, and runs in the next deploy", async (_, next) => {
    await cluster.deploy(file("1"));
    await cluster.deploy(next, { Prune: true });
    expect((await rollBack()).Warnings.join()).toContain("restores job shop_job without running it");
    await cluster.wait(300);
    expect(cluster.getService("job").spec.TaskTemplate.ContainerSpec.Image).toBe("job:1");
    await cluster.deploy(file("3"));
    expect([cluster.commands.lastIndexOf("job:1"), cluster.commands.at(-1), cluster.states.at(-1)]).toEqual([
      0,
      "job:3",
      "succeeded",
    ]);
  });

  test("runs with the restored spec when a user follows the advice", async () => {
    for (const tag of ["1", "bad restart=none"]) await cluster.deploy(file(tag));
    expect((await rollBack()).Warnings.join()).toContain("skein service start shop_job");
    cluster.world.mustRun({ kind: "stopService", id: cluster.getService("job").id, stopped: false });
    await cluster.wait(2);
    expect(cluster.commands).toEqual(["job:1", "job:bad", "job:1"]);
  });

  test("finishes before a newer deploy replaces it", async () => {
    await cluster.admin.deploy(file("1"));
    await cluster.wait(2);
    await cluster.admin.deploy(file("2"));
    expect((await cluster.admin.inspect(2)).WaitingFor).toContain("skein service stop shop_job");
    await cluster.finish();
    const tasks = cluster.world.state.tasksOfService(cluster.getService("job").id);
    expect(tasks.map(({ status }) => status.state)).toEqual(["complete", "complete"]);
  });
});

describe("permissions", () => {
  test.each(["web", "other"])("do not let a deployer restore a host mount after a deploy of %s", async (key) => {
    await cluster.deploy({ web: "bind" });
    await cluster.deploy({ [key]: "" }, { Prune: true });
    await expect(new StackClient(cluster.world, deployer).rollBack()).rejects.toMatchObject({ http: 403 });
  });

  test("apply to the automatic rollback of a deployer's revision", async () => {
    await cluster.deploy({ web: "bind", api: "" });
    const file = { web: "image=web:2", api: "image=web:bad onfail=pause" };
    await new StackClient(cluster.world, deployer).deploy(file, { Atomic: true });
    await cluster.finish();
    const [web, api] = ["web", "api"].map((name) => cluster.getService(name).spec.TaskTemplate.ContainerSpec);
    expect([web.Image, web.Mounts ?? [], api.Image]).toEqual(["web:2", [], "api:1"]);
    expect(JSON.stringify(await cluster.admin.inspect(3))).toMatch(/shop_web is not restored: .* lacks permission/);
  });

  test.each([
    [undefined, "token"],
    [deployer, undefined],
  ])("give %j the admin's registry credentials: %s", async (caller, auth) => {
    await cluster.deploy(
      {},
      { Services: cluster.admin.toServices({ old: "" }).map((each) => ({ ...each, RegistryAuth: "token" })) },
    );
    await cluster.deploy({ web: "" }, { Prune: true });
    await new StackClient(cluster.world, caller).rollBack();
    expect(cluster.getService("old").registryAuth).toBe(auth);
  });
});

describe("atomic deploy", () => {
  test.each(["bad", "bad onfail=rollback", "late", "late onfail=rollback", "hang"])(
    "returns every service after the image %s",
    async (tag) => {
      await cluster.deploy({ api: "", web: "after=api" });
      await cluster.deploy({ api: "image=api:2", added: "", web: `after=api image=web:${tag}` }, { Atomic: true });
      await cluster.wait(100);
      expect(await cluster.admin.listRevisions()).toMatchObject([
        {},
        { State: "failed", RolledBackBy: 3 },
        { State: "succeeded" },
      ]);
      expect(cluster.runningImages).toEqual(["api:1", "web:1"]);
    },
  );

  test("returns to the manual changes that had converged before the deploy", async () => {
    await cluster.deploy({ api: "", db: "", old: "", web: "" });
    for (const key of ["db", "web"]) cluster.updateService(key, `image=${key}:7`);
    cluster.updateService("api", "image=api:hang");
    cluster.world.mustRun({ kind: "removeService", id: cluster.getService("old").id });
    await cluster.wait(10);
    await cluster.deploy({ api: "", db: "image=db:7", web: "image=web:bad" }, { Atomic: true });
    expect(cluster.runningImages).toEqual(["api:1", "db:7", "web:7"]);
    expect(await cluster.admin.listRevisions()).toMatchObject([{}, { Kind: "import" }, {}, { RollbackTo: 2 }]);
  });

  test("returns to the target of the rollback that it has superseded", async () => {
    for (const tag of [1, 2]) await cluster.deploy({ web: `image=web:${tag}` });
    await cluster.admin.rollBack();
    await cluster.deploy({ web: "image=web:bad" }, { Atomic: true });
    expect(cluster.runningImages).toEqual(["web:1"]);
  });

  test("does not push the previous version out of the history with its rollbacks", async () => {
    for (const tag of [1, 2, ...Array(6).fill("bad")])
      await cluster.deploy({ web: `image=web:${tag}` }, { Atomic: true });
    await rollBack({ To: 1 });
  });

  test("is not undone twice by a manual rollback", async () => {
    for (const tag of [1, 2, "bad"]) await cluster.deploy({ web: `image=web:${tag}` }, { Atomic: true });
    const { Unchanged, Warnings } = await rollBack();
    expect([Unchanged, cluster.runningImages]).toEqual([true, ["web:2"]]);
    expect(Warnings.join()).toMatch(/revision 4 has already rolled back .* --to 1 shop/);
  });

  test("does not make a manual rollback recommend a version that a user has rolled back", async () => {
    for (const tag of [0, 1, 2]) await cluster.deploy({ web: `image=web:${tag}` });
    await rollBack();
    await cluster.deploy({ web: "image=web:bad" }, { Atomic: true });
    expect((await rollBack()).Warnings.join()).toContain("--to 1 shop");
  });

  test("does not undo a manual fix for the stuck revision", async () => {
    await cluster.deploy({ web: "" });
    await cluster.admin.deploy({ web: "image=web:hang" }, { Atomic: true });
    cluster.updateService("web", "image=web:3");
    await cluster.wait(20);
    expect([cluster.states, cluster.runningImages]).toEqual([["succeeded", "failed"], ["web:3"]]);
  });

  test("returns the other services when a user rolls back one service", async () => {
    await cluster.deploy({ api: "", web: "" });
    await cluster.admin.deploy({ api: "image=api:2", web: "image=web:hang" }, { Atomic: true });
    const { id, meta, spec } = cluster.getService("web");
    const version = meta.version;
    cluster.world.mustRun({ kind: "updateService", id, version, spec, registryAuthFrom: "spec", rollback: true });
    await cluster.finish();
    expect(cluster.runningImages).toEqual(["api:1", "web:1"]);
  });

  test("skips the revision that introduced a version which crashes only after the next revision", async () => {
    await cluster.deploy({ api: "", web: "" });
    for (const api of ["", "image=api:2"]) await cluster.deploy({ api, web: "image=web:late" }, { Atomic: true });
    await cluster.wait(100);
    expect(cluster.states).toEqual(["succeeded", "failed", "failed", "succeeded"]);
    expect(cluster.runningImages).toEqual(["api:1", "web:1"]);
  });

  test("keeps the replica that the failed update has not replaced", async () => {
    await cluster.deploy({ web: "order=start-first" });
    const tasks = cluster.runningTasks;
    await cluster.deploy({ web: "order=start-first image=web:missing" }, { Atomic: true });
    expect([cluster.states[2], cluster.runningTasks]).toEqual(["succeeded", tasks]);
  });

  test("does not make a protected route public", async () => {
    const route = "skein.http.host=a.test skein.http.port=80";
    await cluster.deploy({ web: route });
    await cluster.deploy({ web: `${route} skein.http.allow=10.0.0.0/8 image=web:bad` }, { Atomic: true });
    expect([cluster.runningImages, cluster.getService("web").spec.Labels["skein.http.allow"]]).toEqual([
      ["web:1"],
      "10.0.0.0/8",
    ]);
  });
});

describe("retention", () => {
  test("keeps the last success and its secret through many failures, and bounds the rest", async () => {
    await deploySecret("good");
    for (let attempt = 0; attempt < 20; attempt += 1) await deploySecret(attempt, "bad");
    expect([cluster.states.length, [...cluster.world.state.stackSpecs()].length, cluster.secretNames.length]).toEqual([
      10, 10, 11,
    ]);
    expect(await rollBack()).toMatchObject({ RollbackTo: 1 });
    expect(await deploySecret("good")).toMatchObject({ Unchanged: true });
  });

  test("drops large revisions early, but never the last success", async () => {
    await cluster.deploy({ web: "" });
    const env = Array.from({ length: 9 }, (_, index) => `V${index}=${"x".repeat(100_000)}`);
    for (let tag = 0; tag < 5; tag += 1) {
      const large = `after=web image=app:${tag} env=${env}`;
      await cluster.admin.deploy({ web: "image=web:hang", left: large, right: large });
    }
    expect((await cluster.admin.listRevisions()).map((revision) => revision.Number)).toEqual([1, 3, 4, 5, 6]);
    expect(await rollBack()).toMatchObject({ RollbackTo: 1 });
  });

  test("lets a user remove a leaked secret, and restores the code with its successor", async () => {
    for (const tag of ["1", "2"]) await deploySecret(tag, tag);
    const [{ id }] = cluster.world.state.secrets();
    cluster.world.mustRun({ kind: "removeSecret", id });
    expect((await rollBack()).KeptDetails).toEqual(["service shop_web keeps the newer secret shop_key.2"]);
    expect(cluster.runningImages).toEqual(["web:1"]);
    cluster.world.mustRun({ kind: "createSecret", spec: cluster.admin.toFile("shop_key", "new") });
    expect((await rollBack({ Exact: true })).Warnings.join()).toContain("uses its new content");
  });

  test("keeps the pushed image of a pruned service", async () => {
    const image = { stack: "shop", digest: `sha256:${"a".repeat(64)}` };
    cluster.world.mustRun({
      kind: "stageImage",
      ...image,
      content: { mediaType: mediaTypes.manifest, blobs: [], platforms: [] },
      seeds: [],
    });
    cluster.world.mustRun({ kind: "tagImage", ...image, name: "old:1" });
    for (const key of ["old", "web"]) await cluster.deploy({ [key]: "" }, { Prune: true });
    expect(listImageReferences(cluster.world.state).get(image.digest)).toMatchObject([{ service: "shop_old" }]);
  });
});
