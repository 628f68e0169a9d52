import { expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";
import { withDeadline } from "./node-operations.ts";
import { VirtualClock } from "./test/virtual-clock.ts";

test("aborts an operation only after the node has stopped making progress", async () => {
  const { state } = new TestLeader();
  const clock = new VirtualClock({ now: 0 });
  const { signal } = new AbortController();
  let [progress, isAborted] = [0, false];
  const deadline = { ms: 60_000, signal, readProgress: async () => String(Math.min(20, ++progress)) };
  const result = withDeadline({ view: () => state, clock }, asId("m1"), deadline, (inner) => {
    inner.addEventListener("abort", () => (isAborted = true));
    return new Promise(() => undefined);
  }).catch((error: Error) => error.message);
  await clock.advance(250_000);
  expect(isAborted).toBe(false);
  await clock.advance(10_000);
  expect(await result).toContain("node m1 made no progress for 1m");
  expect(isAborted).toBe(true);
});
