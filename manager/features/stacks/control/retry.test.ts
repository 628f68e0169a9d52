import { expect, test } from "vitest";
import { StackCluster } from "../test/cluster.ts";

test.each([{}, { other: "" }])("a deploy that adds %o ends the backoff of an unchanged service", async (added) => {
  const cluster = new StackCluster();
  const { world } = cluster;
  const listDelayed = () =>
    [...world.state.tasks()].filter(
      ({ restart, startAfter }) => restart?.attempt === attempt && startAfter > world.now,
    );
  await cluster.deploy({ web: "image=web:bad" });
  await cluster.wait(30);
  const { attempt } = [...world.state.tasks()].at(-1).restart;
  expect(listDelayed()).toHaveLength(1);
  await cluster.admin.deploy({ web: "image=web:bad", ...added });
  expect(listDelayed()).toEqual([]);
});
