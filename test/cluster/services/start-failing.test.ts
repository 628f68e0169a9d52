import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

const world = new VolumeCluster();

const runService = (line: string) =>
  skein(["service", ...line.split(" ")], { host: `unix://${world.node("m1").socket}` });

beforeAll(async () => {
  await world.setUp();
  for (const { engine } of [world.node("w1"), world.node("w2")]) {
    engine.images.add("busybox:latest");
    const start = engine.start.bind(engine);
    vi.spyOn(engine, "start").mockImplementation(async (id) => {
      await start(id);
      const [name = ""] = [...engine.containers].find(([, container]) => container.id === id) ?? [];
      if (engine.plans.get(name)?.spec.ContainerSpec.Env?.includes("CRASH=1") !== true) return;
      // The managers wait a minute, in case the application only needs its database.
      world.cluster.skipWallTime(20_000);
      engine.exit(name, 1);
    });
  }
}, 60_000);
afterAll(() => world.cluster.close());

test.each([
  ["any", "tasks keep exiting"],
  ["none", "non-zero exit (1)"],
])(
  "`service start` fails after a bad update of a stopped service with restart condition %s",
  async (name, reason) => {
    const policy = `--restart-condition ${name} --restart-delay 100ms --update-failure-action rollback`;
    for (const line of [
      `create --no-resolve-image ${policy} --name ${name} busybox`,
      `stop ${name}`,
      `update --no-resolve-image --env-add CRASH=1 ${name}`,
    ]) {
      const { exitCode, stderr } = await runService(line);
      expect(exitCode, `${line}: ${stderr}`).toBe(0);
    }
    expect(await runService(`start ${name}`)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(reason) });
    expect(await runService(`rollback ${name}`)).toMatchObject({ exitCode: 0 });
    expect(await world.runningOn(name)).toHaveLength(1);
  },
  60_000,
);
