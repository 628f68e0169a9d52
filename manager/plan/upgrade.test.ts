import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { beforeEach, expect, test } from "vitest";
import type { Change } from "../../model/cluster/view.ts";
import { decodeEntry } from "../store/codec.ts";
import { restoreState } from "../store/state.ts";
import { ScenarioRunner } from "./scenario/runner.ts";

/**
 * A snapshot of a converged cluster, taken by the previous version. It has five nodes, services of every kind (one
 * rolled back and one stopped), and a standalone container.
 */
const file = fileURLToPath(new URL("scenario/previous-version.snapshot", import.meta.url));
const { changes } = decodeEntry(readFileSync(file));

let script = new ScenarioRunner();
beforeEach(() => {
  script = new ScenarioRunner();
  script.world.now = 1_235_000; // The time at which the snapshot was taken.
  // Skip the IDs that the snapshot already uses, so that new objects get unique IDs.
  while (script.world.mint() !== "id40");
});

test("changes no service or task when taking over from a leader of the previous version", () => {
  script.world.state = restoreState(changes, 53);
  expect(script.world.changeLeader().changes.map(({ change }) => change.table)).toEqual([
    "cluster",
    "volume",
    "replica",
  ]);
  expect(script.run("leader")).toBe("no change");
  expect(script.run("tasks").match(/running on/g)).toHaveLength(11);
});

test("preserves stored fields that a newer version wrote", () => {
  const marked = changes.map((change) => ({ ...change, row: { ...change.row, newer: 1 } }) as unknown as Change);
  script.world.state = restoreState(marked, 53);
  script.run("leader");
  for (const line of [
    "update web image=web:3",
    "availability w2 drain",
    "role m3 worker",
    "stop every",
    "start idle",
  ]) {
    expect(script.run(line), line).not.toBe("no change");
    script.run("work");
    script.run("wait 60000");
  }
  const { state } = script.world;
  const rows = changes.flatMap(({ table, id }) => state.get(table, id) ?? []);
  expect(rows.filter(({ meta }) => meta.version > 53).length).toBeGreaterThan(10);
  expect(rows.filter((row) => !("newer" in row))).toEqual([]);
});
