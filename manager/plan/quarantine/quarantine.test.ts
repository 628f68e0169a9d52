import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { asId } from "../../../model/shared/id.ts";
import { createDraft } from "../../store/draft.ts";
import type { FaultyRow } from "../fault/unplannable.ts";
import { ScenarioRunner } from "../scenario/runner.ts";
import { Quarantine } from "./quarantine.ts";

/**
 * Creates a service with one task on each of two nodes and a third task that is pending. Also returns a function that
 * checks whether the service is visible to the planner.
 */
function setUp() {
  const script = new ScenarioRunner();
  for (const line of ["nodes w1", "create web replicas=3 max=1", "work"]) script.run(line);
  const { state } = script.world;
  const service = assertPresent(state.serviceByName("web"), "web");
  const quarantine = new Quarantine();
  const faultyRow = (cause: string): FaultyRow => ({ table: "service", id: service.id, cause: new Error(cause) });
  const sees = (): boolean => quarantine.mask(createDraft(state)).service(service.id) !== undefined;
  return { state, service, aside: quarantine, culprit: faultyRow, sees };
}

test("retries a quarantined object with exponential backoff, and logs the reason once", () => {
  const { state, aside: quarantine, culprit: faultyRow, sees } = setUp();
  expect(quarantine.add([faultyRow("odd")], state, 0)).toEqual(["service web is set aside: odd"]);
  expect([sees(), quarantine.next]).toEqual([false, 10_000]);
  expect([quarantine.retry([], 9_999), sees()]).toEqual([false, false]);
  expect([quarantine.retry([], 10_000), sees()]).toEqual([true, true]);
  expect(quarantine.add([faultyRow("odd")], state, 10_000)).toEqual([]);
  expect([sees(), quarantine.next]).toEqual([false, 30_000]);
  expect(quarantine.add([faultyRow("odd")], state, 10_000)).toBe(undefined);
});

test("retries a quarantined object in the cycle after the object is modified", () => {
  const { state, service, aside: quarantine, culprit: faultyRow, sees } = setUp();
  const changes = [{ table: "service", id: service.id, row: service }] as const;
  quarantine.add([faultyRow("odd")], state, 0);
  expect([quarantine.retry(changes, 0), sees()]).toEqual([false, false]);
  quarantine.endCycle();
  expect([quarantine.retry(changes, 0), sees()]).toEqual([true, true]);
});

test("hides a quarantined service from the planner", () => {
  const { state, service, aside: quarantine, culprit: faultyRow } = setUp();
  quarantine.add([faultyRow("odd")], state, 0);
  const draft = createDraft(state);
  const masked = quarantine.mask(draft);
  expect(masked.tasksOfService(service.id).map(({ nodeId }) => nodeId)).toEqual(["m1", "w1"]);
  expect(masked.has("service", "name", "web")).toBe(true);
  for (const task of masked.tasksOfNode(asId("w1"))) masked.put("task", { ...task, desiredState: "shutdown" });
  for (const { id } of masked.tasks()) masked.drop("task", id);
  expect(draft.changes()).toEqual([]);
});
