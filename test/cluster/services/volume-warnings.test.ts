import { writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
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

test("warns about an external volume only if no node has it", async () => {
  expect(await previewWithVolume({ external: true, name: "typo" })).toContain("external volume typo");
  expect(await previewWithVolume({ external: true, name: "db_data" })).not.toContain("external volume");
  expect(await previewWithVolume({ name: "new" })).toBe("");
});

test("warns if a container of Docker Compose still mounts a volume", async () => {
  expect(await previewWithVolume({ name: "db_data" })).not.toContain("also mounts");
  const { engine } = world.node("w1");
  const volume = assertPresent(await engine.volume("db_data"), "the volume");
  const users = volume.users.map((user) => ({ ...user, name: "old-db-1" }));
  const spy = vi.spyOn(engine, "volume").mockResolvedValue({ ...volume, users });
  expect(await previewWithVolume({ name: "db_data" })).toContain("old-db-1 on w1 also mounts volume db_data");
  spy.mockRestore();
});

test("service scale warns that the new replica gets an empty volume", async () => {
  expect(await getWarnings("service scale -d db=2")).toContain("empty volume db_data");
});
