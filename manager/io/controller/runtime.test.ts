import { beforeEach, expect, test, vi } from "vitest";
import { abortable } from "../../../base/io/abortable.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";
import { type Controller, type Job, type LeaderPort, type Plan, planLazily, runWithTimeout } from "./controller.ts";
import { VirtualLeader } from "./test/virtual-leader.ts";

let world: TestLeader;
let leader: VirtualLeader;
let port: LeaderPort;
/** The plan that the default controller returns. */
let plan: Plan;
let plannedAt: number[];
let runs: { readonly at: number; readonly signal: AbortSignal }[];

beforeEach(() => {
  world = new TestLeader();
  [plan, plannedAt, runs] = [{ jobs: [] }, [], []];
});

async function start(controller: Partial<Controller> = {}): Promise<void> {
  const getPlan = (): Plan => {
    plannedAt.push(port.clock.monotonic());
    return plan;
  };
  leader = new VirtualLeader(world, (leaderPort) => {
    port = leaderPort;
    return [{ name: "test", watches: ({ table }) => table === "secret", plan: getPlan, ...controller }];
  });
  await leader.clock.advance(0);
}

function createJob(work: (signal: AbortSignal) => unknown, more: Partial<Job> = {}): Job {
  const run = async (signal: AbortSignal): Promise<void> => {
    runs.push({ at: port.clock.monotonic(), signal });
    await work(signal);
  };
  return { key: "job", failure: "failed", run, ...more };
}

function commit(kind: "createSecret" | "createConfig" = "createSecret"): void {
  world.mustRun({ kind, spec: { Name: `name${world.state.index}`, Labels: {}, Data: "YQ==" } });
}

async function replan(jobs: readonly Job[]): Promise<void> {
  plan = { jobs };
  commit();
  await leader.clock.advance(0);
}

const hang = (): Promise<never> => new Promise(() => undefined);
const fail = (): Promise<never> => Promise.reject(new Error("disk full"));
const getRunTimes = (): readonly number[] => runs.map(({ at }) => at);
const getAborted = (): readonly boolean[] => runs.map(({ signal }) => signal.aborted);

test("plans at the start and after watched changes, and has no timer while idle", async () => {
  await start();
  commit("createConfig");
  await leader.clock.advance(3_600_000);
  expect([plannedAt, leader.clock.timerCount]).toEqual([[0], 0]);
  commit();
  commit();
  expect(plannedAt).toHaveLength(1);
  await leader.clock.advance(0);
  expect(plannedAt).toEqual([0, 3_600_000]);
});

test("plans at the requested time, and cancels the timer when a later plan requests none", async () => {
  plan = { jobs: [], wakeAt: world.now + 500 };
  await start();
  plan = { jobs: [], wakeAt: world.now + 900 };
  await leader.clock.advance(600);
  await replan([]);
  expect([plannedAt, leader.clock.timerCount]).toEqual([[0, 500, 600], 0]);
});

test("notices a jump of the wall clock within a minute", async () => {
  plan = { jobs: [], wakeAt: world.now + 86_400_000 };
  await start();
  world.now += 86_400_000;
  await leader.clock.advance(60_000);
  expect(plannedAt).toEqual([0, 60_000]);
});

test("runs only one job per key, and lets a job finish when it is no longer listed", async () => {
  const job = createJob((signal) => port.clock.sleep(1_000, signal).then(() => commit("createConfig")));
  await start();
  for (const jobs of [[job, job], [job], []]) await replan(jobs);
  await leader.clock.advance(1_000);
  expect([getAborted(), plannedAt.at(-1), leader.clock.timerCount]).toEqual([[false], 1_000, 0]);
});

test("runs a listed job again at once after a commit, and after a delay if nothing was committed", async () => {
  plan = { jobs: [createJob(() => runs.length < 3 && commit("createConfig"))] };
  await start();
  await leader.clock.advance(250);
  expect(getRunTimes()).toEqual([0, 0, 0, 100, 200]);
});

test("retries a failed job after its delay, even if the state changes, and only while the job is listed", async () => {
  const job = createJob(fail, { getRetryMs: () => 2_000, logFields: { id: 1 } });
  await start();
  await replan([job]);
  await replan([job]);
  await leader.clock.advance(2_000);
  await replan([]);
  await leader.clock.advance(60_000);
  expect(getRunTimes()).toEqual([0, 2_000]);
  expect(leader.logs[0]).toEqual({ message: "failed", fields: { id: 1, error: "disk full" } });
});

test("repeats a job until it is no longer listed, and plans after each run", async () => {
  plan = { jobs: [createJob(() => undefined, { repeatMs: 1_000 })] };
  await start();
  await leader.clock.advance(1_500);
  plan = { jobs: [] };
  await leader.clock.advance(60_000);
  expect([getRunTimes(), leader.clock.timerCount]).toEqual([[0, 1_000, 2_000], 0]);
});

