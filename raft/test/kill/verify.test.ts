import { expect, test } from "vitest";
import { History, type Outcome } from "./history.ts";
import { verifyRun } from "./verify.ts";

const ok: Outcome = { kind: "ok" };

/** Builds a history of appends to one list, with the outcome that each client saw. */
function appends(outcomes: Readonly<Record<string, Outcome>>): History {
  const history = new History();
  for (const [value, outcome] of Object.entries(outcomes)) {
    history.record(1, { kind: "append", key: "list", value }, history.now(), outcome);
  }
  return history;
}

function findProblems(history: History, list: string): string {
  return verifyRun(history, { appliedIndex: 1, members: [1], values: [["list", list]] }).problems.join("\n");
}

test("accepts a history in which each acknowledged append was applied exactly once", () => {
  const history = appends({ a: ok, b: { kind: "unknown" }, c: { kind: "failed" }, d: ok });
  expect(findProblems(history, "a,d")).toBe("");
  expect(findProblems(history, "a,b,d")).toBe("");
});

test("reports appends that were lost, duplicated, or applied despite a rejection", () => {
  const history = appends({ a: ok, b: ok, c: { kind: "failed" } });
  expect(findProblems(history, "a")).toContain("append b to list was acknowledged but lost");
  expect(findProblems(history, "a,b,a")).toContain("an append took effect twice in list");
  expect(findProblems(history, "a,b,c")).toContain("append c to list was rejected but took effect");
});

test("reports a read that misses an earlier acknowledged write", () => {
  const history = appends({ a: ok });
  const acknowledged = history.now();
  let call = acknowledged;
  while (call === acknowledged) call = history.now();
  history.record(2, { kind: "read", key: "list", consistency: "lease" }, call, { kind: "ok", result: "" });
  expect(findProblems(history, "a")).toContain("not linearizable");
});
