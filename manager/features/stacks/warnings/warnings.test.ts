import { beforeEach, describe, expect, test } from "vitest";
import { asId } from "../../../../model/shared/id.ts";
import type { StackDeployRequest, StackDeployResponse, StackRevisionSpecs } from "../../../../model/stack/api.ts";
import { joinCommand } from "../../../plan/scenario/leader.ts";
import { deployer, StackClient, type StackFile } from "../test/client.ts";
import { StackCluster } from "../test/cluster.ts";

let cluster: StackCluster;
beforeEach(() => {
  cluster = new StackCluster();
});

const route = (host: string): string => `skein.http.host=${host}.test skein.http.port=80`;
const pg = (volume: string): string => `volume=${volume}:/var/lib/postgresql/data`;

async function preview(file: StackFile, options: StackDeployRequest = {}): Promise<readonly string[]> {
  return (await cluster.admin.deploy(file, { ...options, DryRun: true })).Warnings;
}

async function rollBack(options = {}): Promise<StackDeployResponse> {
  const response = await cluster.admin.rollBack(options);
  await cluster.finish();
  return response;
}

test.each<[string, StackFile, StackFile]>([
  ["a renamed routed service", { old: route("a") }, { new: route("a") }],
  ["two services that swap their hosts", { a: route("a"), b: route("b") }, { a: route("b"), b: route("a") }],
  ["a database that moves to an earlier service", { a: "", b: pg("data") }, { a: pg("data"), b: "" }],
  [
    "a risky service that stays as it is",
    { db: `${pg("data")} skein.standby=1h`, web: "" },
    { db: `${pg("data")} skein.standby=1h`, web: "image=web:2" },
  ],
])("does not warn about %s, in either direction", async (_, before, after) => {
  await cluster.deploy(before);
  expect([(await cluster.deploy(after, { Prune: true })).Warnings, (await rollBack()).Warnings]).toEqual([[], []]);
});

describe("manual change", () => {
  test("is named only as far as the deploy overwrites it, and without its value", async () => {
    await cluster.deploy({ web: "env=A=1" });
    cluster.updateService("web", "env=A=1,KEPT=1,LOST=hunter2", "replicas=3");
    const warnings = await preview({ web: "image=web:2 env=A=2,KEPT=1" });
    expect(warnings).toEqual([expect.stringContaining("service shop_web (env LOST, replicas 3 → 1).")]);
  });

  test("is named again after a failed atomic deploy has kept it", async () => {
    await cluster.deploy({ web: "" });
    cluster.updateService("web", "env=FIX=1", "replicas=3");
    await cluster.wait(10);
    await cluster.deploy({ web: "image=web:bad" }, { Atomic: true });
    expect(await preview({ web: "image=web:2" })).toEqual([expect.stringContaining("(env FIX, replicas 3 → 1)")]);
  });

  test("gets advice that also works for a rollback, which reads no file", async () => {
    for (const tag of [1, 2]) await cluster.deploy({ web: `image=web:${tag}` });
    cluster.updateService("web", "env=A=1");
    expect((await rollBack()).Warnings).toContainEqual(expect.stringMatching(/env A.*repeat it afterwards/));
  });

  test("is only a note if it is a count, and nothing if it is a stop", async () => {
    await cluster.deploy({ api: "", web: "" });
    cluster.updateService("web", "replicas=3");
    cluster.updateService("api", "skein.stopped=true");
    const Notes = [expect.stringContaining("shop_web (replicas 3 → 1)")];
    expect(await cluster.admin.deploy({ api: "", web: "" })).toMatchObject({ Warnings: Notes, Notes });
  });

  test("is not the spec of a failed deploy", async () => {
    for (const web of ["", "image=web:bad replicas=2"]) await cluster.deploy({ web });
    expect(await preview({ web: "image=web:2" })).toEqual([]);
  });

  test("is not the version that a rollback has kept", async () => {
    for (const tag of [1, 2]) await cluster.deploy({ db: `image=db:${tag} ${pg("data")}`, web: `image=web:${tag}` });
    await rollBack({ Keep: ["db"] });
    await cluster.deploy({ db: `image=db:2 ${pg("data")}`, web: "image=web:bad" }, { Atomic: true });
    cluster.updateService("db", "env=FIX=1");
    expect(await preview({ db: `image=db:3 ${pg("data")}`, web: "" })).toEqual([
      expect.stringContaining("service shop_db (env FIX)."),
    ]);
  });

  test("of an autoscaled count stays until the file has another count", async () => {
    const deploy = async (options: string) => {
      const { Warnings } = await cluster.deploy({ web: `skein.autoscale=1..9 ${options}` });
      return [cluster.getService("web").spec.Mode.Replicated?.Replicas, ...Warnings];
    };
    await deploy("replicas=2");
    for (const count of [5, 4]) cluster.updateService("web", `replicas=${count}`);
    expect([await deploy("replicas=2"), await deploy("replicas=2 image=web:2"), await deploy("replicas=3")]).toEqual([
      [4],
      [4],
      [3],
    ]);
  });

  test("that suspends autoscaling ends with the next deploy of a file that has a count", async () => {
    const file = { web: "skein.autoscale=1..9 replicas=2" };
    await cluster.deploy(file);
    cluster.updateService("web", "replicas=0");
    await cluster.deploy(file);
    expect(cluster.getService("web").spec.Mode.Replicated?.Replicas).toBe(2);
  });

  test("does not hide that the default rollback also undoes the last deploy", async () => {
    for (const tag of [1, 2]) await cluster.deploy({ web: `image=web:${tag}` });
    cluster.updateService("web", "env=FIX=1");
    expect((await rollBack()).Notes).toEqual([expect.stringMatching(/undoes revision 2 too.*--to 2 shop/)]);
  });
});

