import { expect, test } from "vitest";
import { asId } from "../../model/shared/id.ts";
import { findProblems } from "../problems/problem.ts";
import { apply, createState } from "../store/state.ts";
import { ProblemTracker } from "./problem-tracker.ts";
import { sample } from "./test/fake-manager.ts";

const service = (id, replicas = 1) =>
  sample.service(id, sample.spec(id, { Mode: { Replicated: { Replicas: replicas } } }));
const row = (table, of) => ({ table, id: of.id, row: of });
const pending = { state: "pending", timestamp: sample.at, message: "", error: "no suitable node" };

/** Creates a tracker over 100 running services. `evaluated` records the services whose tasks were read. */
function createTracker() {
  const rows = createState();
  const problems = new ProblemTracker();
  const evaluated: string[] = [];
  const view = Object.create(rows, {
    tasksOfService: {
      value: (id) => {
        evaluated.push(id);
        return rows.tasksOfService(id);
      },
    },
  });
  let index = 0;
  const write = (...changes) => {
    for (const change of apply(rows, { index: ++index, nowMs: sample.at, changes })) problems.add(change);
  };
  const read = (now = sample.at) => problems.read(rows, view, now);
  const services = Array.from({ length: 100 }, (_, at) => service(`s${at}`));
  write(row("node", sample.node("n1", "w1")), ...services.map((of) => row("service", of)));
  write(...services.map((of) => row("task", sample.task(`${of.id}t`, of))));
  expect(read()).toEqual([]);
  evaluated.length = 0;
  return { rows, write, read, looked: evaluated };
}

test("re-evaluates only the changed services", () => {
  const { rows, write, read, looked: evaluated } = createTracker();
  write(row("task", sample.task("s7t", service("s7"), { status: pending })));
  expect(read()).toMatchObject([{ title: "s7 is not running" }]);
  write(row("service", service("s8", 2)), row("task", sample.task("s8u", service("s8"), { slot: 2, status: pending })));
  expect(read()).toEqual(findProblems(rows, sample.at));
  write(row("node", { ...rows.node(asId("n1")), status: { state: "down", message: "", address: "" } }));
  expect(read().map(({ title }) => title)).toEqual([
    "Node w1 is down",
    "s7 is not running",
    "s8: 1 of 2 tasks are running",
  ]);
  write({ table: "task", id: "s8u" }, row("service", service("s8")), { table: "service", id: "s7" });
  expect(read()).toMatchObject([{ title: "Node w1 is down" }]);
  expect(new Set(evaluated)).toEqual(new Set(["s7", "s8"]));
});

test("reports a task that has been stuck for a minute", () => {
  const { write, read } = createTracker();
  write(
    row("task", sample.task("s7t", service("s7"), { status: { ...pending, state: "preparing", error: undefined } })),
  );
  expect(read()).toEqual([]);
  expect(read(sample.at + 70_000)).toMatchObject([{ title: "s7 is not running" }]);
});
