import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import { until } from "../../../deploy/tools/until.ts";
import type { StandbyStatus } from "../../../model/api/volume-responses.ts";
import { prepareShopImages } from "../../docs/shop-images.ts";
import { engine, eventually, lab, root, skein, splitLines } from "../harness/cluster.ts";
import { buildDatabaseImage, databaseImage } from "./image.ts";
import { OrderClient } from "./order-client.ts";
import { execInService, query } from "./postgres-client.ts";

/* Recovers the shop and PostgreSQL from standby copies after the leader of two servers has lost power. */

const run = (host: string, line: string) => skein(host, ...line.split(" "));

function untilStandby(host: string, isReached: (status: StandbyStatus) => boolean): Promise<StandbyStatus> {
  return until({ what: "the standby copy", timeoutMs: 120_000, everyMs: 500 }, async () => {
    const statuses = await tryGetJson(lab.host(host).skeinSocket, "/skein/v1/standbys", 5_000);
    return (statuses as readonly StandbyStatus[] | undefined)?.find(isReached);
  });
}

/** Only m1 has the base image of the build, so w1 must get the shop's image from the image store. */
async function deployShop(): Promise<void> {
  const directory = mkdtempSync(`${tmpdir()}/skein-shop-`);
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const sh = async (host: string, script: string): Promise<void> => {
    const { engineSocket, skeinSocket } = lab.host(host);
    const setup = `export DOCKER_HOST=unix://${engineSocket} SKEIN_HOST=unix://${skeinSocket}; cd ${directory}`;
    const { code, stdout, stderr } = await lab.exec(host, ["sh", "-ec", `${setup}\n${script}`]);
    expect(code, `${stdout}${stderr}`).toBe(0);
  };
  const images = await prepareShopImages();
  await Promise.all([sh("m1", images), sh("w1", images.replace(/^.*python.*$/gm, ""))]);
  await sh(
    "m1",
    `cp -r ${root}/deploy/examples/shop shop; mkdir backups
    skein backup target add --allow-local offsite $PWD/backups
    skein node update --availability pause w1
    cd shop; SKEIN_BUILD_HOST=$DOCKER_HOST SHOP_HOST=shop.test SHOP_TLS=internal DB_PASSWORD=secret skein stack deploy
    skein node update --availability active w1`,
  );
}

function untilManagers(host: string, expected: RegExp): Promise<boolean> {
  const list = () => skein(host, "node", "ls", "--format", "{{.Hostname}} {{.Status}} {{.ManagerStatus}}");
  return eventually(`the managers ${expected}`, async () =>
    expected.test(
      splitLines(await list())
        .sort()
        .join(),
    ),
  );
}

afterAll(() => lab.down());