test("reports a slow standby copy as a note, which a rollback omits for an untouched service", async () => {
  const file = (tag: number, db = "") => ({ db: `${pg("data")} skein.standby=1m ${db}`, web: `image=web:${tag}` });
  for (const tag of [1, 2]) await cluster.deploy(file(tag));
  const { world } = cluster;
  world.mustRun(joinCommand("w1", "worker"));
  world.observe({ kind: "nodeStatus", nodeId: asId("w1"), state: "ready", message: "", address: "192.168.0.2" });
  world.mustRun({ kind: "planStandbys" });
  const times = { attemptedAt: world.now, capturedAt: world.now, pausedMs: 0, pauseDebtMs: 7_500 };
  const standbyId = [...world.state.standbys()][0]?.id ?? "";
  world.mustRun({ kind: "noteStandby", standbyId, event: { kind: "refreshed", targetFailures: 0, ...times } });
  const Notes = [expect.stringContaining("shop_db falls behind")];
  for (const db of ["", "env=A=1"])
    expect(await cluster.admin.deploy(file(3, db), { DryRun: true })).toMatchObject({ Warnings: Notes, Notes });
  expect((await rollBack({ DryRun: true })).Warnings).toEqual([]);
});

test("names a service when it leaves the file, unless its profile is only inactive", async () => {
  await cluster.deploy({ old: "", debug: "" });
  const options = { Keep: { Services: ["shop_debug"] } };
  expect((await cluster.deploy({ new: "" }, options)).Warnings).toEqual([
    expect.stringContaining("shop_old is no longer in the file"),
  ]);
  expect(await preview({ new: "image=new:2" }, options)).toEqual([]);
});

test.each([route("a"), `${route("a")} skein.http.path=/api skein.http.tls=internal`])(
  "rejects the conflicting route %s before anything changes",
  async (options) => {
    await cluster.deploy({ old: route("a") });
    const { index } = cluster.world.state;
    await expect(cluster.admin.deploy({ new: options })).rejects.toThrow(/shop_new: .*--prune to remove shop_old/);
    expect(cluster.world.state.index).toBe(index);
  },
);

test("counts the removed routes and the warnings that would not fit into a revision", async () => {
  const hosts = Array.from({ length: 100 }, (_, index) => `h${index}.test`);
  const toService = (path: number) => `replicas=0 skein.http.host=${hosts} skein.http.port=80 skein.http.path=/${path}`;
  await cluster.deploy(Object.fromEntries(Array.from({ length: 51 }, (_, index) => [`s${index}`, toService(index)])));
  const warnings = await preview({ web: "" }, { Prune: true });
  expect([warnings.length, warnings[18], warnings[19], warnings.at(-1)]).toEqual([
    1_000,
    "Removing route h18.test/0 from service shop_s0",
    "Removing 81 more routes from service shop_s0",
    "21 more warnings are not shown",
  ]);
});

