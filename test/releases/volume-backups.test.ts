import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { until } from "../cluster/harness/cluster.ts";
import { VolumeCluster } from "../cluster/harness/volume-cluster.ts";
import { extractFixture, releases, releasesWithoutBackups } from "./fixture.ts";

test.each(releases.filter((release) => !releasesWithoutBackups.includes(release)))(
  "restores a volume backup of release %s into a new cluster",
  async (release) => {
    const world = new VolumeCluster();
    onTestFinished(() => world.cluster.close());
    const { directory } = world.cluster;
    const { backupKey } = extractFixture(release, directory, ["target"]);
    const post = async (path: string, body: object) => {
      const reply = await world.request("POST", path, body);
      expect(reply.status, reply.body.message).toBeLessThan(300);
      return reply.body;
    };
    await world.start("w1");
    await post("/swarm/init", {});
    await until("the node", async () => (await world.request("GET", "/nodes")).body[0]?.Status.State === "ready");
    await post("/skein/v1/backups/targets", { Name: "disk", URL: join(directory, "target"), Key: backupKey });
    await world.createService("saved", { "skein.backup.to": "disk" });
    const rows = world.path("w1", "saved_data", "rows");
    expect(existsSync(rows)).toBe(false);

    const { Runs } = await post("/skein/v1/services/saved/restore?accept=*", {});
    const run = await until("the restore to end", async () => {
      const { body } = await world.request("GET", `/skein/v1/backups/runs/${Runs[0]}`);
      return body.EndedAt !== undefined && body;
    });
    expect(run.State, run.Error).toBe("complete");
    expect(readFileSync(rows, "utf8")).toBe("saved");
  },
);