test("keeps every order of the new database when the first server returns after `swarm failover`", async () => {
  await lab.down();
  await lab.up({ managers: 1, workers: 1, agents: true, images: [] });
  await run("m1", "node promote --no-vote w1");
  await untilManagers("m1", /^m1 Ready Leader,w1 Ready Reachable \(no vote\)$/);
  await deployShop();
  const client = new OrderClient(["m1", "w1"]);
  onTestFinished(() => client.stop());
  const { confirmedAt: loadedAt } = await client.waitForOrder("w1", 0);
  await untilStandby("m1", ({ Copy }) => Date.parse(Copy?.CapturedAt ?? "") > loadedAt);

  await lab.kill("m1");
  const lostAt = Date.now();
  await expect(run("w1", "node ls")).rejects.toThrow("skein swarm failover");
  const commandAt = Date.now();
  const output = await run("w1", "swarm failover --yes");
  console.log(output);
  const { confirmedAt } = await client.waitForOrder("w1", lostAt);
  console.log(`from "skein swarm failover" to the first order: ${((confirmedAt - commandAt) / 1_000).toFixed(1)} s`);
  const capturedAt = Date.parse(/The standby copy on w1 is from (\S+) \(.* old\)/.exec(output)?.[1] ?? "");
  expect(capturedAt).toBeGreaterThan(loadedAt);

  const bootedAt = Date.now();
  await lab.start("m1");
  await untilManagers("w1", /^m1 Ready Reachable \(no vote\),w1 Ready Leader$/);
  await untilManagers("m1", /^m1 Ready Reachable \(no vote\),w1 Ready Leader$/);
  await client.waitForOrder("m1", bootedAt);
  await untilStandby("w1", ({ Target, Copy }) => Target?.Hostname === "m1" && Copy !== undefined);
  await client.stop();

  const psql = ["psql", "-U", "postgres", "-Atc", "select item from orders"];
  const stored = new Set(splitLines(await execInService("w1", "shop_db", ...psql)));
  const required = client.orders.filter((order) => order.confirmedAt < capturedAt || order.sentAt > lostAt);
  expect(required.filter(({ item }) => !stored.has(item))).toEqual([]);
  const starts = ["--filter", "event=start", "--format", "{{.Actor.Attributes.name}}"];
  const period = ["--since", `${Math.floor(bootedAt / 1_000)}`, "--until", `${Math.floor(Date.now() / 1_000)}`];
  expect(await engine("m1", "events", ...period, ...starts)).not.toContain("shop_db");
  expect(await run("w1", "volume ls --no-size --node m1")).toMatch(/shop_data .*old copy/);
  const live = `curl -sN --unix-socket ${lab.host("w1").skeinSocket} --max-time 10 http://localhost/skein/v1/live`;
  expect((await lab.exec("w1", live.split(" "))).stdout).toContain("The replaced manager m1 has rejoined");
}, 900_000);

test("recovers the newest copies, whether or not the state backup has a record of them", async () => {
  await lab.down();
  await lab.up({ managers: 1, workers: 1, agents: true, images: [await buildDatabaseImage()] });
  const services = ["known", "unknown"];
  const [backup, key] = ["swarm.age", "backup.key"].map((name) => `${lab.host("w1").stateDirectory}/${name}`);
  await run("m1", "node update --availability pause w1");
  for (const name of services) {
    const options = `--name ${name} --mount src=${name},dst=/data --update-monitor 1s`;
    await run("m1", `service create -q --no-resolve-image ${options} ${databaseImage} start-postgres`);
    await query("m1", name, "create table orders (id int)");
  }
  await run("m1", "node update --availability active w1");
  const enable = (name: string) =>
    run("m1", `service update -d --no-resolve-image --label-add skein.standby=10s ${name}`);
  await enable("known");
  await untilStandby("m1", ({ Copy }) => Copy !== undefined);
  writeFileSync(`${key}`, await run("m1", `swarm backup ${backup}`));
  await enable("unknown");
  for (const name of services) await query("m1", name, "insert into orders select generate_series(1, 100)");
  const writtenAt = Date.now();
  const isRecent = ({ Copy }: StandbyStatus): boolean => Date.parse(Copy?.CapturedAt ?? "") > writtenAt;
  for (const name of services) await untilStandby("m1", (status) => status.ServiceName === name && isRecent(status));
  const oldId = await run("m1", "node inspect --format {{.ID}} w1");

  await lab.kill("m1");
  await run("w1", "swarm leave");
  await run("w1", `swarm restore --advertise-addr ${lab.host("w1").address} --key-file ${key} ${backup}`);
  await untilStandby("w1", (status) => status.IsSourceLost && status.Obstacle === undefined && isRecent(status));
  await run("w1", `node rm ${oldId}`);
  await run("w1", "service failover --yes --quiet known");
  const advice = /"skein (service failover unknown [^"]+)"/.exec(await run("w1", "service explain unknown"))?.[1];
  await run("w1", `${advice} --yes --quiet`);
  for (const name of services) expect(await query("w1", name, "select count(*) from orders")).toBe("100");

  await run("w1", "node rm --force --yes m1");
  await eventually("the cleanup", async () => (await engine("w1", "volume", "ls", "-qf", "name=skein-standby")) === "");
});
