import { beforeEach, describe, expect, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { complete } from "../../../base/pausable.ts";
import type { Permissions } from "../../../model/cluster/access.ts";
import { isReplica } from "../../../model/release/hold.ts";
import { precondition } from "../../../model/shared/error.ts";
import type { GrantId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import { healthRecheckFailure, repeatedRecheckFailure } from "../../../model/task/checks.ts";
import { findNotices } from "../../problems/problem.ts";
import { createDraft } from "../../store/draft.ts";
import { advance } from "./control/advance.ts";
import { managerFeature } from "./manager.ts";
import { deployer, StackClient } from "./test/client.ts";
import { StackCluster } from "./test/cluster.ts";

let cluster: StackCluster;
beforeEach(() => {
  cluster = new StackCluster();
});

const chain = (tag: string | number) => ({ web: `image=web:${tag} after=api`, api: `image=api:${tag}` });
const migrating = (tag: string | number) => ({
  worker: `image=app:${tag}`,
  web: `image=app:${tag} skein.release.command=migrate`,
});
const route = "skein.http.host=a.test skein.http.port=80";

describe("order", () => {
  test("deploys a service after its dependency, across leader changes", async () => {
    await cluster.admin.deploy(chain(1));
    expect(await cluster.admin.inspect(1)).toMatchObject({
      WaitingFor: "shop_api",
      Services: [
        { Name: "shop_api", State: "updating" },
        { Name: "shop_web", State: "pending" },
      ],
    });
    cluster.changeLeader();
    expect(await cluster.finish(), "one monitor period").toBe(5);
    expect([cluster.states, cluster.runningImages]).toEqual([["succeeded"], ["api:1", "web:1"]]);
  });

  test.each(["stop-first", "start-first"])("monitors a %s update of a chain of services once", async (order) => {
    const file = (tag: number) => ({
      api: `image=api:${tag} order=${order} parallel=1`,
      web: `image=web:${tag} order=${order} parallel=1 after=api`,
      worker: `image=worker:${tag} order=${order} parallel=1 after=web`,
    });
    await cluster.deploy(file(1));
    await cluster.admin.deploy(file(2));
    expect(await cluster.finish(), "less than two monitor periods").toBeLessThan(10);
    expect(cluster.runningImages).toEqual(["api:2", "web:2", "worker:2"]);
  });

  test("rolls back to the last success after several superseded deploys", async () => {
    const file = (api: string, web: number) => ({
      api: `image=api:${api} order=start-first parallel=1`,
      web: `image=web:${web} order=start-first parallel=1 after=api`,
    });
    await cluster.deploy(file("1", 1));
    await cluster.admin.deploy(file("2", 2));
    await cluster.wait(2);
    await cluster.admin.deploy(file("hang", 2));
    await cluster.wait(10);
    await cluster.deploy(file("bad", 2), { Atomic: undefined });
    expect([cluster.states, cluster.runningImages]).toEqual([
      ["succeeded", "superseded", "superseded", "failed", "succeeded"],
      ["api:1", "web:1"],
    ]);
  });

  test("does not return to a superseded version if a deploy interrupts the rollback", async () => {
    const file = (api: string, web: number) => ({
      api: `image=api:${api} parallel=1`,
      web: `image=web:${web} parallel=1 after=api`,
    });
    await cluster.deploy(file("1", 1));
    await cluster.admin.deploy(file("2", 2));
    await cluster.wait(2);
    await cluster.admin.deploy(file("hang", 2));
    await cluster.wait(10);
    await cluster.admin.rollBack();
    await cluster.deploy(file("bad", 3), { Atomic: undefined });
    expect(cluster.runningImages).toEqual(["api:1", "web:1"]);
  });

  describe("when the traffic of a dependency returns to its old task", () => {
    /** Deploys the tags of api, mid and web, and lets the check of the last new api task fail. */
    async function failRecheck(deploys: readonly string[], { options = "", result = repeatedRecheckFailure } = {}) {
      const file = ([api, mid, web]: string) => ({
        api: `image=api:${api} order=start-first parallel=1 ${options}`,
        mid: `image=mid:${mid} order=start-first parallel=1 after=api`,
        web: `image=web:${web} order=start-first parallel=1 after=mid`,
      });
      await cluster.deploy(file("111"));
      for (const tags of deploys) {
        await cluster.admin.deploy(file(tags), { Atomic: undefined });
        await cluster.wait(2);
      }
      cluster.reportRecheck(`api:${deploys.at(-1)?.[0]}`, result);
    }

    test.each([[["222"]], [["212"]], [["222", "322"]]])("rolls back %j after one monitor period", async (deploys) => {
      await failRecheck(deploys);
      await cluster.wait(6);
      expect(cluster.states.slice(-2)).toEqual(["failed", "deploying"]);
      const { Error: error } = await cluster.admin.inspect(deploys.length + 1);
      expect(error).toMatch(/shop_api .*health check still fails after 5s/);
      await cluster.finish();
      expect(cluster.runningImages).toEqual(["api:1", "mid:1", "web:1"]);
    });

    test("rolls back after 20 s if the check hangs", async () => {
      await failRecheck(["222"], { result: healthRecheckFailure });
      await cluster.wait(21);
      expect(cluster.states.slice(0, 2)).toEqual(["succeeded", "failed"]);
    });

    test("succeeds if the check passes again in time", async () => {
      await failRecheck(["222"]);
      await cluster.wait(4);
      cluster.reportRecheck("api:2");
      await cluster.finish();
      expect([cluster.states.at(-1), ...cluster.runningImages]).toEqual(["succeeded", "api:2", "mid:2", "web:2"]);
    });

    test.each([
      ["the failure action is pause", "222", { options: "onfail=pause" }],
      ["the monitor period is longer", "222", { options: "monitor=30000" }],
      ["a slow check has failed only once", "222", { result: healthRecheckFailure }],
      ["no other service has changed", "211", {}],
    ])("keeps waiting if %s", async (_, tags, settings) => {
      await failRecheck([tags], settings);
      await cluster.wait(18);
      expect(cluster.states).toEqual(["succeeded", "deploying"]);
    });
  });

  test("leaves the services with the same image unchanged when a release command fails", async () => {
    await cluster.deploy(migrating(1));
    await cluster.deploy(migrating("bad"));
    expect(await cluster.admin.inspect(2)).toMatchObject({
      Failure: { Service: "shop_web", Cause: "release", TaskID: expect.any(String) },
      Services: [
        { State: "failed", Runs: [1] },
        { State: "pending", Runs: [1] },
      ],
    });
  });

  test("updates a dependency before a release command with the same image", async () => {
    await cluster.deploy(migrating(1));
    await cluster.deploy({ ...migrating(2), web: `${migrating(2).web} after=worker` });
    expect(await cluster.admin.inspect(2)).toMatchObject({
      State: "succeeded",
      Services: [{ Name: "shop_worker" }, {}],
    });
  });

  test.each(["", "skein.release.command=migrate"])("moves a published port to another service: %s", async (option) => {
    await cluster.deploy({ api: `port=81:80 ${option}`, web: "" });
    await cluster.deploy({ api: `image=api:2 ${option}`, web: `port=81:80 ${option && "after=api"}` });
    expect(cluster.getService("web").endpoint.ports).toMatchObject([{ PublishedPort: 81 }]);
    await cluster.admin.rollBack();
    await cluster.finish();
    expect(cluster.getService("api").endpoint.ports).toMatchObject([{ PublishedPort: 81 }]);
  });

  test("renames a service with a volume only if the old service is pruned", async () => {
    const database = "image=postgres:1 volume=shop_data:/var/lib/postgresql/data";
    await cluster.deploy({ db: database });
    await expect(cluster.deploy({ pg: database })).rejects.toThrow("--prune");
    const [{ Spec: spec }] = cluster.admin.toServices({ pg: database });
    expect(() => cluster.world.mustRun({ kind: "createService", spec })).toThrow("--prune");
    await cluster.deploy({ pg: database }, { Prune: true });
    expect(cluster.runningTasks).toMatchObject([{ serviceName: "shop_pg" }]);
  });

  test("runs a job again only if it has changed or failed", async () => {
    for (const tag of ["bad", "bad", 1, 1])
      await cluster.deploy({ job: `job=1:1 restart=none image=job:${tag}`, web: "after=job" });
    expect([cluster.commands, cluster.states]).toEqual([
      ["job:bad", "job:bad", "job:1"],
      ["failed", "failed", "succeeded"],
    ]);
  });

  test("stays paused without a timeout until a canary is promoted", async () => {
    for (const tag of [1, 2]) await cluster.deploy({ web: `image=web:${tag} replicas=2 skein.canary=1` });
    await cluster.wait(700);
    expect(cluster.states).toEqual(["succeeded", "paused"]);
    cluster.world.mustRun({ kind: "promoteService", id: cluster.getService("web").id, force: false });
    await cluster.wait(30);
    expect(cluster.states).toEqual(["succeeded", "succeeded"]);
  });

  describe.each([
    ["depends on it", "", "after=web"],
    ["waits for its release command", "skein.release.command=migrate", ""],
  ])("with a canary, a service that %s", (_, web, worker) => {
    const file = (tag: number) => ({
      web: `image=app:${tag} skein.canary=1 ${web}`,
      worker: `image=app:${tag} ${worker}`,
    });
    beforeEach(async () => {
      await cluster.deploy({ ...file(1), old: "" });
      await cluster.deploy(file(2), { Prune: true });
      await cluster.wait(700);
    });

    test("waits for the promotion, and so does pruning", async () => {
      expect([cluster.states[1], cluster.runningImages]).toEqual(["paused", ["app:1", "app:1", "app:2", "old:1"]]);
      cluster.world.mustRun({ kind: "promoteService", id: cluster.getService("web").id, force: false });
      await cluster.wait(30);
      expect([cluster.states[1], cluster.runningImages]).toEqual(["succeeded", ["app:2", "app:2"]]);
    });

    test("is not restarted by a stack rollback", async () => {
      const tasks = cluster.runningTasks.filter(({ role }) => role.kind !== "canary");
      await cluster.admin.rollBack();
      await cluster.finish();
      expect([cluster.states.at(-1), cluster.runningTasks]).toEqual(["succeeded", tasks]);
    });
  });

  test("leaves an automatic promotion to the user after the revision has failed, until the next deploy", async () => {
    const file = (tag: number) => ({
      web: `image=web:${tag} skein.canary=1 skein.canary.promote-after=10m`,
      worker: `image=worker:${tag} after=web`,
    });
    const getPhase = () => cluster.getService("web").updateStatus?.hold?.phase;
    await cluster.deploy(file(1));
    await cluster.deploy(file(2), { TimeoutMs: 10_000 });
    await cluster.wait(1);
    expect([cluster.states[1], getPhase()]).toEqual(["failed", "canary_ready"]);
    expect(cluster.runningImages).toEqual(["web:1", "web:2", "worker:1"]);
    await cluster.admin.deploy(file(2));
    await cluster.wait(1);
    expect([cluster.states[2], getPhase()]).toEqual(["deploying", "canary_observing"]);
  });

  test.each(["label=owner=ann", "replicas=2"])("pauses for a canary if another service only gets %s", async (db) => {
    await cluster.deploy({ web: "skein.canary=1", db: "" });
    await cluster.deploy({ web: "image=web:2 skein.canary=1", db });
    await cluster.wait(60);
    expect(cluster.states).toEqual(["succeeded", "paused"]);
  });

  test("does not pause for a canary while another service is about to fail", async () => {
    const file = (tag: string) => ({
      web: `image=web:${tag.length} skein.canary=1`,
      api: `image=api:${tag}`,
      worker: "after=web",
    });
    await cluster.deploy(file("1"));
    await cluster.deploy(file("bad"));
    expect(cluster.states).toEqual(["succeeded", "failed"]);
  });

  test.each([
    ["", "", true],
    ["volume=shop_a:/data port=81:80", "volume=shop_b:/data port=82:80", true],
    ["volume=shop_a:/data", "volume=shop_a:/data", false],
    ["port=81:80", "port=81:80", false],
  ])("with %j pruned and %j added, keeps the old service during the deploy: %s", async (old, added, isKept) => {
    await cluster.deploy({ old });
    await cluster.deploy({ added: `${added} image=added:bad` }, { Prune: true });
    expect(cluster.runningImages.includes("old:1")).toBe(isKept);
  });

  test.each([
    ["missing", "crash-loop", 40],
    ["bad", "crash-loop", 100],
    ["hang", "timeout", 600],
  ])("fails a first deploy of the image %s with the cause %s", async (tag, Cause, seconds) => {
    await cluster.admin.deploy({ web: `image=web:${tag}` });
    expect(await cluster.finish()).toBeLessThanOrEqual(seconds);
    expect(await cluster.admin.inspect(1)).toMatchObject({ State: "failed", Failure: { Cause } });
  });

  test("does not time out while a slow update makes progress", async () => {
    for (const tag of [1, 2]) await cluster.deploy({ web: `image=web:${tag} replicas=3 delay=400000` });
    expect(cluster.states).toEqual(["succeeded", "succeeded"]);
  });
});

describe("release commands with the same image", () => {
  const file = (tag: number, options = "") => ({
    ...migrating(tag),
    proxy: "after=web",
    admin: `image=app:${tag} skein.release.command=seed ${options}`,
  });
  const listReplicaImages = () =>
    new Set(
      cluster.runningTasks.flatMap(({ role, spec }) => (role.kind === "release" ? [] : [spec.ContainerSpec.Image])),
    );

  test("run one at a time, and before every rollout", async () => {
    await cluster.deploy(file(1));
    await cluster.admin.deploy(file(2));
    await cluster.wait(8);
    expect(cluster.commands.slice(2)).toEqual(["app:2"]);
    await cluster.wait(10);
    cluster.changeLeader();
    expect(listReplicaImages()).toEqual(new Set(["app:1", "proxy:1"]));
    await cluster.finish();
    expect([cluster.states[1], cluster.commands.slice(2)]).toEqual(["succeeded", ["app:2", "app:2"]]);
  });

  test.each(["pause", "rollback"])("keep the old replicas when the second fails with the action %s", async (action) => {
    await cluster.deploy(file(1));
    await cluster.deploy(file(2, `skein.release.command=false onfail=${action}`));
    await cluster.wait(20);
    expect([cluster.states[1], listReplicaImages()]).toEqual(["failed", new Set(["app:1", "proxy:1"])]);
    await cluster.deploy(file(2));
    expect([cluster.states[2], cluster.commands.length], "the fix runs one command").toEqual(["succeeded", 5]);
  });

  test("let the rollout continue after a manual fix of the second command", async () => {
    await cluster.deploy(file(1));
    await cluster.deploy(file(2, "skein.release.command=false onfail=pause"));
    cluster.updateService("admin", "skein.release.command=seed");
    await cluster.wait(30);
    expect(cluster.getService("web").updateStatus?.state).toBe("completed");
  });

  test.each(["after=web", "after=proxy", "skein.release.wait-for=web", "skein.stopped=true"])(
    "do not deadlock when the second service has %s",
    async (option) => {
      for (const tag of [1, 2]) await cluster.deploy(file(tag, option));
      expect(cluster.states).toEqual(["succeeded", "succeeded"]);
    },
  );

  test("do not delay a new service that they wait for", async () => {
    await cluster.deploy({ web: migrating(1).web });
    await cluster.deploy({ ...migrating(2), web: `${migrating(2).web} skein.release.wait-for=worker` });
    expect(cluster.states).toEqual(["succeeded", "succeeded"]);
  });
});

describe("failure", () => {
  test.each([
    ["loss of quorum", () => cluster.changeLeader(3_600_000)],
    ["clock jump", () => Object.assign(cluster.world, { now: cluster.world.now + 3_600_000 })],
  ])("is not caused by a %s that exceeds the timeout", async (_, interrupt) => {
    await cluster.deploy(chain(1));
    await cluster.admin.deploy(chain(2), { Atomic: true, TimeoutMs: 30_000 });
    interrupt();
    await cluster.finish();
    expect(cluster.states).toEqual(["succeeded", "succeeded"]);
  });

  test("is not caused by a short outage of the node that runs the release command", async () => {
    await cluster.admin.deploy({ web: migrating(1).web });
    const [{ id: nodeId }] = cluster.world.state.nodes();
    for (const state of ["down", "ready"] as const) {
      await cluster.wait(2);
      cluster.world.observe({ kind: "nodeStatus", nodeId, state, message: "" });
    }
    await cluster.finish();
    expect([cluster.states, cluster.commands]).toEqual([["succeeded"], ["app:1"]]);
  });

  test("is sent to webhooks, although the rollback has left every service healthy", async () => {
    for (const tag of [1, "bad"]) await cluster.deploy(chain(tag), { Atomic: true });
    expect(findNotices(cluster.world.state, cluster.world.now)).toMatchObject([
      {
        title: "The deploy of stack shop (revision 2) failed",
        details: expect.stringMatching(/shop_api.*revision 3/s),
      },
    ]);
  });

  test("is recorded and rolled back when the planner rejects a later step", async () => {
    await cluster.deploy(chain(1));
    await cluster.admin.deploy(chain(2), { Atomic: true });
    vi.spyOn(cluster.world, "mustRun").mockImplementationOnce(() => {
      throw precondition("no free ports");
    });
    await cluster.finish();
    expect(await cluster.admin.inspect(2)).toMatchObject({ Error: "no free ports", RolledBackBy: 3 });
    expect(cluster.runningImages).toEqual(["api:1", "web:1"]);
  });

  test("of a superseded revision does not affect its successor", async () => {
    for (const tag of [1, 2]) await cluster.admin.deploy(chain(tag));
    cluster.world.mustRun({ kind: "failStackRevision", id: "shop", revision: 1, error: "no free ports" });
    expect(cluster.states).toEqual(["superseded", "deploying"]);
  });
});

test("warns after a success if a service runs only on a node without a data path", async () => {
  await cluster.admin.deploy({ db: "volume=shop_data:/data" });
  await cluster.wait(1);
  const { state, now, mint } = cluster.world;
  const draft = createDraft(state);
  const conditions = [{ kind: "no-data-path", state: "active", since: now, detail: "" }] as const;
  for (const node of state.nodes()) draft.put("node", { ...node, conditions });
  complete(advance(draft, "shop", { now: now + 5_000, mint, features: [], voters: [] }));
  expect(draft.stackPlan("shop/1")?.laterWarnings?.join()).toContain("shop_db is unreachable from other nodes");
});

describe("check", () => {
  test.each([
    [route, /service shop_web: .*in use outside stack shop/],
    ["port=81:80", /service shop_web: port '81' is already in use by service '\(of another stack\)/],
    ["bind", /service shop_web: ci .* lacks permission/],
    ["secret=blog_key", /secret not found: blog_key/],
    ["secret=blog_none", /secret not found: blog_none/],
    ["global", /mode change/],
    ["after=web", /dependency cycle/],
    ["after=nothing", /DependsOn/],
    ["label=com.docker.stack.namespace=blog", /must be "shop"/],
    [`${route} skein.http.host=b.test skein.http.forward-auth=shop_sso/check`, /forward-auth: .*shop_sso/],
  ])("rejects %s in the last service without any change, also in a dry run", async (options, error) => {
    const [blog, ci] = [new StackClient(cluster.world, undefined, "blog"), new StackClient(cluster.world, deployer)];
    await blog.deploy({ web: `${route} port=81:80` }, { Secrets: [blog.toFile("blog_key", "1")] });
    await cluster.deploy(chain(1));
    const { index } = cluster.world.state;
    for (const DryRun of [true, false]) {
      const request = { DryRun, Secrets: [ci.toFile("shop_key", "1")] };
      await expect(ci.deploy({ ...chain(2), web: `after=api ${options}` }, request)).rejects.toThrow(error);
    }
    expect(cluster.world.state.index).toBe(index);
  });

  test("returns the warnings of later steps for a dry run and for a deploy", async () => {
    await cluster.deploy({ api: "", web: `after=api ${route}` });
    const file = { api: "image=api:2", web: "after=api" };
    const { index } = cluster.world.state;
    const { Warnings } = await cluster.admin.deploy(file, { DryRun: true });
    expect(cluster.world.state.index).toBe(index);
    expect(Warnings.join()).toContain("Removing route");
    expect((await cluster.admin.deploy(file)).Warnings).toEqual(Warnings);
  });

  test("returns the same result for two dry runs that create a network and a secret", async () => {
    const request = { DryRun: true, Secrets: [cluster.admin.toFile("shop_key", "1")] };
    const preview = () => cluster.admin.deploy({ web: "secret=shop_key" }, request);
    expect(await preview()).toEqual(await preview());
  });

  test("warns if a file or an external secret would undo a rotation", async () => {
    const file = { web: "secret=shop_key" };
    const toSecrets = (content: string) => [cluster.admin.toFile("shop_key", content)];
    for (const content of ["old", "new"])
      expect((await cluster.deploy(file, { Secrets: toSecrets(content) })).Warnings).toEqual([]);
    for (const Secrets of [[], toSecrets("old")])
      expect((await cluster.admin.deploy(file, { Secrets, DryRun: true })).Warnings.join()).toContain(
        "shop_key.2 with the older content",
      );
  });

  test("warns before it ends a maintenance mode that a user has switched on", async () => {
    await cluster.deploy({ web: `${route} skein.http.compress=true` });
    cluster.updateService("web", "skein.http.maintenance=true");
    const { Warnings } = await cluster.admin.deploy({ web: route }, { DryRun: true });
    expect(Warnings).toEqual([expect.stringContaining("shop_web (label skein.http.maintenance)")]);
  });

  test("hides a stack from the users of other stacks", async () => {
    await cluster.deploy(chain(1));
    const other = new StackClient(cluster.world, { ...deployer, stacks: ["blog"] });
    expect(await other.listRevisions()).toEqual([]);
    await expect(other.inspect(1)).rejects.toMatchObject({ http: 404 });
    for (const verb of ["deploy", "rollback", "parts"])
      await expect(other.send(verb)).rejects.toMatchObject({ http: 403 });
  });

  test("never changes another stack's secret", async () => {
    const staging = new StackClient(cluster.world, undefined, "staging");
    const deploy = (client: StackClient, content: string) =>
      client.deploy({ db: "secret=key" }, { Secrets: [client.toFile("key", content)], Prune: true });
    await deploy(cluster.admin, "1");
    const [original] = cluster.world.state.secrets();
    for (const content of ["1", "2"])
      expect((await deploy(staging, content)).Warnings.join()).toContain("belongs to stack shop");
    await cluster.wait(20);
    expect(cluster.secretNames).toEqual(["key", "staging_key"]);
    expect([...cluster.world.state.secrets()][0]).toBe(original);
    expect(await deploy(cluster.admin, "1")).toMatchObject({ Unchanged: true });
  });
});

describe("concurrency", () => {
  test("lets a fix supersede a stuck deploy at once", async () => {
    await cluster.admin.deploy(chain("hang"));
    await cluster.wait(3);
    expect(await cluster.deploy(chain(2))).toMatchObject({ Revision: 2, Supersedes: 1 });
    expect([cluster.states, cluster.runningImages]).toEqual([
      ["superseded", "succeeded"],
      ["api:2", "web:2"],
    ]);
  });

  test("changes no service during the release command of a superseded deploy, and does not repeat it", async () => {
    await cluster.deploy({ db: "", ...migrating(1) });
    await cluster.admin.deploy({ db: "", ...migrating(2) });
    await cluster.wait(2);
    await cluster.admin.deploy({ db: "image=db:2", ...migrating(2) });
    await cluster.wait(5);
    expect(cluster.runningImages).toContain("db:1");
    expect((await cluster.admin.inspect(3)).WaitingFor).toMatch(
      /^the release command of shop_web from an earlier update/,
    );
    await cluster.finish();
    expect([cluster.commands, cluster.runningImages]).toEqual([
      ["app:1", "app:2"],
      ["app:2", "app:2", "db:2"],
    ]);
  });

  test("gives identical deploys one revision, and does not apply a retried request again", async () => {
    const retrying = new StackClient(cluster.world);
    retrying.headers = { "idempotency-key": "0123456789abcdef" };
    await cluster.admin.deploy(chain(1));
    expect(await retrying.deploy(chain(1))).toMatchObject({ Revision: 1 });
    await cluster.deploy(chain(2));
    expect(await retrying.deploy(chain(1))).toMatchObject({ Revision: 1 });
    expect(cluster.states).toEqual(["superseded", "succeeded"]);
  });

  test.each([
    ["api", "image=api:9", "failed"],
    ["web", "image=web:9", "failed"],
    ["api", "replicas=2", "succeeded"],
    ["web", "force", "succeeded"],
  ])("after a manual update of %s with %s, the deploy has %s", async (key, option, state) => {
    await cluster.deploy(chain(1));
    await cluster.admin.deploy(chain(2));
    cluster.updateService(key, option);
    await cluster.finish();
    expect(cluster.states[1]).toBe(state);
  });

  test("does not recreate a stack that is removed during an atomic deploy, and deletes its history", async () => {
    await cluster.deploy(chain(1));
    await cluster.admin.deploy(chain(2), { Atomic: true });
    for (const key of ["web", "api"]) {
      cluster.world.mustRun({ kind: "removeService", id: cluster.getService(key).id });
      await cluster.wait(2);
    }
    const { state } = cluster.world;
    expect([...state.services(), ...state.all("stack"), ...state.all("stackPlan"), ...state.stackSpecs()]).toEqual([]);
  });

  test("fails at a step that another stack has made invalid in the meantime", async () => {
    await cluster.admin.deploy({ api: "", web: "after=api port=81:80" });
    await new StackClient(cluster.world, undefined, "blog").deploy({ web: "port=81:80" });
    await cluster.finish();
    const details = await new StackClient(cluster.world, deployer).inspect(1);
    expect(details).toMatchObject({ Failure: { Cause: "rejected" }, Error: expect.not.stringContaining("blog") });
  });

  test("takes no step for a user whose grant no longer exists", async () => {
    await new StackClient(cluster.world, { ...deployer, grantId: cluster.world.mint() }).deploy(chain(1));
    expect([...cluster.world.state.services()]).toEqual([]);
  });

  const admin: Permissions = { role: "admin" };
  test.each<[string, string, Permissions, readonly (Permissions | "revoke")[]]>([
    ["succeeded", "renewed twice", deployer, [deployer, deployer]],
    ["succeeded", "extended", { ...deployer, privileged: true }, [admin]],
    ["cancelled", "revoked and granted again", deployer, ["revoke", deployer]],
    ["cancelled", "limited to viewing", deployer, [{ ...deployer, role: "view" }]],
    ["cancelled", "moved to another stack", deployer, [{ ...deployer, stacks: ["blog"] }]],
    ["cancelled", "no longer privileged", { ...deployer, privileged: true }, [deployer]],
    ["cancelled", "that of a demoted admin", admin, [deployer]],
  ])("ends as %s when the author's grant is %s", async (state, _, first, changes) => {
    const { world } = cluster;
    const grant = (permissions: Permissions): GrantId => {
      const credential = { kind: "token", digest: world.mint() } as const;
      world.mustRun({ kind: "putGrant", grant: { ...permissions, name: "ci", credential } });
      return assertPresent([...world.state.grants()][0], "the grant").id;
    };
    const grantId = grant(first);
    await new StackClient(world, { ...first, name: "ci", grantId }).deploy(chain(1));
    for (const change of changes) {
      if (change === "revoke") world.mustRun({ kind: "removeGrant", id: grantId });
      else grant(change);
    }
    await cluster.finish();
    expect([cluster.states, cluster.runningImages.includes("web:1")]).toEqual([[state], state === "succeeded"]);
  });

  test("cancels an unfinished revision when the cluster state is restored", async () => {
    await cluster.admin.deploy(chain(1));
    const draft = createDraft(cluster.world.state);
    managerFeature.onClusterRestore?.(draft, cluster.world.now);
    expect(draft.stack("shop")?.revisions).toMatchObject([{ state: "cancelled" }]);
  });
});

describe("unchanged deploy", () => {
  test("writes nothing, even after a restart", async () => {
    await cluster.deploy(migrating(1));
    cluster.updateService("worker", "force");
    await cluster.wait(10);
    const { index } = cluster.world.state;
    expect(await cluster.deploy(migrating(1))).toMatchObject({ Unchanged: true });
    expect(cluster.world.state.index).toBe(index);
  });

  test("creates no revision when the file has caught up with a manual change", async () => {
    await cluster.deploy({ web: "" });
    cluster.updateService("web", "image=web:2");
    await cluster.wait(10);
    expect(await cluster.deploy({ web: "image=web:2" })).toMatchObject({ Unchanged: true });
  });

  test("keeps the platforms of the digest, and stores new registry credentials", async () => {
    const [{ Spec }] = cluster.admin.toServices({ web: `image=web:1@sha256:${"a".repeat(64)}` });
    const TaskTemplate = { ...Spec.TaskTemplate, Placement: { Platforms: [{ OS: "linux" }] } };
    await cluster.deploy({}, { Services: [{ Spec: { ...Spec, TaskTemplate } }] });
    expect(await cluster.deploy({}, { Services: [{ Spec, RegistryAuth: "new" }] })).toMatchObject({ Unchanged: true });
    expect(cluster.getService("web").registryAuth).toBe("new");
  });

  test("fails again if the version keeps crashing", async () => {
    for (const tag of [1, "bad", "bad"]) await cluster.deploy({ web: `image=web:${tag}` });
    expect(cluster.states).toEqual(["succeeded", "failed", "failed"]);
  });
});

test("returns the accepted revision when a client repeats a request whose parts are consumed", async () => {
  const client = new StackClient(cluster.world, deployer);
  const { ID } = await client.send<{ ID: string }>("parts", { Services: client.toServices(chain(1)) });
  client.headers = { "idempotency-key": "0123456789abcdef" };
  const first = await client.deploy({}, { Parts: [ID] });
  await cluster.finish();
  expect(await client.deploy({}, { Parts: [ID] })).toEqual(first);
  expect([first.Revision, cluster.states]).toEqual([1, ["succeeded"]]);
});

test.each([true, false])("deploys a restricted user's new preview from parts (dry run: %s)", async (DryRun) => {
  const client = new StackClient(cluster.world, deployer, "shop--pr1");
  const { ID } = await client.send<{ ID: string }>("parts", { Services: client.toServices({ web: "" }) });
  client.headers = { "idempotency-key": "0123456789abcdef" };
  const { Changes } = await client.deploy({}, { Parts: [ID], Preview: {}, DryRun });
  expect(Changes).toContainEqual(expect.objectContaining({ Name: "shop--pr1_web", Effect: "create" }));
});

describe("specs that need several Raft entries", () => {
  const env = Array.from({ length: 9 }, (_, index) => `V${index}=${"x".repeat(100_000)}`);
  const file = Object.fromEntries(Array.from({ length: 16 }, (_, index) => [`s${index}`, `replicas=0 env=${env}`]));

  test.each([
    ["shop", {}],
    ["shop--pr1", { Preview: {} }],
  ])("checks a restricted user's deploy of %s only twice", { timeout: 60_000 }, async (stack, options) => {
    const turn = vi.spyOn(cluster.world, "turn");
    const { Revision } = await new StackClient(cluster.world, deployer, stack).deploy(file, options);
    const checks = turn.mock.calls.flatMap(([commands]) => commands).filter(({ kind }) => kind === "deployStack");
    expect([Revision, checks.length, [...cluster.world.state.all("stackSpec")].length]).toEqual([1, 2, 16]);
    expect(cluster.world.largestEntry).toBeLessThan(limits.proposalBytesMax);
  });

  test("accepts a restricted user's parts for a new preview of the own stack only", async () => {
    const upload = (stack: string) => new StackClient(cluster.world, deployer, stack).send("parts");
    expect(await upload("shop--pr1")).toHaveProperty("ID");
    for (const stack of ["blog--pr1", "blog"]) await expect(upload(stack)).rejects.toThrow("permission to deploy");
  });

  test("does not audit the upload as a finished deploy", { timeout: 60_000 }, async () => {
    await cluster.admin.deploy(file);
    const changes = [...cluster.world.state.auditBatches()].flatMap((batch) => batch.changes);
    expect(changes.filter(({ asked }) => asked === "stack deploy shop").map(({ details }) => details)).toEqual([
      "upload only, no service has changed",
      "revision 1",
    ]);
  });
});

test("deploys a stack that exceeds a request and a Raft entry", async () => {
  const { admin, world } = cluster;
  const keys = Array.from({ length: 10 }, (_, index) => `s${index}`);
  const env = Array.from({ length: 9 }, (_, index) => `V${index}=${"x".repeat(100_000)}`);
  const Configs = keys.map((key) => admin.toFile(`shop_${key}`, "x".repeat(700_000)));
  const { ID } = await admin.send<{ ID: string }>("parts", { Configs });
  const { Changes } = await cluster.deploy(Object.fromEntries(keys.map((key) => [key, `env=${env}`])), { Parts: [ID] });
  expect(Changes.filter(({ Effect }) => Effect === "create")).toHaveLength(21);
  expect([cluster.states, cluster.runningTasks.length, [...world.state.configs()].length]).toEqual([
    ["succeeded"],
    10,
    10,
  ]);
  expect(world.largestEntry).toBeLessThan(limits.proposalBytesMax);
  await expect(admin.deploy({}, { Parts: [ID] })).rejects.toThrow("send the parts again");
}, 60_000);

test.each([
  ["false", 4],
  ["migrate", 1],
])("keeps a higher replica count during the release command %s, and then runs %i replicas", async (command, count) => {
  await cluster.deploy({ web: "replicas=4" });
  await cluster.admin.deploy({ web: `image=web:2 onfail=pause skein.release.command=${command}` });
  const countReplicas = () => cluster.runningTasks.filter(isReplica).length;
  await cluster.wait(1);
  expect(countReplicas()).toBe(4);
  await cluster.wait(60);
  expect(countReplicas()).toBe(count);
});
