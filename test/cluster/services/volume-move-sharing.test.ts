import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

describe.runIf(hasMountNamespaces)("moves of a volume that a stopped service shares", () => {
  const world = new VolumeCluster();
  const cli = (line: string) =>
    skein(line.split(" "), { host: `unix://${world.node("m1").socket}`, directory: world.cluster.directory });
  const run = async (line: string) => expect(await cli(line)).toMatchObject({ exitCode: 0 });
  const mount = (name: string) => ({ Type: "volume", Source: `${name}_data`, Target: `/${name}` }) as const;

  beforeAll(() => world.setUp());
  afterAll(() => world.cluster.close());

  test("rejects a move that would separate that service's volumes, and advises a move that works", async () => {
    await world.createService("web");
    await world.createService("app", {}, { container: { Mounts: [mount("web")] } });
    await run("service stop app");
    expect((await cli("service move web --to w2")).stderr).toContain("app_data would stay on w1: move app instead");
    await run("service stop web");
    await run("service move app --to w2");
    for (const name of ["web", "app"]) {
      await run(`service start --detach ${name}`);
      await world.untilRunningOn(name, "w2");
    }
  });

  test.each([
    ["pinned", "--constraint node.hostname==w1", /pinned-job .* constraints exclude w2/],
    ["bound", "--mount type=bind,src=/absent,dst=/conf,ro", /bound-job .* \/absent does not exist on w2/],
    ["hidden", "--constraint node.hostname==w1 --label com.docker.stack.namespace=bank", /service of another stack/],
  ])("leaves the %s service's data on the source (%s)", async (name, flags, error) => {
    await world.createService(name);
    await run(
      `service create -d --no-resolve-image --replicas 0 --name ${name}-job --mount src=${name}_data,dst=/data ${flags} busybox`,
    );
    expect(await cli(`service move ${name} --to w2`)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(error),
    });
    expect(await world.runningOn(name)).toEqual(["w1"]);
  });

  test("does not separate the volumes during a drain", async () => {
    await world.createService("shop", { "skein.volume-move": "on" });
    await world.createService("mail", {}, { container: { Mounts: [mount("shop")] } });
    await run("service stop mail");
    await world.setAvailability("w1", "drain");
    expect((await world.untilMoveEnds("shop")).Error).toContain("mail_data would stay on w1");
  });
});
