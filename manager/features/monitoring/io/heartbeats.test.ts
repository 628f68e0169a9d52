import { expect, test, vi } from "vitest";
import { restoreOnNewManager } from "../../../control/test/restore.ts";
import { VirtualLeader } from "../../../io/controller/test/virtual-leader.ts";
import { ScenarioRunner } from "../../../plan/scenario/runner.ts";
import { createAlertController } from "./alerts.ts";
import { createHeartbeatController } from "./heartbeats.ts";

const alert = { url: "http://127.0.0.1/ping", format: "heartbeat" } as const;

function setUp() {
  const runner = new ScenarioRunner();
  const { world } = runner;
  world.mustRun({ kind: "addAlert", alert });
  const post = vi.fn(async () => undefined);
  const elect = (): VirtualLeader =>
    new VirtualLeader(world, (port) => [
      createHeartbeatController({ ...port, post }),
      createAlertController({
        ...port,
        post,
        findProblems: () => [],
        findNotices: () => [],
        readTaskOutput: async () => [],
      }),
    ]);
  return { runner, world, post, elect };
}

test("sends one request a minute and no messages, until leadership is lost", async () => {
  const { world, post, elect } = setUp();
  const [leader, { index }] = [elect(), world.state];
  await leader.clock.advance(150_000);
  leader.stop();
  await leader.clock.advance(150_000);
  expect([post.mock.calls.length, world.state.index]).toEqual([3, index + 1]);
  expect(post).toHaveBeenLastCalledWith({ method: "GET", url: alert.url, headers: {}, body: "" }, expect.anything());
});

test("records a failure, and retries before the next minute", async () => {
  const { world, post, elect } = setUp();
  post.mockRejectedValueOnce(new Error("status 500"));
  const { clock } = elect();
  await clock.advance(0);
  expect([...world.state.alerts()][0]?.failure).toBe("status 500");
  await clock.advance(15_000);
  expect([...world.state.alerts()][0]?.failure).toBeUndefined();
});

test("sends nothing from a restored cluster until it is resumed", async () => {
  const { world, post, elect } = setUp();
  restoreOnNewManager(world);
  const { clock } = elect();
  await clock.advance(150_000);
  expect(post).not.toHaveBeenCalled();
  world.mustRun({ kind: "resumeSchedules" });
  await clock.advance(0);
  expect(post).toHaveBeenCalledOnce();
});

test.each([
  ["the leader's node is down", ["nodes w1", "kill m1"], ["revive m1"]],
  ["the only node's runtime hangs", ["describe m1 hang=stuck", "wait 10000"], ["describe m1 hang="]],
  [
    "the leader is drained, and its only worker is down",
    ["nodes w1", "availability m1 drain", "kill w1"],
    ["revive w1"],
  ],
])("sends nothing while %s", async (_, fault, repair) => {
  const { runner, post, elect } = setUp();
  const { clock } = elect();
  await clock.advance(0);
  post.mockClear();
  for (const line of fault) runner.run(line);
  await clock.advance(150_000);
  expect(post).not.toHaveBeenCalled();
  for (const line of repair) runner.run(line);
  await clock.advance(0);
  expect(post).toHaveBeenCalledOnce();
});

test("rejects a URL with both purposes", () => {
  expect(() => setUp().world.mustRun({ kind: "addAlert", alert: { ...alert, format: "json" } })).toThrow(
    "already receives heartbeats",
  );
});

test("continues on a full disk, except while the disk keeps a replica from starting", async () => {
  const { runner, post, elect } = setUp();
  const { clock } = elect();
  const countRequests = async (...lines: string[]): Promise<number> => {
    for (const line of lines) runner.run(line);
    post.mockClear();
    await clock.advance(60_000);
    return post.mock.calls.length;
  };
  expect(await countRequests("describe m1 full=/var/lib/docker", "create app replicas=1")).toBeGreaterThan(0);
  expect(await countRequests("nospace app.1a")).toBe(0);
  expect(await countRequests("wait 5000", "work")).toBeGreaterThan(0);
});
