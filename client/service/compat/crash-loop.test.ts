import { expect, test } from "vitest";
import { type Convergence, computeConvergence } from "../convergence.ts";
import { CrashLoopDetector } from "./crash-loop.ts";

/** The seconds at which a task exits, with the default restart backoff. */
const exitTimes = [1, 6, 16, 36, 76, 156, 316];

function createView(name: string, kind: "working" | "settled", crashes = 0): Convergence {
  const crash = crashes === 0 ? {} : { crash: { taskId: `${name}${crashes}`, error: "exit" } };
  return { name, status: { kind }, slots: [{ name: `${name}.1`, ...crash }] } as Convergence;
}

const crashing = (name: string, second: number): Convergence =>
  createView(name, "working", exitTimes.filter((time) => time <= second).length);

/** Returns the second at which the detector first reports a service. */
function findGiveUpTime(getViews: (second: number) => readonly Convergence[]): number | undefined {
  const detector = new CrashLoopDetector();
  return Array.from({ length: 600 }, (_, second) => second).find(
    (second) => detector.update(getViews(second), second * 1_000).length > 0,
  );
}

test("gives up at the first crash that comes a minute after the first crash", () => {
  expect(findGiveUpTime((second) => [crashing("app", second)])).toBe(76);
  expect(findGiveUpTime((second) => [crashing("app", second), crashing("jobs", second)])).toBe(76);
});

test("keeps waiting for an application that crashes until its slow database is up", () => {
  const getViews = (second: number) => [
    second < 316 ? crashing("app", second) : createView("app", "settled"),
    createView("db", second < 200 ? "working" : "settled"),
  ];
  expect(findGiveUpTime(getViews)).toBeUndefined();
});

test("starts the minute when the database is up, even if the database crashed at first", () => {
  const getViews = (second: number) => [
    crashing("app", second),
    second < 70 ? crashing("db", second) : createView("db", "settled"),
  ];
  expect(findGiveUpTime(getViews)).toBe(156);
});

test("does not count a long restart delay as further crashes", () => {
  expect(findGiveUpTime((second) => [createView("app", "working", second < 100 ? 1 : 2)])).toBeUndefined();
});

test("gives up after 15 seconds when the tasks are rejected", () => {
  const service = { Spec: { Name: "app", Mode: { Replicated: { Replicas: 1 } }, TaskTemplate: {} } };
  const getViews = (second: number) => {
    const ID = String(exitTimes.findLast((time) => time <= second));
    const tasks = second === 0 ? [] : [{ ID, Slot: 1, Status: { State: "rejected", Err: "no such path" } }];
    return [computeConvergence({ target: { id: "app" }, service, tasks, nodes: [] })];
  };
  expect(findGiveUpTime(getViews)).toBe(16);
});
