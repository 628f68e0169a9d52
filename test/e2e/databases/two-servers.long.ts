import { writeFileSync } from "node:fs";
import { afterAll, expect, test } from "vitest";
import { tryGetJson } from "../../../deploy/tools/unix-http.ts";
import { until } from "../../../deploy/tools/until.ts";
import type { StandbyStatus } from "../../../model/api/volume-responses.ts";
import { engine, eventually, lab, skein } from "../harness/cluster.ts";
import { buildDatabaseImage, databaseImage } from "./image.ts";
import { query } from "./postgres-client.ts";

/* Recovers PostgreSQL from its standby copy after the only manager of two servers has lost power. */

const run = (host: string, line: string) => skein(host, ...line.split(" "));

function untilStandby(host: string, isReached: (status: StandbyStatus) => boolean): Promise<StandbyStatus> {
  return until({ what: "the standby copy", timeoutMs: 120_000, everyMs: 500 }, async () => {
    const statuses = await tryGetJson(lab.host(host).skeinSocket, "/skein/v1/standbys", 5_000);
    return (statuses as readonly StandbyStatus[] | undefined)?.find(isReached);
  });
}

afterAll(() => lab.down());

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

  await run("w1", "node rm --force m1");
  await eventually("the cleanup", async () => (await engine("w1", "volume", "ls", "-qf", "name=skein-standby")) === "");
});
