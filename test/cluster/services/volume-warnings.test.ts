import { writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

const world = new VolumeCluster();
const engineApi = new FakeEngine();

beforeAll(async () => {
  await world.setUp();
  await engineApi.listen(world.node("m1").engineSocket);
  await world.createService("db");
});
afterAll(async () => {
  await world.cluster.close();
  await engineApi.close();
});

async function getWarnings(line: string): Promise<string> {
  const { directory } = world.cluster;
  const { exitCode, stderr } = await skein(line.split(" "), { host: `unix://${world.node("m1").socket}`, directory });
  expect(exitCode, stderr).toBe(0);
  return stderr;
}

function previewWithVolume(data: object): Promise<string> {
  const file = { services: { app: { image: "busybox", volumes: ["data:/data"] } }, volumes: { data } };
  writeFileSync(`${world.cluster.directory}/compose.yml`, JSON.stringify(file));
  return getWarnings("stack deploy --dry-run --resolve-image=never shop");
}

test("rejects an external volume only if no node has it", async () => {
  await expect(previewWithVolume({ external: true, name: "typo" })).rejects.toThrow("external volume typo");
  expect(await previewWithVolume({ external: true, name: "db_data" })).not.toContain("external volume");
  expect(await previewWithVolume({ name: "new" })).toBe("");
});
