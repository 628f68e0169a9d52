import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { asId, type NodeId } from "../../../model/shared/id.ts";
import { drainTimeoutMs, type ProxyDrainRequest, proxyDrainTimeoutMs } from "../../../model/task/drain.ts";
import { Assigner } from "../../assign/assigner.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { RouteScenario, route } from "../../plan/scenario/routes.ts";
import { DrainCoordinator } from "./drains.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

type Reply = (request: ProxyDrainRequest) => unknown;
const busy: Reply = ({ tasks }) => tasks.map(({ id }) => id);
const silent: Reply = () => new Promise(() => undefined);

/** Stops tasks on w1, two by default. The proxy on w2 replies with `w2.reply`, and all other proxies are idle. */
function stopTasks(reply: Reply, options = route("a.test"), { replicas = 3, change = "scale web 1" } = {}) {
  const scenario = new RouteScenario();
  scenario.runAll(`create web replicas=${replicas} constraint=node.hostname==w1 ${options}`.trim(), "work");
  const w2 = { reply };
  const assigner = new Assigner(() => scenario.world.state, managerFeatures);
  const queryClientOf = (node: NodeId) => ({
    supports: () => true,
    sendQuery: async (_topic: string, body: unknown) =>
      node === "w2" ? await w2.reply(body as ProxyDrainRequest) : [],
  });
  const drains = new DrainCoordinator({ assigner, queryClientOf, update: () => undefined });
  scenario.world.onApplied = (changes) => {
    assigner.onCommit(changes);
    drains.onCommit(changes);
  };
  scenario.run(change);
  const countDrainingAfter = async (ms: number): Promise<number> => {
    await vi.advanceTimersByTimeAsync(ms);
    const items = [...(assigner.getAssignments(asId("w1"))?.own.values() ?? [])];
    return items.filter((item) => item.kind === "task" && item.isDraining && item.isProxyDraining).length;
  };
  return { scenario, w2, countDrainingAfter };
}

test("finishes draining a task when the task has no requests in flight", async () => {
  const { w2, countDrainingAfter } = stopTasks(busy);
  expect(await countDrainingAfter(20_000)).toBe(2);
  const [slowest] = await new Promise<ProxyDrainRequest["tasks"]>((resolve) => {
    w2.reply = (request) => {
      resolve(request.tasks);
      return busy(request);
    };
    vi.advanceTimersByTime(500);
  });
  w2.reply = () => [slowest?.id];
  expect(await countDrainingAfter(500)).toBe(1);
  w2.reply = () => [];
  expect(await countDrainingAfter(500)).toBe(0);
});

test("times out the drain after 30 seconds when a request never finishes", async () => {
  const { countDrainingAfter } = stopTasks(busy);
  expect([await countDrainingAfter(proxyDrainTimeoutMs - 1), await countDrainingAfter(1)]).toEqual([2, 0]);
});

test.each([silent, () => ({ invalid: true })])(
  "uses the default drain timeout when a node sends no valid reply (%#)",
  async (reply) => {
    const { countDrainingAfter } = stopTasks(reply);
    expect([await countDrainingAfter(drainTimeoutMs - 1), await countDrainingAfter(1)]).toEqual([2, 0]);
  },
);

test("stops waiting for a node that is marked down", async () => {
  const { scenario, countDrainingAfter } = stopTasks(silent);
  scenario.run("kill w2");
  expect(await countDrainingAfter(500)).toBe(0);
});

test("does not query the proxies for a service without routes", async () => {
  const reply = vi.fn(busy);
  expect(await stopTasks(reply, "").countDrainingAfter(500)).toBe(0);
  expect(reply).not.toHaveBeenCalled();
});

test.each([
  [1, "update web image=web:2", 3_000],
  [1, "restart web", 3_000],
  [2, "update web image=web:2", proxyDrainTimeoutMs],
  [1, "update web image=web:2 order=start-first onfail=continue", proxyDrainTimeoutMs],
  [1, "stop web", proxyDrainTimeoutMs],
])(
  "shortens the drain only if new requests are waiting for a replacement task (%i replicas, %s)",
  async (replicas, change, ms) => {
    const { scenario, countDrainingAfter } = stopTasks(busy, `${route("a.test")} order=stop-first`, {
      replicas,
      change,
    });
    scenario.run("work");
    expect([await countDrainingAfter(ms - 1), await countDrainingAfter(1)]).toEqual([1, 0]);
  },
);
