import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { isDeletedCopy } from "../../../model/volume/copy-state.ts";
import { StandbyTarget } from "../../../worker/features/standby/target.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { until } from "../harness/cluster.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

/* Uses standby copies after the loss of the whole cluster state. Each test continues the previous one. */

describe.runIf(hasMountNamespaces)("standby copies that nodes report", () => {
  const world = new VolumeCluster();
  const cli = (node: string, line: string) =>
    skein(line.split(" "), { host: `unix://${world.node(node).socket}`, directory: world.cluster.directory });
  const run = async (node: string, line: string): Promise<string> => {
    const { exitCode, stdout, stderr } = await cli(node, line);
    expect(exitCode, stderr).toBe(0);
    return stdout + stderr;
  };
  const untilListed = (node: string, pattern: RegExp) =>
    until(`${pattern} in the list`, async () => pattern.exec(await run(node, "volume ls"))?.[1]);
  const findKept = (volume: string) =>
    untilListed("w2", new RegExp(`(skein-standby-\\w+) +w2 +kept copy of ${volume}`));
  const read = (volume: string) => readFileSync(world.path("w2", volume, "file"), "utf8");
  const create = "service create -d --no-resolve-image --update-monitor 100ms";

  beforeAll(async () => {
    await world.setUp();
    for (const name of ["w1", "w2"]) world.node(name).engine.images.add("busybox:latest");
    for (const name of ["db", "cache", "plain"]) await world.createService(name);
  }, 60_000);
  afterAll(() => world.cluster.close());

  test("copies a volume that a sidecar reads, and lists the copy and the snapshot", async () => {
    writeFileSync(world.path("w1", "db_data", "file"), "original");
    await run("m1", `${create} --name web --mount src=db_data,dst=/data,readonly busybox`);
    await world.untilRunningOn("web", "w1");
    for (const name of ["db", "cache"])
      await run("m1", `service update -d --no-resolve-image --label-add skein.standby=1h ${name}`);
    await untilListed("m1", /(cache_data) +w2 +standby \(\w+ old\)/);
    await untilListed("m1", /(db_data) +w2 +standby \(\w+ old\).* 8B/);
    expect(await run("m1", "volume ls -q --node w2")).toBe("");
    const name = await untilListed("m1", /(skein-standby-\w+) +w1 +snapshot of db_data/);
    expect((await cli("m1", `volume rm --yes --node w2 ${name}`)).stderr).toContain(
      "belongs to a current standby copy",
    );
  });

  test.each(["use", "rm", "forget"])("names the failover when volume %s is given a standby copy", async (action) => {
    expect((await cli("m1", `volume ${action} db_data --node w2`)).stderr).toContain('"skein service failover db"');
  });

  test("names the services that a node failover leaves behind", async () => {
    const { stderr } = await cli("m1", "node failover --dry-run w1");
    expect(stderr.match(/\w+ stays on w1/g)).toEqual(["plain stays on w1"]);
  });

  test("deletes the snapshots and keeps the copies when the hosts form new clusters", async () => {
    for (const node of ["w1", "w2"]) {
      await run(node, "swarm leave --force");
      await world.node(node).request("POST", "/swarm/init", {});
    }
    const name = await findKept("db_data");
    await until("the snapshot to be deleted", async () => !existsSync(world.path("w1", name)));
    expect(await run("w2", `${create} --name db --mount src=db_data,dst=/data busybox`)).toContain(
      "skein service failover db --copy",
    );
    await untilListed("w2", /(db_data) +w2 +in use/);
    writeFileSync(world.path("w2", "db_data", "file"), "started over");
  });

  test("changes nothing in a dry run, without confirmation, or for the wrong copy", async () => {
    const command = `service failover db --copy ${await findKept("db_data")}`;
    expect(await run("w2", `${command} --dry-run`)).toContain("db.1 stops, and switches to the copy on w2");
    expect((await cli("w2", command)).stderr).toContain("--yes");
    expect((await cli("w2", "service failover db -y --copy nothing")).stderr).toContain("not found");
    expect((await cli("w2", `service failover db -y --copy ${await findKept("cache_data")}`)).stderr).toContain(
      "other volumes",
    );
    expect(read("db_data")).toBe("started over");
  });

  test("returns to the current data when a switch in place fails after the files were installed", async () => {
    const { engine, node } = world.node("w2");
    const untilReported = (description, check) =>
      until(description, async () => [...node.presumedLeader().manager.view().volumesNamed("db_data")].some(check));
    // If the leader knows of no data before the switch, it asks the user to confirm the restored files.
    await untilReported("the report of the current data", ({ content }) => content === "data");
    const { install } = StandbyTarget.prototype;
    vi.spyOn(StandbyTarget.prototype, "install").mockImplementationOnce(async function (this: StandbyTarget, ...args) {
      await install.apply(this, args);
      await engine.volumeStore.writeMark("db_data", { at: 1 });
      // The leader repeats the step after an interruption.
      await install.apply(this, args);
      engine.volumeStore.recheck("db_data");
      const installed = await engine.volumeStore.find("db_data");
      await untilReported(
        "the report of the installed volume",
        (copy) => copy.directoryId === installed.directoryId && copy.content === "data",
      );
      // On a slow node, the leader also learns that the revert has removed the volume.
      const removeVolume = engine.removeVolume.bind(engine);
      vi.spyOn(engine, "removeVolume").mockImplementationOnce(async (name) => {
        await removeVolume(name);
        await untilReported("the report without the volume", isDeletedCopy);
      });
      throw new Error("injected failure");
    });
    expect((await cli("w2", `service failover db -y --copy ${await findKept("db_data")}`)).stderr).toContain(
      "injected failure",
    );
    await until("the restart", async () => (await world.runningOn("db")).includes("w2"));
    expect(read("db_data")).toBe("started over");
  });

  test("switches to the selected copy in place, and keeps the replaced data", async () => {
    const output = await run("w2", `service failover db -y --copy ${await findKept("db_data")}`);
    expect([read("db_data"), read(`${/db_data\.before-\w+/.exec(output)}`)]).toEqual(["original", "started over"]);
  });

  test("removes a kept copy", async () => {
    const name = await findKept("cache_data");
    await run("w2", `volume rm --dry-run --node w2 ${name}`);
    await run("w2", `volume rm --yes --node w2 ${name}`);
    await until("the copy to be deleted", async () => !existsSync(world.path("w2", name)));
  });
});
