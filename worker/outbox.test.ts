import { expect, test } from "vitest";
import { asId } from "../model/shared/id.ts";
import type { TaskReport } from "../model/task/assignment.ts";
import type { TaskState } from "../model/task/task.ts";
import { Outbox } from "./outbox.ts";

const report = (task: string, state: TaskState): TaskReport => ({
  taskId: asId<"task">(task),
  state,
  timestamp: 1,
  message: "",
});
const summarize = (message: ReturnType<Outbox["next"]>): string | undefined =>
  message && `${message.sequence}: ${message.reports.map(({ taskId, state }) => `${taskId} ${state}`).join(", ")}`;

const all = (): boolean => true;

test("sends only the latest report for each task, and sends it only once", () => {
  const outbox = new Outbox();
  outbox.add(report("a", "accepted"));
  outbox.add(report("b", "accepted"));
  outbox.add(report("a", "running"));
  expect(summarize(outbox.next(9, all))).toBe("1: a running, b accepted");
  expect(outbox.next(9, all)).toBe(undefined);
});

test("limits the number of reports per message", () => {
  const outbox = new Outbox();
  for (const task of ["a", "b", "c"]) outbox.add(report(task, "ready"));
  expect([summarize(outbox.next(2, all)), summarize(outbox.next(2, all)), summarize(outbox.next(2, all))]).toEqual([
    "1: a ready, b ready",
    "2: c ready",
    undefined,
  ]);
});

test("replaces a delayed report with a newer report", () => {
  const outbox = new Outbox();
  for (const task of ["a", "b"]) outbox.add(report(task, "starting"));
  outbox.add(report("c", "running"));
  const runs = ({ state }: TaskReport): boolean => state === "running";
  expect([summarize(outbox.next(9, runs)), summarize(outbox.next(9, runs))]).toEqual(["1: c running", undefined]);
  outbox.add(report("a", "running"));
  expect(summarize(outbox.next(9, all))).toBe("2: a running, b starting");
});

test("keeps a report until it is committed", () => {
  const outbox = new Outbox();
  outbox.add(report("a", "ready"));
  outbox.next(9, all);
  outbox.add(report("a", "running"));
  outbox.acknowledge(1);
  expect(outbox.size).toBe(1);
  expect(summarize(outbox.next(9, all))).toBe("2: a running");
  outbox.acknowledge(2);
  expect(outbox.size).toBe(0);
});

test("resends all current reports in a new session", () => {
  const outbox = new Outbox();
  outbox.add(report("a", "ready"));
  outbox.next(9, all);
  outbox.restart([report("a", "running"), report("b", "running")]);
  expect(summarize(outbox.next(9, all))).toBe("2: a running, b running");
});
