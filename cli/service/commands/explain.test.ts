import { expect, it, onTestFinished } from "vitest";
import { Cluster } from "../../test/cluster.ts";
import { skein } from "../../test/session.ts";

it("names the restart limit only after a slot has reached it", async () => {
  const cluster = await Cluster.start();
  onTestFinished(() => cluster.stop());
  const explain = async () => (await skein(["service", "explain", "api"], { host: cluster.host })).stdout;
  for (const line of ["create api restart=on-failure:0:1", "work", "report api.1a=failed:1", "work"])
    cluster.play(line);
  expect(await explain()).not.toContain("restart");
  cluster.play("report api.1b=failed:1");
  expect(await explain()).toContain(
    "slot 1 is not restarted, because it has reached its restart limit (max_attempts: 1)",
  );
  await skein(["service", "restart", "api"], { host: cluster.host });
  expect(await explain()).not.toContain("restart");
});
