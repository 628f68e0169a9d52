import { randomBytes } from "node:crypto";
import { renameSync, rmSync } from "node:fs";
import { expect, test } from "vitest";
import { StandbyCluster } from "../harness/standby-cluster.ts";

/* Runs a week of the file operations of Redis and WordPress in virtual time, and checks that their standby copies raise no alert. */

const [hourMs, stepHours] = [3_600_000, 3];

test("raises no alert, and never stops the refreshes", { timeout: 3_600_000 }, async ({ onTestFinished }) => {
  const world = new StandbyCluster();
  onTestFinished(() => world.cluster.close());
  await world.setUp();
  world.node("w1").engine.images.add("redis:7");
  world.node("w2").engine.images.add("redis:7");
  await world.createService("redis", { "skein.standby": "24h" }, { container: { Image: "redis:7" } });
  await world.createService("wordpress", { "skein.standby": "24h" });
  const remove = (volume: string, name: string): void =>
    rmSync(world.path("w1", volume, name), { recursive: true, force: true });
  const createFiles = (directory: string, count: number, bytes: number): Record<string, Buffer> =>
    Object.fromEntries(Array.from({ length: count }, (_, index) => [`${directory}/${index}`, randomBytes(bytes)]));

  const runRedis = (step: number): void => {
    // The log grows, and each third step rewrites it to a fiftieth of its size.
    const log = `appendonlydir/appendonly.aof.${Math.floor(step / 3)}`;
    if (step % 3 === 0) remove("redis_data", "appendonlydir");
    const files = {
      [`${log}.base.rdb`]: randomBytes(40_000),
      [`${log}.incr.aof`]: randomBytes((step % 3) * 1_000_000),
    };
    world.write("redis_data", { ...files, "dump.rdb": randomBytes(step % 2 === 0 ? 40_000 : 15_000) });
  };
  const runWordPress = (step: number): void => {
    world.write("wordpress_data", { [`uploads/${step}.jpg`]: randomBytes(10_000) });
    if (step % 4 === 0) remove("wordpress_data", "cache");
    else world.write("wordpress_data", createFiles(`cache/${step}`, 40, 10_000));
    if (step % 8 !== 0) return;
    // An update moves a new directory into the place of the plugin, which is most of the site.
    world.write("wordpress_data", createFiles("upgrade", 30, 30_000));
    remove("wordpress_data", "plugin");
    renameSync(world.path("w1", "wordpress_data", "upgrade"), world.path("w1", "wordpress_data", "plugin"));
  };

  for (let step = 0; step < (7 * 24) / stepHours; step += 1) {
    runRedis(step);
    runWordPress(step);
    for (const service of ["redis", "wordpress"]) {
      if (step % 16 === 15) await world.run(`service update --force --no-resolve-image ${service}`);
      const { error, historyError } = await world.refresh(service);
      expect(error ?? historyError, `${service} in step ${step}`).toBeUndefined();
      // The cluster has no backup target, which is a problem of its own.
      expect(world.listAlerts(service).filter(({ id }) => !id.includes("backup"))).toEqual([]);
      expect(world.listStandbys(service)).toHaveLength(1);
    }
    world.cluster.skipWallTime(stepHours * hourMs);
  }
  for (const service of ["redis", "wordpress"]) {
    const reasons = Map.groupBy(await world.listPoints(service), ({ RestorePoint }) => RestorePoint);
    console.log(`${service}: ${[...reasons].map(([reason, { length }]) => `${length} ${reason}`).join(", ")}`);
    expect([...reasons.keys()]).toEqual(expect.arrayContaining(["hourly", "deletion"]));
  }
});