describe("the limit of 100,000 URLs", () => {
  const hosts = Array.from({ length: 100 }, (_, index) => `h${index}.test`);
  const toRoute = (name: string, settings: readonly string[]) =>
    [`host=${hosts}`, "port=80", ...settings].map((setting) => `skein.http.${name}.${setting}`).join(" ");
  const toService = (key: string, settings: readonly string[]) =>
    Array.from({ length: 32 }, (_, index) => toRoute(`r${index}`, [`path=/${key}r${index}`, ...settings])).join(" ");
  const toServices = (length: number, ...settings: readonly string[]) =>
    Object.fromEntries(Array.from({ length }, (_, index) => [`s${index}`, toService(`s${index}`, settings)]));

  test("rejects a stack with more URLs", async () => {
    expect((await cluster.admin.deploy(toServices(31), { DryRun: true })).Notes ?? []).toEqual([]);
    await expect(cluster.admin.deploy(toServices(32), { DryRun: true })).rejects.toThrow("would have 102400 URLs");
  });

  test("does not count a protected URL again while the deploy reserves it", async () => {
    const services = { ...toServices(16, "allow=10.0.0.0/8"), site: toRoute("site", []) };
    expect((await cluster.admin.deploy(services, { DryRun: true })).Notes ?? []).toEqual([]);
  });
});

describe("history", () => {
  const deployTag = (tag: string | number, Atomic = false) =>
    cluster.deploy({ api: "", web: `image=web:${tag}` }, { Atomic, Message: `v${tag}` });

  test("points each rollback at the deploy, and keeps that deploy", async () => {
    await deployTag(1);
    for (let tag = 2; tag < 9; tag += 1) {
      await deployTag(tag);
      expect(await rollBack()).toMatchObject({ RollbackTo: 1, Warnings: [] });
    }
    for (let count = 0; count < 6; count += 1) await deployTag("bad", true);
    const history = await cluster.admin.listRevisions();
    expect([history.length, history[0]?.Number]).toEqual([10, 1]);
    expect(history.filter(({ Running }) => Running?.length)).toMatchObject([
      { Number: 27, RollbackTo: 1, Origin: { Number: 1, Message: "v1" }, Images: { shop_web: "web:1" } },
    ]);
  });

  test("gives an import its changes, and the message of its deploy", async () => {
    await deployTag(1);
    cluster.updateService("api", "env=FIX=1");
    await cluster.wait(10);
    await deployTag("bad", true);
    const Origin = { Message: "v1" };
    expect(await cluster.admin.listRevisions()).toMatchObject([{}, { Changed: ["shop_api"], Origin }, {}, { Origin }]);
  });

  test("does not mark a service as running its revision after a manual change of its image", async () => {
    await deployTag(1);
    cluster.updateService("web", "image=web:other");
    await cluster.wait(10);
    expect(await cluster.admin.listRevisions()).toMatchObject([{ Running: ["shop_api"] }]);
  });

  test("shows which services a failed deploy has reached", async () => {
    await cluster.deploy({ api: "", web: "after=api" });
    await cluster.deploy({ api: "image=api:missing onfail=pause", web: "after=api image=web:2" });
    expect(await cluster.admin.listRevisions()).toMatchObject([
      { Running: ["shop_web"] },
      { Changed: ["shop_api"], Running: [] },
    ]);
  });

  test("shows a revision's values to a deployer, but not to a viewer or to another stack", async () => {
    await cluster.deploy({ web: "env=PASSWORD=hunter2" });
    const read = async (caller: typeof deployer) =>
      JSON.stringify(
        await new StackClient(cluster.world, caller).send<StackRevisionSpecs>("revisions/:number/specs", undefined, {
          number: "1",
        }),
      );
    expect(await read(deployer)).toContain("hunter2");
    expect(await read({ name: "eve", role: "view" })).toMatch(/^(?!.*hunter2).*PASSWORD/);
    await expect(read({ ...deployer, stacks: ["blog"] })).rejects.toMatchObject({ http: 404 });
  });
});
