import fc from "fast-check";
import { beforeEach, describe, expect, test } from "vitest";
import { asId } from "../../../../base/id.ts";
import type { StackDeployRequest, StackDeployResponse, StackRevisionSpecs } from "../../../../model/stack/api.ts";
import { joinCommand } from "../../../plan/scenario/leader.ts";
import { createDraft } from "../../../store/draft.ts";
import { deployer, StackClient, type StackFile } from "../test/client.ts";
import { StackCluster } from "../test/cluster.ts";
import { listDowngrades } from "./images.ts";
import { compareStates } from "./transition.ts";

let cluster: StackCluster;
beforeEach(() => {
  cluster = new StackCluster();
});

const route = (host: string): string => `skein.http.host=${host}.test skein.http.port=80`;
const pg = (volume: string): string => `volume=${volume}:/var/lib/postgresql/data`;
const members = "hostname=db-{{.Task.Slot}} volume=db-{{.Task.Slot}}:/data";

async function preview(file: StackFile, options: StackDeployRequest = {}): Promise<readonly string[]> {
  return (await cluster.admin.deploy(file, { ...options, DryRun: true })).Warnings;
}

async function rollBack(options = {}): Promise<StackDeployResponse> {
  const response = await cluster.admin.rollBack(options);
  await cluster.finish();
  return response;
}

test("gives a deploy, a rollback and their dry runs the same warnings between the same two states", async () => {
  const optional = (...options: readonly string[]) => fc.constantFrom("", ...options);
  const service = (key: string) =>
    fc
      .tuple(
        optional("image=app:2", "replicas=2", "env=A=1"),
        optional(`volume=${key}_old:/data`, `volume=${key}_new:/data`, "volume=shared:/files"),
        optional(route(key), route(`${key}2`), `${route(key)} skein.http.allow=10.0.0.0/8`),
        optional("skein.release.command=migrate"),
        optional("secret=shop_key"),
      )
      .map((options) =>
        [...options, ...(options[1] === "" || options[0] !== "" ? [] : ["skein.standby=1h"])].join(" "),
      );
  const revision = fc.record({
    file: fc.record({ web: service("web"), db: service("db"), api: service("api") }, { requiredKeys: ["web"] }),
    content: fc.constantFrom("one", "two"),
  });
  const seen: string[] = [];
  const property = fc.asyncProperty(
    revision,
    revision,
    optional("replicas=3", "env=FIX=1"),
    async (first, second, hotfix) => {
      const deploy = ({ file, content }: typeof first, DryRun = false) =>
        cluster.deploy(file, { Prune: true, DryRun, Secrets: [cluster.admin.toFile("shop_key", content)] });
      const results: (readonly string[])[] = [];
      for (const send of [
        (DryRun: boolean) => deploy(first, DryRun),
        (DryRun: boolean) => rollBack({ To: 1, DryRun }),
      ]) {
        cluster = new StackCluster();
        for (const each of [first, second]) await deploy(each);
        if (hotfix !== "") cluster.updateService("web", hotfix);
        await cluster.wait(10);
        const [dry, real] = [await send(true), await send(false)];
        expect([dry.Warnings, dry.Confirmations]).toEqual([real.Warnings, real.Confirmations]);
        results.push([
          ...real.Warnings.filter((text) => real.Notes?.includes(text) !== true),
          ...(real.Confirmations ?? []),
        ]);
      }
      expect(results[1]).toEqual(results[0]);
      seen.push(...(results[0] ?? []));
    },
  );
  await fc.assert(property, { numRuns: Number(process.env["RUNS"] ?? 40), seed: Number(process.env["SEED"] ?? 1) });
  for (const text of [
    "older data",
    "older image",
    "is removed",
    "Removing route",
    "standby",
    "restriction",
    "older content",
    "manual",
  ])
    expect(seen.join("\n")).toContain(text);
});

