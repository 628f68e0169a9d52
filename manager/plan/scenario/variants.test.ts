import { afterEach, expect, test, vi } from "vitest";
import type { AssignmentItem } from "../../../model/task/assignment.ts";
import { filters } from "../../../scheduler/filter.ts";
import { Assigner } from "../../assign/assigner.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { computeItems, flattenAssignments } from "./items.ts";
import { readScenario, replay, run, scenarioFiles } from "./replay.ts";
import { ScenarioRunner } from "./runner.ts";

/* Replays each scenario in ways that must not change its result. */

test.each(scenarioFiles)(
  "gives the same result when reconciliation is incremental and each plan is first undone: %s",
  (file) => {
    const want = readScenario(file);
    expect(replay(want, { fullReconcileMaxTasks: 0 })).toBe(want);
    expect(replay(want, { fullReconcileMaxTasks: 0, rehearse: true })).toBe(want);
  },
);

test.each(scenarioFiles)("computes the same assignments incrementally and from scratch: %s", (file) => {
  const script = new ScenarioRunner({});
  const { world } = script;
  const assigner = new Assigner(() => world.state, managerFeatures);
  world.onApplied = (changes) => {
    assigner.onCommit(changes);
    for (const { id } of world.state.nodes()) {
      // A secret may be removed before the last container that uses it has stopped.
      const isThere = ([, item]: [string, AssignmentItem]): boolean =>
        item.kind !== "secret" || world.state.get("secret", item.id) !== undefined;
      const items = new Map([...flattenAssignments(assigner.getAssignments(id))].filter(isThere));
      expect(items).toEqual(computeItems(world.state, id));
    }
  };
  run(script, readScenario(file));
});

afterEach(() => {
  vi.restoreAllMocks();
});

const failures = scenarioFiles.filter((name) => /no suitable node|no address left/.test(readScenario(name)));

test.each(failures)("does not depend on the wording of the scheduler's messages: %s", (file) => {
  for (const filter of filters) {
    const { explain } = filter;
    vi.spyOn(filter, "explain").mockImplementation((nodes) => [...explain(nodes)].reverse().join(""));
  }
  const withoutReason = (text: string): string => text.replace(/(no suitable node) \([^)]*\)/g, "$1");
  const want = readScenario(file);
  expect(withoutReason(replay(want, {}))).toBe(withoutReason(want));
});
