import { expect, onTestFinished, test } from "vitest";
import { Cluster } from "./cluster.ts";
import { skein } from "./session.ts";

test("skips a database with --all, and rejects it by name", async () => {
  const cluster = await Cluster.start();
  onTestFinished(() => cluster.stop());
  const run = (line: string) => skein(["service", ...line.split(" ")], { host: cluster.host });
  await run("create -d --no-resolve-image --name db --mount type=volume,src=data,dst=/data postgres:17");
  expect(await run("rebalance --all")).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining("db: skipped, because it has local volume data"),
  });
  expect(await run("rebalance db")).toMatchObject({ exitCode: 1 });
});
