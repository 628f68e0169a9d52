import { expect, onTestFinished, test } from "vitest";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";

test.each(["worker", "-q manager"])("`join-token %s` fails for a user who may not read the token", async (line) => {
  const cluster = await Cluster.start();
  onTestFinished(() => cluster.stop());
  cluster.callAs({ name: "reader", role: "view" });
  const { exitCode, stdout, stderr } = await skein(["swarm", "join-token", ...line.split(" ")], { host: cluster.host });
  expect([exitCode, stdout, stderr]).toEqual([1, "", expect.stringContaining("requires the admin role")]);
});
