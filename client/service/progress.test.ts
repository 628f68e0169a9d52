import { expect, test } from "vitest";
import { formatProgressChanges, formatWaits } from "./progress.ts";
import type { Rollout } from "./rollout.ts";

const view = (error?: string, id?: string): Rollout => ({
  ...{ name: "web", hasRoutes: false, State: "starting", Outcome: "starting", Goal: "running", Done: 0, Desired: 1 },
  Replicas: [{ Name: "web.1", State: "ready", IsDone: false, ...(error && { Error: error, ErrorID: id }) }],
});

test("logs an error once, although its countdown changes", () => {
  const views = [
    view(),
    view("restarting in 1m5s, attempt 1: boom", "a"),
    view("restarting in 59s, attempt 1: boom", "a"),
    view("restarting in 2m, attempt 2: boom", "b"),
  ];
  expect(views.flatMap((after, at) => formatProgressChanges(views.slice(0, at).slice(-1), [after]))).toEqual([
    "web: 0/1 running",
    "web.1: restarting in 1m5s, attempt 1: boom",
    "web.1: restarting in 2m, attempt 2: boom",
  ]);
});

test("shows the monitor period once, and only when no service is starting", () => {
  const monitored = { ...view(), Done: 1, WaitingFor: "the monitor period" };
  expect(formatWaits([monitored, { ...view(), WaitingFor: "web.1" }])).toEqual(["Waiting for web.1"]);
  expect(formatWaits([monitored, monitored])).toEqual(["Waiting for the monitor period"]);
});
