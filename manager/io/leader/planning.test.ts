import { expect, test } from "vitest";
import { complete } from "../../../base/pausable.ts";
import { UnplannableError } from "../../plan/fault/unplannable.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { createDraft } from "../../store/draft.ts";
import { IncrementalPlanner } from "./planning.ts";

test("suspends planning temporarily when the cause of an error cannot be identified", () => {
  const world = new TestLeader();
  world.mustRun({ kind: "createService", spec: serviceSpec("web", ["replicas=2"]) });
  const planning = new IncrementalPlanner();
  const error = new UnplannableError([], { cause: new Error("odd") });
  const changesAt = (now: number): readonly number[] => {
    const draft = createDraft(world.state);
    for (const { id } of world.state.tasks()) draft.drop("task", id);
    const wakeAt = complete(planning.plan(draft, { now, mint: world.mint }));
    planning.markCommitted();
    return [[...draft.tasks()].length, wakeAt];
  };
  expect(planning.quarantine(error, 0)).toEqual([
    "failed to schedule the cluster: odd; scheduling is suspended and will be retried",
  ]);
  expect(changesAt(9_999)).toEqual([0, 10_000]);
  expect(planning.quarantine(error, 10_000)).toEqual([]);
  expect(changesAt(19_999)).toEqual([0, 20_000]);
  expect(changesAt(20_000)).toEqual([2, Number.POSITIVE_INFINITY]);
});