describe("data", () => {
  test.each<[string, StackFile, StackFile, RegExp, boolean]>([
    ["another volume", { db: pg("old") }, { db: pg("new") }, /mounts old, and starts on .* of new/, true],
    ["another volume at another path", { db: pg("old") }, { db: "volume=new:/pg" }, /old.* new at \/pg/, true],
    [
      "a volume at another path",
      { db: "volume=old:/data" },
      { db: "volume=old:/other" },
      /mounts old at \/other instead of \/data/,
      true,
    ],
    [
      "a name template that another service also has",
      { db: "volume={{.Service.Name}}-{{.Task.Slot}}:/pg", etcd: "volume={{.Service.Name}}-{{.Task.Slot}}:/etcd" },
      { db: "volume=new:/data", etcd: "volume={{.Service.Name}}-{{.Task.Slot}}:/etcd" },
      /shop_db no longer mounts shop_db-1, and starts on .* of new/,
      true,
    ],
    [
      "the volumes of several slots",
      { db: "replicas=3 volume=old-{{.Task.Slot}}:/pg" },
      { db: "replicas=2 volume=new-{{.Task.Slot}}:/pg" },
      /no longer mounts old-\{1..3\}, and starts on .* of new-\{1..2\} at/,
      true,
    ],
    [
      "a set that loses its majority",
      { db: `replicas=3 ${members}` },
      { db: `replicas=1 ${members}` },
      /keeps only 1 of its 3 members/,
      true,
    ],
    ["another host directory", { db: pg("/old") }, { db: pg("/new") }, /mounts \/old.* of \/new/, true],
    ["a renamed service and volume", { db: pg("old") }, { pg: pg("new") }, /shop_pg .*old.* of new/, true],
    ["an unmounted volume", { db: pg("old") }, { db: "" }, /shop_db no longer mounts old/, true],
    [
      "a volume that only a sidecar keeps",
      { db: pg("old"), dump: "volume=old:/a" },
      { db: "", dump: "volume=old:/a" },
      /mounts old/,
      true,
    ],
    ["a removed service", { db: pg("old"), web: "" }, { web: "" }, /shop_db is removed.*mounts old/, false],
  ])("is named for %s", async (_, before, after, pattern, isConfirmed) => {
    await cluster.deploy(before);
    const { Warnings, Confirmations = [] } = await cluster.deploy(after, { Prune: true });
    expect([Warnings, Confirmations]).toEqual([[expect.stringMatching(pattern)], isConfirmed ? Warnings : []]);
  });

  test("is reported once when two new services share a database directory", async () => {
    expect(await preview({ one: pg("data"), two: pg("data") })).toEqual([expect.stringContaining("can both write")]);
  });
});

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

