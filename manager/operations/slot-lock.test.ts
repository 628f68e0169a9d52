import { expect, test } from "vitest";
import { isAvailable } from "../../model/task/task.ts";
import { plan } from "../plan/plan.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { createDraft } from "../store/draft.ts";
import { keepsMinAvailable } from "../volume/move-checks.ts";
import { lockSlot } from "./slot-lock.ts";

/* One Raft entry can hold several commands, and the planner stops the task of a locked slot only after the last. */

function lockFirstMember() {
  const runner = new ScenarioRunner();
  const create = "create db replicas=3 max=1 hostname=db-{{.Task.Slot}} volume=data{{.Task.Slot}}:/data";
  for (const line of ["nodes w1 w2", create, "work"]) runner.run(line);
  const { world } = runner;
  const draft = createDraft(world.state);
  const service = world.state.serviceByName("db");
  const { id } = service;
  expect(draft.tasksOfService(id).filter(isAvailable)).toHaveLength(3);
  expect(keepsMinAvailable(draft, service, 2)).toBe(true);
  lockSlot(draft, id, { owner: "run", slot: 1, reason: "a backup" });
  return { world, draft, id };
}

test("lets no second operation stop a member in the entry that locks another member", () => {
  const { draft, id } = lockFirstMember();
  expect(keepsMinAvailable(draft, draft.service(id), 2)).toBe(false);
  expect(keepsMinAvailable(draft, draft.service(id), 1)).toBe(true);
});

test("lets no drain stop a member in the entry that locks another member", () => {
  const { world, draft, id } = lockFirstMember();
  const node = draft.node(draft.tasksOfService(id).find(({ slot }) => slot === 2).nodeId);
  draft.put("node", { ...node, spec: { ...node.spec, Availability: "drain" } });
  plan(draft, { now: world.now, mint: world.mint, dirty: "everything" });
  const available = draft.tasksOfService(id).filter(isAvailable);
  expect(available.map(({ slot }) => slot).sort()).toEqual([2, 3]);
});
