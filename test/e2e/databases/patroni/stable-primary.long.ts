import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { lab } from "../../harness/cluster.ts";
import { Shop, servers } from "./shop.ts";

/* Keeps every CPU busy for MINUTES (default: 30), during which the shop's database must not change its primary. */

const minutes = Number(process.env["MINUTES"] ?? 30);
const shop = new Shop(lab);

beforeAll(async () => {
  await lab.down();
  await shop.prepare();
  await shop.deploy();
  await shop.startHttpsWriter();
  await shop.waitUntilComplete();
}, 900_000);

afterAll(async () => {
  shop.stopHttpsWriter();
  await lab.down();
});

/** Every promotion starts a new timeline, and a withdrawn member gets a new task. */
async function readIdentities(): Promise<object> {
  const primary = await shop.findServer("leader");
  return {
    primary,
    timeline: await shop.query(primary, "select left(pg_walfile_name(pg_current_wal_lsn()), 8)"),
    tasks: await shop.sh("m1", "skein service ps -q -f desired-state=running shop_db shop_etcd | sort"),
  };
}

test("keeps the primary and all members under CPU load", { timeout: (minutes + 10) * 60_000 }, async () => {
  const before = await readIdentities();
  const end = Date.now() + minutes * 60_000;
  // Each server runs one busy loop for each CPU, and all servers share the CPUs.
  for (const host of servers.flatMap((name) => Array.from({ length: availableParallelism() }, () => name))) {
    const loop = ["timeout", `${minutes + 1}m`, "sh", "-c", "while :; do :; done"];
    const [command = "", ...args] = lab.wrapCommand(host, loop);
    const child = spawn(command, args, { stdio: "ignore" });
    onTestFinished(() => void child.kill());
  }
  while (Date.now() < end) {
    await shop.waitForWrites(["https", ...servers], Math.min(end, Date.now() + 30_000));
    expect(await readIdentities()).toEqual(before);
  }
  for (const host of servers) expect(readFileSync(lab.host(host).skeinLog, "utf8")).not.toContain("writes hang");
  expect((await shop.findLostOrders()).lost).toEqual([]);
});
