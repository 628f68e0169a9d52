import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { afterEach, expect, test, vi } from "vitest";
import type { Rows, TableName } from "../../../model/cluster/view.ts";
import type { AssignmentItem } from "../../../model/task/assignment.ts";
import type { Task } from "../../../model/task/task.ts";
import { filters } from "../../../scheduler/filter.ts";
import { Assigner } from "../../assign/assigner.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { MaskedView, type RowMask } from "../quarantine/masked-view.ts";
import { computeItems, flattenAssignments } from "./items.ts";
import type { TestLeaderOptions } from "./leader.ts";
import { ScenarioRunner } from "./runner.ts";

const directory = new URL("./", import.meta.url);
const files = readdirSync(directory).filter((name) => name.endsWith(".txt"));

test("finds the scenario files", () => {
  expect(files.length).toBeGreaterThanOrEqual(80);
});

test.each(files)("%s", (file) => {
  const want = readFileSync(new URL(file, directory), "utf8");
  // The leader applies its own objects without decoding the Raft entry. Followers decode the entry, and must get
  // identical objects.
  const got = replay(want, { compare: (decided, read) => expect(read).toStrictEqual(decided) });
  if (process.env["REWRITE"] === "1") writeFileSync(new URL(file, directory), got);
  expect(got).toBe(want);
});

test.each(files)(
  "gives the same result when reconciliation is incremental and each plan is first undone: %s",
  (file) => {
    const want = readFileSync(new URL(file, directory), "utf8");
    expect(replay(want, { fullReconcileMaxTasks: 0 })).toBe(want);
    expect(replay(want, { fullReconcileMaxTasks: 0, rehearse: true })).toBe(want);
  },
);

test.each(files)("computes the same assignments incrementally and from scratch: %s", (file) => {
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
  run(script, readFileSync(new URL(file, directory), "utf8"));
});

afterEach(() => {
  vi.restoreAllMocks();
});

const failures = files.filter((name) =>
  /no suitable node|no address left/.test(readFileSync(new URL(name, directory), "utf8")),
);

test.each(failures)("does not depend on the wording of the scheduler's messages: %s", (file) => {
  for (const filter of filters) {
    const { explain } = filter;
    vi.spyOn(filter, "explain").mockImplementation((nodes) => [...explain(nodes)].reverse().join(""));
  }
  const withoutReason = (text: string): string => text.replace(/(no suitable node) \([^)]*\)/g, "$1");
  const want = readFileSync(new URL(file, directory), "utf8");
  expect(withoutReason(replay(want, {}))).toBe(withoutReason(want));
});

test.each(failures)("handles pending tasks stored by older versions: %s", (file) => {
  const seen = new WeakMap<object, object>();
  const cover: RowMask = {
    isReadOnly: () => false,
    maskRow<Name extends TableName>(table: Name, row: Rows[Name]): Rows[Name] {
      if (table !== "task") return row;
      // The cast is safe because the table name determines the row type.
      const { blocked: _, ...status } = (row as Task).status;
      const previous = seen.get(row) ?? { ...row, status };
      seen.set(row, previous);
      return previous as Rows[Name]; // The cast is safe because the row matches the table.
    },
  };
  const want = readFileSync(new URL(file, directory), "utf8");
  expect(replay(want, { wrapView: (state) => new MaskedView(state, cover) })).toBe(want);
});

function replay(text: string, options: TestLeaderOptions): string {
  return run(new ScenarioRunner(options), text);
}

function run(script: ScenarioRunner, text: string): string {
  return text.replace(/^([a-z]+.*)\n----\n((?:.+\n)*)/gm, (_, line: string) => `${line}\n----\n${script.run(line)}\n`);
}
