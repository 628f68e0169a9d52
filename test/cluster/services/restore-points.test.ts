import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { get } from "node:http";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { historyExpiryQuery } from "../../../model/parse/node-queries.ts";
import { History } from "../../../worker/features/backups/history/history.ts";
import { createDirectoryId } from "../../../worker/features/backups/target-directory.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { until } from "../harness/cluster.ts";
import { StandbyCluster } from "../harness/standby-cluster.ts";

const dayMs = 24 * 3_600_000;

describe.runIf(hasMountNamespaces)("the restore points of a standby copy", { timeout: 240_000 }, () => {
  const world = new StandbyCluster();
  beforeAll(() => world.setUp());
  afterAll(() => world.cluster.close());

  const refresh = async (service: string): Promise<void> => {
    const { error, historyError } = await world.refresh(service);
    expect(error ?? historyError).toBeUndefined();
  };
  const create = async (service: string, container = {}): Promise<void> => {
    await world.createService(service, { "skein.standby": "24h" }, { container });
    await until("the first copy", async () => (await world.refresh(service)).capturedAt);
  };
  const read = (volume: string, name: string, node = "w1") => readFileSync(world.path(node, volume, name), "utf8");
  const remove = (volume: string, name: string): void => rmSync(world.path("w1", volume, name), { recursive: true });
  const restart = async (service: string): Promise<void> =>
    void (await world.run(`service update --force --no-resolve-image ${service}`));
  const restore = (service: string, id: string | undefined) =>
    world.run(`backup restore --yes --backup ${id} ${service}`);

  test("has the data from before each of three wipes in a row, and restores it in place without a target", async () => {
    await create("db", { Mounts: [{ Type: "volume", Source: "small", Target: "/small" }] });
    const tables = randomBytes(3_000_000);
    // A database in a subdirectory starts over with a fifth of its size.
    world.write("db_data", { "18/docker/orders": "monday", "18/docker/tables": tables });
    chmodSync(world.path("w1", "db_data", "18/docker"), 0o700);
    await refresh("db");
    remove("db_data", "18/docker");
    world.write("db_data", { "18/docker/orders": "tuesday", "18/docker/tables": randomBytes(600_000) });
    await refresh("db");
    // The new database is larger than the old one, so only the restart shows the wipe.
    remove("db_data", "18/docker");
    world.write("db_data", { "18/docker/orders": "wednesday", "18/docker/tables": randomBytes(700_000) });
    world.write("small", { settings: "many settings" });
    await restart("db");
    await refresh("db");
    // One tiny volume loses its files next to a large one.
    remove("small", "settings");
    await refresh("db");

    const points = await world.untilPoints("db", 4);
    expect(points.map(({ RestorePoint }) => RestorePoint)).toEqual(["deletion", "restart", "deletion", "hourly"]);
    expect(await world.run("backup ls db")).toMatch(
      new RegExp(`${points[1]?.ID} .* w2 +restore point before a restart`),
    );
    expect(world.listAlerts("db").filter(({ id }) => id.startsWith("standby/"))).toEqual([]);
    expect(world.listStandbys("db")).toHaveLength(1);
    const path = `/skein/v1/backups/export?service=db&backup=${points[2]?.ID}&path=/data/18/docker/orders`;
    const [response] = await once(get({ socketPath: world.node("m1").socket, path }), "response");
    expect(await text(response)).toBe("monday");
    for (const [index, rows] of ["wednesday", "tuesday", "monday"].entries()) {
      await restore("db", points[index]?.ID);
      expect(read("db_data", "18/docker/orders")).toBe(rows);
      expect(existsSync(world.path("w1", "small", "settings"))).toBe(index === 0);
    }
    expect(readFileSync(world.path("w1", "db_data", "18/docker/tables")).equals(tables)).toBe(true);
    expect(statSync(world.path("w1", "db_data", "18/docker")).mode & 0o777).toBe(0o700);
    expect(await world.runningOn("db")).toEqual(["w1"]);
    await world.run("service rm --yes db");
  });

  test("stops the refreshes and alerts while a database's volume is empty, and then keeps its last copy", async () => {
    await create("pg", { Env: ["PGDATA=/data"], Mounts: [{ Type: "volume", Source: "dumps", Target: "/dumps" }] });
    world.write("dumps", { dump: "dump" });
    world.write("pg_data", { "base/orders": "orders" });
    await refresh("pg");
    remove("pg_data", "base");
    const { id } = await world.refresh("pg");
    expect(world.listAlerts("pg")).toContainEqual(
      expect.objectContaining({ level: "error", cause: expect.stringContaining(`failover pg --copy ${id}`) }),
    );
    world.write("pg_data", { "base/orders": "no orders yet" });
    await refresh("pg");
    expect(world.listAlerts("pg").filter((alert) => alert.id.startsWith("standby/"))).toEqual([]);
    await restore("pg", (await world.untilPoints("pg", 2))[0]?.ID);
    expect(read("pg_data", "base/orders")).toBe("orders");
  });

  test("keeps the copy that a move replaces, restores it on its own node, and expires it after a week", async () => {
    await create("wiki");
    world.write("wiki_data", { "base/pages": "pages" });
    await refresh("wiki");
    remove("wiki_data", "base/pages");
    await world.run("service failover wiki");
    const [point] = await world.untilPoints("wiki", 2);
    expect(point).toMatchObject({ RestorePoint: "replacement", Hostnames: ["w2"] });
    await world.run("backup restore --yes wiki");
    expect(read("wiki_data", "base/pages", "w2")).toBe("pages");

    await world.run("service rm --yes wiki");
    const volume = "skein-history-wiki.1";
    const expire = async (ms: number): Promise<readonly string[]> => {
      const client = world.leader.queryClientOf(world.node("w2").node.state().nodeId);
      await historyExpiryQuery.send(client, { volume, now: Date.now() + ms }, AbortSignal.timeout(60_000));
      return (await world.node("w2").engine.volume(volume))
        ? readdirSync(world.path("w2", volume, "repository/snapshots"))
        : [];
    };
    expect(await expire(dayMs / 2)).toHaveLength(2);
    expect(await expire(2 * dayMs)).toHaveLength(1);
    expect(await world.run("backup ls wiki")).toContain(point?.ID);
    expect(await expire(8 * dayMs)).toEqual([]);
  });

  test("sets one whole copy aside, and keeps refreshing, when no restore point can be stored", async () => {
    vi.spyOn(History.prototype, "keep").mockRejectedValue(new Error("restic is not installed on this node"));
    await create("cms");
    const wipe = async (rows: string): Promise<string> => {
      world.write("cms_data", { "base/rows": rows.repeat(1_000) });
      const { id } = await world.refresh("cms");
      world.write("cms_data", { "base/rows": "" });
      expect((await world.refresh("cms")).error).toBeUndefined();
      return id;
    };
    const id = await wipe("first");
    await wipe("second");
    expect(world.listStandbys("cms").filter(({ hasDeletedData }) => hasDeletedData)).toMatchObject([{ id }]);
    for (const command of ["service explain cms", "backup ls cms"])
      expect(await world.run(command)).toContain("w2 failed to store a restore point: restic is not installed");
    await world.run(`service failover --yes cms --copy ${id}`);
    expect(read("cms_data", "base/rows", "w2")).toContain("first");
    vi.restoreAllMocks();
  });

  test("backs up the standby copy with the latest writes, and pauses the task only for its refresh", async () => {
    await create("crm");
    const directory = `${world.cluster.directory}/target`;
    mkdirSync(directory);
    // On a share, Skein creates this file when the target is added.
    await createDirectoryId(directory);
    await world.run(`backup target add --default=false --allow-local nas ${directory}`);
    await world.run("service update -d --no-resolve-image --label-add skein.backup.to=nas crm");
    const countPauses = (): number => world.node("w1").engine.calls.filter((call) => call.startsWith("pause")).length;
    for (const rows of ["first", "second"]) {
      world.write("crm_data", { "base/rows": rows });
      const pauses = countPauses();
      await world.run("backup run crm");
      expect(countPauses() - pauses).toBe(1);
    }
    expect(await world.run("backup runs --format {{.Kind}}:{{.Node}} crm")).toContain("backup:w2");
    world.write("crm_data", { "base/rows": "later" });
    await world.run("backup restore --yes crm");
    expect(read("crm_data", "base/rows")).toBe("second");
  });

  test("recovers a service from a restore point after its node has failed", async () => {
    await create("shop");
    world.write("shop_data", { "base/orders": "all orders" });
    await refresh("shop");
    world.write("shop_data", { "base/orders": "none" });
    await refresh("shop");
    const [point] = await world.untilPoints("shop", 2);
    await world.node("w1").stop();
    await until("the loss of w1", async () => (await world.run("service explain shop")).includes("is unavailable"));
    await world.run(`service recover --from-backup --yes --backup ${point?.ID} shop`);
    expect(read("shop_data", "base/orders", "w2")).toBe("all orders");
  });
});
