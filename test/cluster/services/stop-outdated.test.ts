import { afterAll, beforeAll, expect, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

const world = new VolumeCluster();
const cli = (...words: readonly string[]) =>
  skein(words, { host: `unix://${world.node("m1").socket}`, directory: world.cluster.directory });

beforeAll(() => world.setUp(), 60_000);
afterAll(() => world.cluster.close());

test("does not report a service as stopped while a task from before a held update is running", async () => {
  await world.createService("db", {}, { container: { Command: ["stubborn"], StopGracePeriod: 3_600e9 } });
  const labels = ["--label-add", "skein.release.command=migrate", "--label-add", "skein.release.wait-for=absent"];
  const update = await cli("service", "update", "--detach", "--no-resolve-image", "--env-add", "A=1", ...labels, "db");
  expect(update.exitCode, update.stderr).toBe(0);

  expect(await cli("service", "stop", "--timeout", "1s", "db")).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("not converged"),
  });
  expect(await world.runningOn("db")).toEqual(["w1"]);
});
