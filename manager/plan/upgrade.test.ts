import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { beforeEach, expect, test } from "vitest";
import type { Change } from "../../model/cluster/view.ts";
import { decodeEntry } from "../store/codec.ts";
import { stateOf } from "../store/state.ts";
import { Script } from "./scenario/script.ts";

/**
 * A snapshot that the version before this one took of a cluster at rest: five nodes, services of every kind, one of
 * them rolled back, one stopped, a container that was started by hand.
 */
const file = fileURLToPath(new URL("scenario/former-version.snapshot", import.meta.url));
const { changes } = decodeEntry(readFileSync(file));

let script = new Script();
beforeEach(() => {
  script = new Script();
  script.world.now = 1_235_000; // When the snapshot was taken.
  while (script.world.mint() !== "id40"); // The snapshot has rows with the ids up to this one.
});

test("a leader that takes over from the former version changes nothing", () => {
  script.world.state = stateOf(changes, 53);
  expect(script.run("leader")).toBe("no change");
  expect(script.run("tasks").match(/running on/g)).toHaveLength(11);
});

test("a leader keeps what a newer version has put into rows, whatever becomes of them", () => {
  const marked = changes.map((change) => ({ ...change, row: { ...change.row, newer: 1 } }) as unknown as Change);
  script.world.state = stateOf(marked, 53);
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
