import { afterAll, expect, it } from "vitest";
import { createService, SwarmLab } from "./swarm-lab.ts";
import { databaseCommand, WriteLoad, webScript } from "./write-load.ts";

/* Measures the downtime of a web server and its database during the takeover of a Docker Swarm. */

const lab = new SwarmLab(process.env["SKEIN_LAB"] ?? "takeov", { managers: 1, workers: 0 });
let load: WriteLoad | undefined;

afterAll(async () => {
  await load?.stop();
  await lab.stop();
});

it("loses no acknowledged write", async () => {
  await lab.startSwarm("30s");
  const services = {
    db: createService("redis:7", `exec ${databaseCommand}`, { volumes: ["db:/data"] }),
    web: createService("redis:7", webScript, { init: true, ports: [{ target: 80, published: 8080, mode: "host" }] }),
  };
  const file = JSON.stringify({ version: "3.8", services, volumes: { db: {} } });
  await lab.sh("m1", "docker stack deploy --resolve-image never -c - shop", file);
  load = new WriteLoad((argv) => lab.spawn(`exec ${argv.join(" ")}`), `${lab.plan("m1").address}:8080`);
  const downtimeMs = await load.measureDowntime(async () => {
    const { code, output } = await lab.takeOver("start bob@m1");
    expect(code, output).toBe(0);
  });
  console.log(`downtime of the takeover: ${downtimeMs} ms`);
  const { acknowledged } = load;
  const stored = await lab.sh("m1", "docker exec $(docker ps --quiet --filter name=shop_db) redis-cli lrange log 0 -1");
  expect(stored.split("\n")).toEqual(expect.arrayContaining([...acknowledged]));
});
