import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { asId, type NodeId } from "../../../model/shared/id.ts";
import { Broadcast } from "./broadcast.ts";

let clockMs = 0;
beforeEach(() => {
  clockMs = 0;
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setImmediate", "clearImmediate"] });
  vi.spyOn(performance, "now").mockImplementation(() => clockMs);
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const nodes = Array.from({ length: 250 }, (_, at) => asId<"node">(`w${at}`));

function broadcasting(): { broadcast: Broadcast; updated: NodeId[] } {
  const updated: NodeId[] = [];
  const broadcast = new Broadcast(
    () => nodes,
    (node) => updated.push(node),
  );
  return { broadcast, updated };
}

test("yields to the event loop between batches, and updates each node once", async () => {
  const { broadcast, updated } = broadcasting();
  const seen: number[] = [];
  const look = (): void => {
    seen.push(updated.length);
    if (updated.length < nodes.length) setImmediate(look);
  };
  broadcast.request("soon");
  broadcast.request("soon");
  setTimeout(look, 0);
  await vi.runAllTimersAsync();
  expect(seen).toEqual([100, 200, 250]);
  expect(updated).toEqual(nodes);
});

test("updates all nodes again when a new change arrives during a broadcast", async () => {
  const { broadcast, updated } = broadcasting();
  broadcast.request("soon");
  setTimeout(() => broadcast.request("soon"), 0);
  await vi.runAllTimersAsync();
  expect(updated).toEqual([...nodes, ...nodes]);
});

test("sends no more updates after it is stopped", async () => {
  const { broadcast, updated } = broadcasting();
  broadcast.request("soon");
  setTimeout(() => broadcast.stop(), 0);
  await vi.runAllTimersAsync();
  expect(updated).toHaveLength(100);
});
