import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { omit } from "../../../base/collections.ts";
import { isAvailable } from "../../../model/task/task.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { findProblems } from "../../problems/problem.ts";
import { apply } from "../../store/state.ts";
import { redundancy } from "./feature.ts";

/** Creates two replicas while only m1 exists, and then adds a node. */
function createColocated(option: string): ScenarioRunner {
  const script = new ScenarioRunner();
  for (const line of [`create web replicas=2 ${option}`, "work", "nodes w1"]) script.run(line);
  return script;
}

function settle(script: ScenarioRunner): { readonly nodes: number; readonly commands: readonly string[] } {
  for (const line of ["wait 60000", "work", "wait 120000"]) script.run(line);
  const { state, now } = script.world;
  return {
    nodes: new Set([...state.tasks()].filter(isAvailable).map(({ nodeId }) => nodeId)).size,
    commands: findProblems(state, now)
      .filter(({ id }) => id.startsWith("colocated/"))
      .map(({ command }) => command),
  };
}

test("spreads stateless replicas without an alert, and explains the risk until then", () => {
  const script = createColocated("image=web:1");
  const { state, now } = script.world;
  expect(findProblems(state, now)).toEqual([]);
  expect(redundancy.explain?.(state, assertPresent(state.serviceByName("web"), "web"), now).Warnings).toEqual([
    expect.stringContaining("All 2 replicas of web run on m1"),
  ]);
  expect(settle(script)).toEqual({ nodes: 2, commands: [] });
});

test.each([
  ["volume=data{{.Task.Slot}}:/data", "move --slot 2 --to w1"],
  ["volume=data:/data skein.volume-affinity=off", "rebalance"],
  ["env=ID={{.Task.Slot}}", "rebalance"],
  ["restart=none", "rebalance"],
  ["skein.on-lost=fence", "restart"],
])("only reports replicas with %s", (option, command) => {
  expect(settle(createColocated(option))).toEqual({ nodes: 1, commands: [`skein service ${command} web`] });
});

test.each(["skein.rebalance=off", "constraint=node.role==manager"])("accepts one node with %s", (option) => {
  expect(settle(createColocated(option))).toEqual({ nodes: 1, commands: [] });
});

test("only reports replicas that an older version has placed, so that an upgrade restarts nothing", () => {
  const script = createColocated("image=web:1");
  const { state, now } = script.world;
  const changes = [...state.tasks()].map((task) => ({
    table: "task" as const,
    id: task.id,
    row: omit(task, ["colocated"]),
  }));
  apply(state, { index: state.index + 1, nowMs: now, changes });
  script.run("leader");
  expect(settle(script)).toEqual({ nodes: 1, commands: ["skein service rebalance web"] });
});