test("logs the error of a repeating job once, until a run succeeds", async () => {
  plan = { jobs: [createJob(() => runs.length === 3 || fail(), { repeatMs: 10 })] };
  await start();
  await leader.clock.advance(11_000);
  expect([getRunTimes(), leader.logs.length]).toEqual([[0, 5_000, 10_000, 10_010], 2]);
});

test("restarts a repeating job that is listed again before its aborted run has ended", async () => {
  const slow = Promise.withResolvers<void>();
  const job = createJob(() => (runs.length === 1 ? slow.promise : hang()), { repeatMs: 10 });
  await start();
  for (const jobs of [[job], [], [job]]) await replan(jobs);
  slow.reject(new Error("aborted"));
  await leader.clock.advance(60_000);
  await replan([job]);
  expect([getAborted(), leader.logs]).toEqual([[true, false], []]);
});

test("keeps the jobs running and plans again when planning throws", async () => {
  const getPlan = vi.fn((): Plan => ({ jobs: [createJob(hang, { repeatMs: 10 })] }));
  const throwError = (): never => {
    throw new Error("invalid row");
  };
  await start({ plan: getPlan, watches: throwError });
  getPlan.mockImplementationOnce(throwError);
  commit();
  await leader.clock.advance(5_000);
  expect([getPlan.mock.calls.length, getAborted()]).toEqual([3, [false]]);
  expect(leader.logs).toMatchObject([{ fields: { controller: "test", error: "invalid row" } }]);
});

test("aborts all jobs and timers when leadership is lost", async () => {
  const sleep = (signal: AbortSignal): Promise<void> => port.clock.sleep(1_000, signal);
  plan = { jobs: [createJob(sleep), createJob(sleep, { key: "poll", repeatMs: 10 })], wakeAt: world.now + 500 };
  await start({ planNode: () => ({ jobs: [createJob(sleep)] }) });
  leader.setSession("m1", undefined);
  await leader.clock.advance(0);
  commit();
  leader.stop();
  leader.setSession("w1", undefined);
  await leader.clock.advance(0);
  expect(runs.map(({ signal }) => signal.reason)).toEqual(Array(3).fill(port.signal.reason));
  expect([plannedAt.length, leader.clock.timerCount, leader.logs, leader.listeners.size]).toEqual([1, 0, [], 0]);
});

test("plans only the node whose session has changed, and moves its long poll to the new session", async () => {
  const planned: string[] = [];
  await start({
    watches: ({ table, id }) => table === "node" && id === "w2",
    planNode: (nodeId) => {
      planned.push(nodeId);
      const key = port.queryClientOf(nodeId);
      return { jobs: key === undefined ? [] : [createJob(hang, { key, repeatMs: 10 })] };
    },
  });
  for (const event of ["+w1", "+w2", "+w1", "-w2", "+w2"]) {
    leader.setSession(event.slice(1), event.startsWith("+") ? { supports: () => true, sendQuery: hang } : undefined);
    await leader.clock.advance(0);
  }
  expect([planned, plannedAt.length]).toEqual([["w1", "w2", "w1", "w2", "w2"], 4]);
  expect(getAborted()).toEqual([true, true, false, false]);
});

test("loads a planner once, and only when it is needed", async () => {
  const load = vi.fn(async () => () => ({ jobs: [createJob(hang)] }));
  await start({ plan: planLazily((view) => [...view.secrets()].length > 0, load) });
  expect(load).not.toHaveBeenCalled();
  await replan([]);
  expect(getRunTimes()).toEqual([0]);
  await leader.clock.advance(1_000);
  expect(load).toHaveBeenCalledOnce();
});

test("times out slow work on the injected clock, and leaves no timer after fast work", async () => {
  await start();
  const run = (work: Promise<string>): Promise<string> =>
    runWithTimeout(port.clock, 100, port.signal, (signal) => abortable(work, signal)).catch(({ name }) => name);
  expect([await run(Promise.resolve("done")), leader.clock.timerCount]).toEqual(["done", 0]);
  const slow = run(hang());
  await leader.clock.advance(100);
  expect(await slow).toBe("TimeoutError");
});

test("plans nothing until a clock jump has been recorded", async () => {
  await start();
  let isUnrecorded = true;
  Object.assign(port, { hasUnrecordedClockChange: () => isUnrecorded });
  await replan([createJob(() => undefined, { repeatMs: 60_000 })]);
  await leader.clock.advance(1_000);
  expect(runs).toHaveLength(0);
  isUnrecorded = false;
  await leader.clock.advance(1_000);
  expect(runs).toHaveLength(1);
});
