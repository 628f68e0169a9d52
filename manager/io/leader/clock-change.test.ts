import { beforeEach, expect, test } from "vitest";
import { limits } from "../../../model/shared/limit.ts";
import type { Task } from "../../../model/task/task.ts";
import type { TestLeader } from "../../plan/scenario/leader.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { apply } from "../../store/state.ts";
import { jumpClock } from "./test/jump-clock.ts";

const [hourMs, dayMs] = [3_600_000, 86_400_000];
let script: ScenarioRunner;
let world: TestLeader;

beforeEach(() => {
  script = new ScenarioRunner();
  world = script.world;
  world.now = 20_000 * dayMs;
});

const listRunning = (): readonly Task[] => [...world.state.tasks()].filter(({ status }) => status.state === "running");
const listExpiries = (): readonly unknown[] =>
  [...world.state.grants(), ...(world.state.cluster()?.derivedTokens ?? [])].map(({ expiresAt }) => expiresAt);

function createTokens(name: string, lifetimeMs: number): void {
  const credential = { kind: "token", digest: name } as const;
  world.mustRun({ kind: "putGrant", grant: { name, role: "view", credential, expiresAt: world.now + lifetimeMs } });
  world.mustRun({ kind: "createJoinToken", role: "worker", labels: {}, lifetimeMs });
}

test.each([
  ["is corrected", true],
  ["was wrong from the start", false],
])("ends a restart delay on time when a clock that was ahead %s", (_, isCorrection) => {
  if (isCorrection) jumpClock(world, 1_000 * dayMs);
  script.run("create web");
  script.run("work");
  for (const task of listRunning()) script.end(task, "failed");
  jumpClock(world, -1_000 * dayMs, isCorrection);
  script.run("wait 60000");
  script.run("work");
  expect(listRunning()).toHaveLength(1);
  expect(Math.max(...[...world.state.tasks()].map(({ meta }) => meta.createdAt))).toBeLessThanOrEqual(world.now);
  expect(world.state.cluster()?.clockJumps).toEqual([]);
});

test("runs a scheduled job at its next due time after the clock is corrected", () => {
  script.run("create job job=1:1 restart=none label=skein.schedule=*~*~*~*~* label=skein.schedule.overlap=replace");
  const correctTime = world.now;
  jumpClock(world, 30 * dayMs);
  jumpClock(world, -30 * dayMs);
  script.run("wait 60000");
  expect(world.state.serviceByName("job")?.runs?.history.at(-1)).toMatchObject({
    due: correctTime + 60_000,
    outcome: "running",
  });
});

test("keeps tokens while the clock is ahead, and gives each token its own lifetime after the correction", () => {
  const start = world.now;
  createTokens("short", hourMs);
  createTokens("long", 2_000 * dayMs);
  jumpClock(world, 1_000 * dayMs);
  createTokens("new", dayMs);
  jumpClock(world, -1_000 * dayMs);
  const expected = [start + hourMs, start + 2_000 * dayMs, start + dayMs];
  expect(listExpiries()).toEqual([...expected, ...expected]);
});

test("shortens no lifetime when the leader follows a clock that may be behind", () => {
  createTokens("ci", dayMs);
  const before = listExpiries();
  jumpClock(world, -700 * dayMs, false);
  expect(listExpiries()).toEqual(before);
});

test("moves the expiry of an old volume copy, but not its decision counter", () => {
  jumpClock(world, 1_000 * dayMs);
  const at = world.now;
  const meta = { version: 0, createdAt: at - 2_000 * dayMs, updatedAt: at };
  const row = {
    id: "v",
    meta,
    name: "data",
    nodeId: "w9",
    state: { kind: "old", why: "moved", since: at, expiry: { at: at + dayMs } },
    decidedAt: at,
  };
  apply(world.state, { index: world.state.index + 1, nowMs: at, changes: [{ table: "volume", id: "v", row }] });
  jumpClock(world, -1_000 * dayMs);
  expect(world.state.volume("v")).toMatchObject({
    state: { since: world.now, expiry: { at: world.now + dayMs } },
    decidedAt: at,
  });
});

test("orphans the tasks of a down node only a day after a jump", () => {
  for (const line of ["nodes w1", "availability m1 pause", "create web", "work", "kill w1", "rm web"]) script.run(line);
  const isOrphaned = (): boolean => ![...world.state.tasks()].some(({ nodeId }) => nodeId === "w1");
  jumpClock(world, 1_000 * dayMs);
  script.run(`wait ${hourMs}`);
  expect(isOrphaned()).toBe(false);
  script.run(`wait ${dayMs}`);
  expect(isOrphaned()).toBe(true);
});

test("splits the change of a large state into several entries", () => {
  jumpClock(world, 1_000 * dayMs);
  const Data = "YQ==".padStart(400_000, "YWFh");
  const count = Math.ceil(limits.entryBytesMax / Data.length) + 1;
  for (let at = 0; at < count; at += 1)
    world.mustRun({ kind: "createSecret", spec: { Name: `s${at}`, Labels: {}, Data } });
  const { index } = world.state;
  jumpClock(world, -1_000 * dayMs);
  expect(world.state.index - index).toBeGreaterThan(1);
  expect([...world.state.secrets()].map(({ meta }) => meta.createdAt)).toEqual(Array(count).fill(world.now));
});
