import { rmSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { run } from "../../../../deploy/tools/command.ts";
import { eventually, lab } from "../../harness/cluster.ts";
import { Shop, servers } from "./shop.ts";

/* Follows the guide to replicated databases with the shop under Patroni: backups, restores and a new server. */

const shop = new Shop(lab);
const writers = ["https", ...servers];
const countOrders = async (stack: string, item: string): Promise<string> =>
  shop.query(await shop.findServer("leader", stack), `select count(*) from orders where item = '${item}'`, stack);

async function isEtcdHealthy(): Promise<boolean> {
  const script = "docker exec $(docker ps -q -f name=shop_etcd) etcdctl endpoint health --cluster 2>&1";
  return (await shop.sh("m1", script).catch(() => "")).match(/ is healthy/g)?.length === 3;
}

beforeAll(async () => {
  await lab.down();
  await shop.prepare();
  await shop.deploy();
  await shop.startHttpsWriter();
  await shop.waitUntilComplete();
  await shop.waitForWrites(writers, Date.now());
}, 900_000);

afterAll(async () => {
  shop.stopHttpsWriter();
  await lab.down();
});

// A scratch container whose port stays closed would delay the verification by five minutes.
test("makes one dump of the set, and verifies it", { timeout: 240_000 }, async () => {
  await shop.query(await shop.findServer("leader"), "insert into orders (item) values ('in-the-backup')");
  await shop.query(await shop.findServer("leader"), "create schema audit");
  await shop.sh("m1", "skein backup run shop_db");
  expect((await shop.sh("m1", "skein backup ls -q shop_db")).split("\n")).toHaveLength(1);
  await shop.sh("m1", "skein backup verify shop_db");
});

test("restores the dump into a new set, and all its members receive the data", async () => {
  const files = "-c compose.yml -c compose.members.yml";
  await shop.sh("m1", `STACK=drill SHOP_HOST=drill.test skein stack deploy --timeout 10m ${files}`);
  await shop.waitUntilComplete("drill");
  expect(await countOrders("drill", "in-the-backup")).toBe("0");
  await shop.query(await shop.findServer("leader", "drill"), "create schema audit", "drill");
  await expect(shop.sh("m1", "skein backup restore --from shop_db drill_db")).rejects.toThrow("with --yes");
  await shop.sh("m1", "skein backup restore --yes --from shop_db drill_db");
  for (const host of servers) {
    const sql = "select count(*) from orders where item = 'in-the-backup'";
    await expect.poll(() => shop.query(host, sql, "drill"), { timeout: 60_000 }).toBe("1");
  }
  await shop.sh("m1", "skein stack rm --yes drill");
});

/** The helpers of this file run on m1, so its member must not be the target of a fault. */
async function findPrimaryBesideM1(): Promise<string> {
  if ((await shop.findServer("leader")) === "m1") {
    await shop.sh("m1", "docker restart $(docker ps -q -f 'name=shop_db.[0-9]')");
    await eventually("another primary", async () => (await shop.findServer("leader").catch(() => "m1")) !== "m1");
    await shop.waitUntilComplete();
  }
  return await shop.findServer("leader");
}

test.each(["before", "after"])("repairs a primary that returns from a snapshot %s the failover", async (when) => {
  const host = await findPrimaryBesideM1();
  const [volumes, snapshot] = [`${lab.host(host).stateDirectory}/docker/volumes/`, `${shop.directory}/snapshot/`];
  await lab.freeze(host);
  await run(["rsync", "-a", "--delete", volumes, snapshot]);
  await lab.thaw(host);
  await shop.waitForWrites(writers, Date.now() + 5_000);
  await lab.kill(host);
  if (when === "after") await shop.waitForWrites(["https", "m1"], Date.now() + 1_000);
  await run(["rsync", "-a", "--delete", snapshot, volumes]);
  await lab.start(host);
  await shop.waitForWrites(writers, Date.now());
  await shop.waitUntilComplete();
  await eventually("three healthy members of etcd", isEtcdHealthy);
  expect((await shop.findLostOrders()).lost).toEqual([]);
});

test("resets one member, while the others keep running", async () => {
  const host = await findPrimaryBesideM1();
  const other = host === "m2" ? "m3" : "m2";
  const listVolumes = async (node: string): Promise<string> =>
    (await shop.sh("m1", `skein volume ls -q --node ${node}`)).match(/^shop_(db|etcd)-.*/gm)?.join(" ") ?? "";
  const primaryVolume = /shop_db-\d/.exec(await listVolumes(host))?.[0];
  await expect(shop.sh("m1", `skein volume reset --yes ${primaryVolume} --node ${host}`)).rejects.toThrow(
    "no other member is the primary",
  );
  await shop.sh("m1", `skein volume reset --yes ${await listVolumes(other)} --node ${other}`);
  await shop.waitUntilComplete();
  await eventually("three healthy members of etcd", isEtcdHealthy);
  expect([await shop.findServer("leader"), (await shop.findLostOrders()).lost]).toEqual([host, []]);
});

test("replaces a server that is lost for good, and loses no order", async () => {
  const primary = await shop.findServer("leader");
  // The helpers of this test run on m1.
  const lost = primary === "m1" ? "m2" : primary;
  const lostAt = Date.now();
  await lab.kill(lost);
  await shop.waitForWrites(["https", "m1"], lostAt + 1_000);
  await eventually(`${lost} to be down`, async () => {
    const status = await shop.sh("m1", `skein node inspect -f '{{.Status.State}}' ${lost}`).catch(() => "");
    return status === "down";
  });
  // A second member must not stop while this server is down.
  await shop.deploy("2", "--detach");
  await expect.poll(() => shop.sh("m1", "skein service explain shop_etcd"), { timeout: 60_000 }).toMatch(/majority/);
  await shop.sh("m1", `skein node demote ${lost}; skein node rm --force --yes ${lost}`);
  const volumes = await shop.sh("m1", `skein volume ls --node ${lost} --format '{{.Name}}'`);
  expect(volumes).toMatch(/^shop_db-\d$/m);
  await shop.sh("m1", `skein volume forget --yes ${volumes.match(/^shop_.*/gm)?.join(" ")} --node ${lost}`);
  for (const name of ["docker", "skein"]) rmSync(`${lab.host(lost).stateDirectory}/${name}`, { recursive: true });
  await lab.up({ managers: 3, workers: 0, agents: true, images: [] });
  await shop.deploy("2");
  await shop.waitUntilComplete();
  await shop.waitForWrites(writers, Date.now());
  expect(await shop.query(lost, "select count(*) from orders where item = 'in-the-backup'")).toBe("1");
  expect((await shop.findLostOrders()).lost).toEqual([]);
  const members = await shop.sh(lost, "docker exec $(docker ps -q -f name=shop_etcd) etcdctl member list");
  expect(members.match(/, started, /g)).toHaveLength(3);
});
