import { beforeEach, describe, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { LossError } from "../../../model/cluster/loss.ts";
import { asId } from "../../../model/shared/id.ts";
import type { StackDeployRequest } from "../../../model/stack/api.ts";
import { deployer, StackClient, type StackFile } from "../../features/stacks/test/client.ts";
import { StackCluster } from "../../features/stacks/test/cluster.ts";

let cluster: StackCluster;
beforeEach(() => {
  cluster = new StackCluster();
  cluster.world.mustRun({
    kind: "addBackupTarget",
    id: "offsite",
    target: { url: "/backups", key: "key", credentials: {} },
  });
});

const route = (options = ""): string => `skein.http.host=a.test skein.http.port=80 ${options}`;
const allow = (blocks: string): string => route(`skein.http.allow=${blocks}`);
const admin = (hosts: string): string =>
  `skein.http.admin.host=${hosts} skein.http.admin.port=80 skein.http.admin.path=/admin skein.http.admin.allow=10.0.0.0/8`;
const pg = (volume: string, tag = "16"): string => `image=postgres:${tag} volume=${volume}:/var/lib/postgresql/data`;
const members = "hostname=db-{{.Task.Slot}} volume=db-{{.Task.Slot}}:/data";
const backedUp = `${pg("data")} skein.backup.to=offsite`;
const keep = (policy: string): string => `${backedUp} skein.backup.keep=${policy}`;
const variables = (record: string): string => `label=compose.variables=${record}`;

/** Deploys without --yes, and returns the names of the refused losses. A refusal must change nothing. */
async function refuse(file: StackFile, options: StackDeployRequest = {}, accept = ""): Promise<readonly string[]> {
  const client = new StackClient(cluster.world);
  client.query = `accept=${accept}`;
  const read = () => (["service", "secret", "stack"] as const).map((table) => [...cluster.world.state.all(table)]);
  const before = read();
  const { Losses = [] } = await client.deploy(file, { Prune: true, ...options, DryRun: true });
  const error = await client.deploy(file, { Prune: true, ...options }).catch((thrown: unknown) => thrown);
  if (!(error instanceof Error)) {
    expect(Losses).toEqual([]);
    await cluster.finish();
    return [];
  }
  if (!(error instanceof LossError)) throw error;
  expect([error.losses, read()]).toEqual([Losses, before]);
  return error.losses.map(({ Name }) => Name);
}

test.each<[string, StackFile, StackFile, string]>([
  ["another volume", { db: pg("old") }, { db: pg("new") }, "old"],
  ["another volume at another path", { db: pg("old") }, { db: "volume=new:/pg" }, "old"],
  ["a volume at another path", { db: "volume=old:/data" }, { db: "volume=old:/other" }, "old"],
  ["another PGDATA", { db: `${pg("old")} env=PGDATA=/var/lib/postgresql/data/a` }, { db: pg("old") }, "old"],
  [
    "a name template that another service also has",
    { db: "volume={{.Service.Name}}-{{.Task.Slot}}:/pg", etcd: "volume={{.Service.Name}}-{{.Task.Slot}}:/etcd" },
    { db: "volume=new:/data", etcd: "volume={{.Service.Name}}-{{.Task.Slot}}:/etcd" },
    "shop_db-1",
  ],
  ["a set that becomes one replica", { db: `replicas=3 ${members}` }, { db: "volume=new:/data" }, "db-{1..3}"],
  ["another host directory", { db: pg("/old") }, { db: pg("/new") }, "/old"],
  ["a renamed service and volume", { db: pg("old") }, { pg: pg("new") }, "old"],
  ["an unmounted volume", { db: pg("old") }, { db: "" }, "old"],
  [
    "a volume that only a sidecar keeps",
    { db: pg("old"), dump: "volume=old:/a" },
    { db: "", dump: "volume=old:/a" },
    "old",
  ],
  ["a pruned service with data", { db: pg("old"), web: "" }, { web: "" }, "old"],
  ["a lost majority", { db: `replicas=3 ${members}` }, { db: `replicas=1 ${members}` }, "majority:shop_db"],
  ["one of two members", { db: `replicas=2 ${members}` }, { db: `replicas=1 ${members}` }, "majority:shop_db"],
  ["a shorter retention", { db: keep("7d/4w") }, { db: keep("14d") }, "backups:shop_db+14d"],
  ["a sparser retention", { db: keep("7d") }, { db: keep("6m") }, "backups:shop_db+6m"],
  ["a retention below the default", { db: backedUp }, { db: keep("7d") }, "backups:shop_db+7d"],
  ["a lower version of a database", { db: pg("data", "16.2") }, { db: pg("data", "15-alpine") }, "image:postgres:16.2"],
  ["a lower version under another name", { pg: pg("data") }, { db: pg("data", "9.6") }, "image:postgres:16"],
  ["the end of a standby copy", { db: `${pg("data")} skein.standby=1h` }, { db: pg("data") }, "standby:data"],
  [
    "an inherited allow list that is switched off",
    { web: allow("10.0.0.0/8"), api: route("skein.http.path=/api") },
    { web: allow("10.0.0.0/8"), api: `${allow("off")} skein.http.path=/api` },
    "access:a.test/api+allow",
  ],
  ["a removed allow list", { web: allow("10.0.0.0/8") }, { web: route() }, "access:a.test+allow"],
  [
    "a wider allow list",
    { web: allow("10.0.0.0/8") },
    { web: allow("10.0.0.0/8,1.2.3.4,1.4.0.0/23,2001:db8::/63") },
    "access:a.test+allow+1.4.0.0/23+2001:db8::/63",
  ],
  [
    "a protected URL that moves to an open route",
    { old: allow("10.0.0.0/8") },
    { new: route() },
    "access:a.test+allow",
  ],
  [
    "a pruned protected path of a public site",
    { web: route(), admin: `${allow("10.0.0.0/8")} skein.http.path=/admin` },
    { web: route() },
    "access:a.test/admin+allow",
  ],
  [
    "a renamed host without its allow list",
    { web: allow("10.0.0.0/8") },
    { web: "skein.http.host=b.test skein.http.port=80" },
    "access:b.test+allow",
  ],
  [
    "a second host that serves a protected path",
    { web: route(admin("a.test")) },
    { web: `skein.http.host=a.test,b.test skein.http.port=80 ${admin("a.test")}` },
    "access:b.test/admin+allow",
  ],
  [
    "a port that leaves loopback",
    { web: "port=81:80 skein.publish-on=127.0.0.1" },
    { web: "port=81:80" },
    "access:shop_web+ports+all",
  ],
  ["a URL without its password", { web: "env=URL=pg://u:p@db/a" }, { web: "env=URL=pg://u:@db/a" }, "variable:URL"],
  [
    "a connection string without its password",
    { web: "env=DB=Host=a;Password=p" },
    { web: "env=DB=Host=a;Password=" },
    "variable:DB",
  ],
  ["an emptied environment variable", { web: "env=KEY=1" }, { web: "env=KEY=" }, "variable:KEY"],
  [
    "a variable that falls back to its default",
    { web: `env=A=1 ${variables("KEY")}` },
    { web: `env=A=2 ${variables("KEY:default")}` },
    "variable:KEY",
  ],
  [
    "a value that is replaced by an unset variable",
    { web: "env=A=a:1" },
    { web: `env=A=a: ${variables("KEY:blank")}` },
    "variable:KEY",
  ],
])("refuses %s until that loss is accepted", async (_, before, after, name) => {
  await cluster.deploy(before);
  expect(await refuse(after, {}, "other")).toEqual([name]);
  expect(await refuse(after, {}, encodeURIComponent(name))).toEqual([]);
  expect(await refuse(after)).toEqual([]);
});

test.each<[string, StackFile, StackFile]>([
  ["a newer database", { db: pg("data", "9.6") }, { db: pg("data", "16") }],
  [
    "an older application with uploads",
    { web: "image=web:2 volume=files:/up" },
    { web: "image=web:1 volume=files:/up" },
  ],
  ["a database that moves to another service", { a: "", b: pg("data") }, { a: pg("data"), b: "" }],
  [
    "a standby copy that moves with its volume",
    { a: `${pg("data")} skein.standby=1h` },
    { b: `${pg("data")} skein.standby=2h` },
  ],
  ["a dropped cache", { web: "volume=cache:/cache skein.volume-ignore=/cache" }, { web: "" }],
  ["a pruned service without data", { web: "", old: "" }, { web: "" }],
  ["a set that keeps its majority", { db: `replicas=3 ${members}` }, { db: `replicas=2 ${members}` }],
  ["a stopped set", { db: `replicas=3 ${members}` }, { db: `replicas=0 ${members}` }],
  ["a longer retention", { db: keep("3l/7d/4w") }, { db: keep("3l/30d/6m") }],
  ["the default retention as a label", { db: backedUp }, { db: keep("7d/4w/6m") }],
  ["the end of a retention policy", { db: keep("7d") }, { db: backedUp }],
  [
    "further clients in an allow list",
    { web: allow("10.0.0.0/8") },
    { web: allow("10.0.0.0/8,1.2.3.4,1.4.0.0/24,2001:db8::/64") },
  ],
  ["a narrower allow list", { web: allow("10.0.0.0/8") }, { web: allow("10.1.0.0/16") }],
  ["a protected URL that moves with its protection", { old: allow("10.0.0.0/8") }, { new: allow("10.0.0.0/8") }],
  [
    "a new path of a protected site",
    { web: allow("10.0.0.0/8") },
    { web: allow("10.0.0.0/8"), api: route("skein.http.path=/api") },
  ],
  [
    "a renamed host with its allow list",
    { web: allow("10.0.0.0/8") },
    { web: "skein.http.host=b.test skein.http.port=80 skein.http.allow=10.0.0.0/8" },
  ],
  [
    "a second host that protects the same path",
    { web: route(admin("a.test")) },
    { web: `skein.http.host=a.test,b.test skein.http.port=80 ${admin("a.test,b.test")}` },
  ],
  [
    "a second public host of a service that also has a protected host",
    { web: route(admin("c.test")) },
    { web: `skein.http.host=a.test,b.test skein.http.port=80 ${admin("c.test")}` },
  ],
  ["a protected site that is removed", { web: allow("10.0.0.0/8"), api: "" }, { api: "" }],
  ["a port that is closed", { web: "port=81:80 skein.publish-on=127.0.0.1" }, { web: "" }],
  ["a removed environment variable", { web: "env=KEY=1" }, { web: "" }],
  ["a new optional variable", { web: "" }, { web: `env=A= ${variables("KEY:default")}` }],
  ["a variable that stays unset", { web: variables("KEY:blank") }, { web: `env=A=1 ${variables("KEY:blank")}` }],
  ["a new image for a service without a record", { web: "" }, { web: `image=web:2 ${variables("KEY:blank")}` }],
  ["a variable whose default is its value", { web: variables("KEY") }, { web: variables("KEY:default") }],
])("lets %s pass", async (_, before, after) => {
  await cluster.deploy(before);
  expect(await refuse(after)).toEqual([]);
});

test("refuses a set that starts without its majority after it was scaled to 0", async () => {
  for (const count of [3, 0]) await cluster.deploy({ db: `replicas=${count} ${members}` });
  expect(await refuse({ db: `replicas=1 ${members}` })).toEqual(["majority:shop_db"]);
});

test("refuses a database that is renamed together with its volume, even if the old service keeps running", async () => {
  await cluster.deploy({ db: pg("old") });
  expect(await refuse({ pg: pg("new") }, { Prune: false })).toEqual(["old"]);
  expect(await refuse({ other: "volume=files:/var/lib/postgresql/data" }, { Prune: false })).toEqual([]);
  expect(await refuse({ db: pg("old"), pg: pg("new") }, { Prune: false })).toEqual([]);
});

test("refuses the removal of a service only if data that stays in use loses its backups", async () => {
  await cluster.deploy({ db: pg("data"), dump: "volume=data:/data skein.backup.to=offsite" });
  const remove = (key: string) => () =>
    cluster.world.mustRun({ kind: "removeService", id: cluster.getService(key).id, by: "admin" });
  expect(remove("dump")).toThrow("skein.accept=backups:data");
  remove("db")();
  remove("dump")();
  expect(cluster.world.state.serviceByName("shop_dump")).toBeUndefined();
});

describe("after a client has removed a database", () => {
  beforeEach(async () => {
    await cluster.deploy({ db: pg("old"), web: "" });
    cluster.world.mustRun({ kind: "removeService", id: cluster.getService("db").id, by: "admin" });
    await cluster.wait(10);
  });

  test("refuses an empty successor until that loss is accepted, and then accepts a second database", async () => {
    expect(await refuse({ pg: pg("new"), web: "" })).toEqual(["old"]);
    expect(await refuse({ pg: pg("new"), web: "" }, {}, "old")).toEqual([]);
    expect(await refuse({ pg: pg("new"), second: pg("second"), web: "" })).toEqual([]);
  });

  test.each<[string, StackFile]>([
    ["a successor on the same volume, and a second database", { pg: pg("old"), second: pg("second") }],
    ["a fresh start under the same name", { db: pg("new") }],
    ["a service with other data", { cache: "image=redis:7 volume=cache:/data" }],
  ])("lets %s pass", async (_, file) => {
    expect(await refuse({ ...file, web: "" })).toEqual([]);
  });

  test("promises no empty volume on the node that keeps the files of a forgotten copy", () => {
    const forget = { kind: "forgetVolume", name: "old", nodeId: asId<"node">("m1"), by: "admin" } as const;
    expect(() => cluster.world.mustRun(forget)).toThrow("an empty volume, unless it runs on m1");
  });

  test("lets a new database pass after seven days", async () => {
    cluster.changeLeader(7 * 24 * 3_600_000);
    expect(await refuse({ pg: pg("new"), web: "" })).toEqual([]);
  });

  test("lets a new database pass if the whole stack was removed", async () => {
    cluster.world.mustRun({ kind: "removeService", id: cluster.getService("web").id, by: "admin" });
    await cluster.wait(10);
    const id = assertPresent(cluster.world.state.networkByName("shop_default"), "the network").id;
    cluster.world.mustRun({ kind: "removeNetwork", id });
    expect(await refuse({ pg: pg("new") })).toEqual([]);
  });
});

test("accepts only the losses that the label names", async () => {
  await cluster.deploy({ db: pg("old"), web: allow("10.0.0.0/8") });
  expect(await refuse({ db: `${pg("new")} skein.accept=old,*`, web: route() })).toEqual(["access:a.test+allow"]);
  expect(await refuse({ db: `${pg("new")} skein.accept=old`, web: allow("10.0.0.0/8") })).toEqual([]);
  expect(await refuse({ db: `${pg("third")} skein.accept=old`, web: allow("10.0.0.0/8") })).toEqual(["new"]);
});

test("suggests a label that still has the names which are already accepted", async () => {
  await cluster.deploy({ db: pg("old"), web: allow("10.0.0.0/8") });
  cluster.admin.query = "";
  await expect(cluster.deploy({ db: `${pg("new")} skein.accept=old`, web: route() })).rejects.toThrow(
    /skein\.accept=old,access:a\.test\+allow$/,
  );
});

test("sends the losses to a user who is restricted to the stack", async () => {
  const client = new StackClient(cluster.world, deployer);
  await client.deploy({ db: pg("shop_old") });
  client.query = "";
  await expect(client.deploy({ db: pg("shop_new") })).rejects.toMatchObject({ losses: [{ Name: "shop_old" }] });
});

test("rejects a live standby copy of a database, but not of other files", async () => {
  const live = "skein.standby=1h skein.standby.mode=live";
  await expect(cluster.deploy({ db: `${pg("data")} ${live}` })).rejects.toThrow(
    "may not start from a live standby copy",
  );
  const { Warnings, Notes } = await cluster.deploy({ web: `volume=files:/uploads ${live}` });
  expect([Warnings, Notes]).toEqual([Notes, [expect.stringContaining("needs a second active node")]]);
});

describe("a database image without a version", () => {
  test("is older if the service has used it first, so the upgrade may be repeated", async () => {
    for (const tag of ["blue", "green"]) expect(await refuse({ db: pg("data", tag) })).toEqual([]);
    expect(await refuse({ db: pg("data", "blue") })).toEqual(["image:postgres:green"]);
    await cluster.deploy({ db: pg("data", "blue") });
    expect(await refuse({ db: pg("data", "green") })).toEqual([]);
  });

  test("may return if the newer image has failed to run", async () => {
    for (const tag of ["blue", "missing"])
      await cluster.deploy({ db: `${pg("data", tag)} onfail=pause` }, { Atomic: false });
    expect(await refuse({ db: pg("data", "blue") })).toEqual([]);
  });
});

describe("a secret", () => {
  const file = { web: "secret=shop_key" };
  const toSecrets = (content: string) => ({ Secrets: [cluster.admin.toFile("shop_key", content)] });

  test("must not become blank, and may get its content back if it has", async () => {
    await cluster.deploy(file, toSecrets("one"));
    expect(await refuse(file, toSecrets("\n"))).toEqual(["variable:shop_key"]);
    await cluster.deploy(file, toSecrets("\n"));
    expect(await refuse(file, toSecrets("one"))).toEqual([]);
  });

  test("may get new content, but not earlier content", async () => {
    for (const content of ["one", "two", "three"]) expect(await refuse(file, toSecrets(content))).toEqual([]);
    for (const content of ["one", "two"]) expect(await refuse(file, toSecrets(content))).toEqual(["secret:shop_key.3"]);
  });
});
