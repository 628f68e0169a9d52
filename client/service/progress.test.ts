import { expect, test } from "vitest";
import type { Convergence } from "./convergence.ts";
import { formatProgressChanges } from "./progress.ts";

const view = (error: string): Convergence => ({
  name: "web",
  running: 0,
  desired: 1,
  targetState: "running",
  note: "",
  monitorMs: 0,
  status: { kind: "working" },
  slots: [{ name: "web.1", state: "ready", error, isRunning: false, hasFailedPermanently: false }],
});

test("logs each restart attempt only once", () => {
  const errors = ["", "restarting in 1m5s, attempt 1: boom", "restarting in 59s, attempt 1: boom"];
  const views = [...errors, "restarting in 2m, attempt 2: boom"].map(view);
  const lines = views.flatMap((after, at) => formatProgressChanges(at === 0 ? [] : [views[at - 1] ?? after], [after]));
  expect(lines).toEqual([
    "web: 0/1 running",
    "web.1: restarting in 1m5s, attempt 1: boom",
    "web.1: restarting in 2m, attempt 2: boom",
  ]);
});

test("prints the outage of a node once, although its duration grows", () => {
  const toView = (duration: string) => {
    const slots = [{ name: "db.1", error: `node has been down for ${duration}; task state is unknown` }];
    return { name: "db", running: 0, desired: 1, targetState: "running", note: "", slots };
  };
  expect(formatProgressChanges([toView("59s")], [toView("1m1s")])).toEqual([]);
});
