import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { afterEach, expect, test, vi } from "vitest";
import type { Rows, TableName } from "../../../model/cluster/view.ts";
import type { AssignmentItem } from "../../../model/task/assignment.ts";
import type { Task } from "../../../model/task/task.ts";
import { filters } from "../../../scheduler/filter.ts";
import { Assigner } from "../../assign/assigner.ts";
import { type Cover, CoveredView } from "../aside/covered.ts";
import { flat, itemsFor } from "./items.ts";
import { Script } from "./script.ts";
import type { WorldOptions } from "./world.ts";

const folder = new URL("./", import.meta.url);
const files = readdirSync(folder).filter((name) => name.endsWith(".txt"));

test("there are scenarios", () => {
  expect(files.length).toBeGreaterThanOrEqual(80);
});

test.each(files)("%s", (file) => {
  const want = readFileSync(new URL(file, folder), "utf8");
  // The leader uses the rows that it has decided, without reading its own entry. The other managers read the entry and
  // must get the very same rows.
  const got = told(want, { compare: (decided, read) => expect(read).toStrictEqual(decided) });
  if (process.env["REWRITE"] === "1") writeFileSync(new URL(file, folder), got);
  expect(got).toBe(want);
});

test.each(files)("%s, looked at slot by slot, and every turn planned in vain before", (file) => {
  const want = readFileSync(new URL(file, folder), "utf8");
  expect(told(want, { wholeMax: 0 })).toBe(want);
  expect(told(want, { wholeMax: 0, rehearse: true })).toBe(want);
});

test.each(files)("%s, and nodes are told step by step what somebody new would be told", (file) => {
  const script = new Script({});
  const { world } = script;
  const assigner = new Assigner(() => world.state);
  world.onApplied = (changes) => {
    assigner.committed(changes);
    for (const { id } of world.state.nodes()) {
      // A secret may be removed before the last container that reads it has stopped.
      const isThere = ([, item]: [string, AssignmentItem]): boolean =>
        item.kind !== "secret" || world.state.get("secret", item.id) !== undefined;
      const items = new Map([...flat(assigner.wantedOf(id))].filter(isThere));
      expect(items).toEqual(itemsFor(world.state, id));
    }
  };
  run(script, readFileSync(new URL(file, folder), "utf8"));
});

afterEach(() => {
  vi.restoreAllMocks();
});

const refusals = files.filter((name) =>
  /no suitable node|no address left/.test(readFileSync(new URL(name, folder), "utf8")),
);

test.each(refusals)("%s, whatever words the scheduler has for its reasons", (file) => {
  for (const filter of filters) {
    const { explain } = filter;
    vi.spyOn(filter, "explain").mockImplementation((nodes) => [...explain(nodes)].reverse().join(""));
  }
  const unsaid = (text: string): string => text.replace(/(no suitable node) \([^)]*\)/g, "$1");
  const want = readFileSync(new URL(file, folder), "utf8");
  expect(unsaid(told(want, {}))).toBe(unsaid(want));
});

test.each(refusals)(
  "%s, with rows that say for users only what a task waits for, as former versions wrote them",
  (file) => {
    const seen = new WeakMap<object, object>();
    const cover: Cover = {
      isKept: () => false,
      seen<Name extends TableName>(table: Name, row: Rows[Name]): Rows[Name] {
        if (table !== "task") return row;
        const { blocked: _, ...status } = (row as Task).status; // A table's name says what its rows are.
        const former = seen.get(row) ?? { ...row, status };
        seen.set(row, former);
        return former as Rows[Name]; // Likewise.
      },
    };
    const want = readFileSync(new URL(file, folder), "utf8");
    expect(told(want, { look: (state) => new CoveredView(state, cover) })).toBe(want);
  },
);

function told(text: string, options: WorldOptions): string {
  return run(new Script(options), text);
}

function run(script: Script, text: string): string {
  return text.replace(/^([a-z]+.*)\n----\n((?:.+\n)*)/gm, (_, line: string) => `${line}\n----\n${script.run(line)}\n`);
}
