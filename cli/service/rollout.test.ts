import { afterEach, beforeEach, expect, test } from "vitest";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";

/* A command that waits for a service takes its result from the managers. */

let cluster: Cluster;
beforeEach(async () => {
  cluster = await Cluster.start();
});
afterEach(() => cluster.stop());

const run = (line: string) => skein(line.split(" "), { host: cluster.host, now: () => 1 });

test("fails for a crash loop that the managers have counted, although the command has seen only one crash", async () => {
  cluster.pauseTasks();
  await run("service create -d --no-resolve-image --name web web:1");
  for (let crashes = 0; crashes < 4; crashes += 1) {
    cluster.play("wait 40000");
    const task = [...cluster.world.state.tasks()].find(({ desiredState }) => desiredState !== "shutdown");
    const reports = [{ taskId: task.id, state: "failed", timestamp: cluster.world.now, message: "", error: "exit 1" }];
    cluster.world.observe({ kind: "reports", nodeId: task.nodeId, reports });
  }
  expect(await run("service scale web=1")).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("service web did not converge: its tasks keep exiting"),
  });
});
