import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { hasMountNamespaces } from "../../runner/host.ts";
import { type TestNode, until } from "../harness/cluster.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

describe.runIf(hasMountNamespaces)("a state restore from before a volume changed nodes", () => {
  test("waits for a choice, even if the old node connects first and was down at the time of the change", async () => {
    const world = new VolumeCluster();
    onTestFinished(() => world.cluster.close());
    const { directory } = world.cluster;
    const run = async ({ socket }: TestNode, ...words: string[]) => {
      const { stdout, stderr, exitCode } = await skein(words, { host: `unix://${socket}`, directory });
      expect(exitCode, stderr).toBe(0);
      return stdout;
    };
    await world.setUp();
    const [manager, source, target] = [world.node("m1"), world.node("w1"), world.node("w2")];
    for (const name of ["moved", "recovered"]) await world.createService(name);
    writeFileSync(join(directory, "key"), await run(manager, "swarm", "backup", "swarm.age"));

    // The source never stores the second mark, like a node that has failed.
    const store = source.engine.volumeStore;
    const writeMark = store.writeMark.bind(store);
    store.writeMark = async (name, mark) => (name === "recovered_data" ? undefined : writeMark(name, mark));
    for (const name of ["moved", "recovered"]) {
      await world.move(name, "w2");
      await until("the target's mark", async () => (await target.engine.volumeStore.find(`${name}_data`))?.mark);
    }
    await until("the source's mark", async () => (await store.find("moved_data"))?.mark);
    const countStarts = () => source.engine.calls.filter((call) => call.startsWith("start")).length;
    const starts = countStarts();

    await manager.stop();
    const restored = await world.cluster.start("r1");
    await run(restored, "swarm", "restore", "--key-file", "key", "swarm.age");
    const untilReason = (service: string, text: string) =>
      until(text, async () => (await run(restored, "service", "ps", "--no-trunc", service)).includes(text));
    await run(restored, "node", "rm", "--force", "--yes", "m1");
    await run(source, "swarm", "reconnect", restored.address);
    await untilReason("recovered", "waiting for a volume report from w2");
    await run(target, "swarm", "reconnect", restored.address);
    for (const name of ["moved", "recovered"]) await untilReason(name, `run "skein volume use ${name}_data --node w2"`);
    expect(countStarts()).toBe(starts);

    await run(restored, "volume", "use", "moved_data", "--node", "w2");
    await until("the task to run on w2", async () =>
      /w2 +Running +Running/.test(await run(restored, "service", "ps", "moved")),
    );
  });
});