describe("an older image", () => {
  const db = (tag: number, mount = pg("data")): string => `image=db:${tag} ${mount}`;
  const downgrade = [expect.stringMatching(/shop_db returns to the older image db:7, .* in data: if db:8 has/)];

  test.each<[string, StackFile]>([
    ["the same service", { db: db(8) }],
    ["a renamed service", { pg: db(8) }],
  ])("on the data of %s needs a confirmation, but the repeated upgrade does not", async (_, upgrade) => {
    await cluster.deploy({ db: db(7) });
    expect((await cluster.deploy(upgrade, { Prune: true })).Warnings).toEqual([]);
    expect(await preview({ db: db(7) }, { Prune: true })).toEqual(downgrade);
    const Notes = [expect.stringContaining(`--keep shop_${Object.keys(upgrade).join()} shop`)];
    expect(await rollBack()).toMatchObject({ Warnings: [...downgrade, ...Notes], Confirmations: downgrade, Notes });
    expect(await preview(upgrade, { Prune: true })).toEqual([]);
  });

  test("is recognized after its revision has left the history", async () => {
    await cluster.deploy({ db: db(7), web: "" });
    for (let tag = 2; tag < 13; tag += 1) await cluster.deploy({ db: db(8), web: `image=web:${tag}` });
    expect(await preview({ db: db(7), web: "" })).toEqual(downgrade);
  });

  test.each([
    ["uploads of a pushed image", "volume=data:/uploads", {}, 0],
    ["a database directory of a pushed image", pg("data"), {}, 1],
    ["any volume of an image that is cached from a registry", "volume=data:/uploads", { source: "app" }, 1],
  ])("on %s gets a warning only if it may be a database", async (_, mount, origin, count) => {
    const digests = ["1", "2"].map((digit) => `sha256:${digit.repeat(64)}`);
    const specs = [];
    for (const digest of digests) {
      await cluster.deploy({ web: `image=app@${digest} ${mount}` });
      specs.push(cluster.getService("web").spec);
    }
    const [before, service] = [createDraft(cluster.world.state), cluster.getService("web")];
    const owners = [{ stack: "shop", tags: [], at: cluster.world.now, ...origin }];
    const content = { mediaType: "", blobs: [], platforms: [], targets: [], holders: [] };
    for (const id of digests) before.put("image", { id, meta: service.meta, owners, ...content });
    const after = createDraft(before);
    after.put("service", { ...service, spec: specs[0] ?? service.spec });
    expect(listDowngrades(compareStates("shop", before, after))).toHaveLength(count);
  });

  test("is called safe unless the newer image has converted the data, when the update to that image has failed", async () => {
    for (const tag of ["7", "missing"]) await cluster.deploy({ db: `image=db:${tag} ${pg("data")}` });
    expect((await rollBack()).Warnings).toEqual([
      expect.stringMatching(
        /db:missing has failed, so the rollback is safe unless that image has converted the data.*logs shop_db$/,
      ),
    ]);
  });

  test("gets no warning without a writable volume", async () => {
    for (const tag of [7, 8]) await cluster.deploy({ db: db(tag, "") });
    expect((await rollBack()).Warnings).toEqual([]);
  });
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
    cluster.updateService("web", "replicas=3");
    expect((await rollBack()).Warnings).toEqual([expect.stringMatching(/replicas 3 → 1.*repeat it afterwards/)]);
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

  test("of a rotated secret gets one warning to confirm, whose advice also works for a rollback", async () => {
    const file = (tag: number) => ({ api: "secret=shop_key", web: `image=web:${tag} secret=shop_key` });
    for (const tag of [1, 2]) await cluster.deploy(file(tag), { Secrets: [cluster.admin.toFile("shop_key", "old")] });
    const { Labels, ...rotated } = cluster.admin.toFile("shop_key.2", "new");
    cluster.world.mustRun({
      kind: "createSecret",
      spec: { ...rotated, Labels: { ...Labels, "skein.version-of": "shop_key" } },
    });
    const id = [...cluster.world.state.secrets()].find(({ spec }) => spec.Name === rotated.Name)?.id;
    for (const key of ["api", "web"]) cluster.updateService(key, `secret=${id}:${rotated.Name}`);
    const Warnings = [
      expect.stringMatching(/older content.*After a rollback, run: skein secret rotate --resume shop_key$/),
    ];
    expect(await rollBack({ To: 1 })).toMatchObject({ Warnings, Confirmations: Warnings });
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

test.each([
  [31, []],
  [32, [expect.stringContaining("stack shop has 102400 route URLs (combinations of a host and a path)")]],
])("notes the cost of %i services with 3,200 URLs each", { timeout: 60_000 }, async (length, notes) => {
  const hosts = Array.from({ length: 100 }, (_, index) => `h${index}.test`);
  const toRoute = (name: string) =>
    `skein.http.${name}.host=${hosts} skein.http.${name}.port=80 skein.http.${name}.path=/${name}`;
  const toService = (key: string) => Array.from({ length: 32 }, (_, index) => toRoute(`${key}r${index}`)).join(" ");
  const file = Object.fromEntries(Array.from({ length }, (_, index) => [`s${index}`, toService(`s${index}`)]));
  expect((await cluster.admin.deploy(file, { DryRun: true })).Notes ?? []).toEqual(notes);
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
    await cluster.deploy({ api: "image=api:missing", web: "after=api image=web:2" });
    expect(await cluster.admin.listRevisions()).toMatchObject([
      { Running: ["shop_web"] },
      { Changed: ["shop_api"], Running: [] },
    ]);
  });

  test("makes a rollback ask before it restores a version that was rolled back", async () => {
    for (const tag of [1, 2]) await deployTag(tag);
    const responses = [await rollBack(), await rollBack()];
    expect(responses.map(({ RollbackTo, Confirmations }) => [RollbackTo, Confirmations])).toEqual([
      [1, undefined],
      [2, [expect.stringContaining("revision 2, which revision 3 has rolled back")]],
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
