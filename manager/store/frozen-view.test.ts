import fc from "fast-check";
import { expect, test } from "vitest";
import { newMeta } from "../../model/cluster/meta.ts";
import type { Change } from "../../model/cluster/view.ts";
import type { Service } from "../../model/service/service.ts";
import { asId } from "../../model/shared/id.ts";
import { serviceSpec } from "../plan/scenario/spec.ts";
import { createDraft } from "./draft.ts";
import { FrozenView } from "./frozen-view.ts";
import type { IndexedView } from "./reads.ts";
import { apply, createState, type State } from "./state.ts";

const [ids, hosts] = [
  ["a", "b", "c"],
  ["x.test", "y.test", "z.test"],
];

/** Without a host, the change deletes the service. */
function toChange(id: string, host?: string, stack = "shop"): Change {
  if (host === undefined) return { table: "service", id };
  const labels = [`skein.http.host=${host}`, "skein.http.port=80", `com.docker.stack.namespace=${stack}`];
  const spec = serviceSpec(
    id,
    labels.map((label) => `label=${label}`),
  );
  const row = {
    id: asId<"service">(id),
    meta: newMeta(1),
    spec,
    specVersion: 1,
    endpoint: { ports: [], virtualIps: [] },
  };
  return { table: "service", id, row };
}

function commit(state: State, ...changes: readonly Change[]): ReturnType<typeof apply> {
  return apply(state, { index: state.index + 1, nowMs: 1, changes });
}

const sortRows = (rows: Iterable<Service>): readonly Service[] =>
  [...rows].sort((left, right) => left.id.localeCompare(right.id));

const reads: readonly ((view: IndexedView) => unknown)[] = [
  (view) => sortRows(view.all("service")),
  ...ids.map((id) => (view: IndexedView) => view.get("service", id)),
  ...hosts.flatMap((host) => [
    (view: IndexedView) => sortRows(view.find("service", "host", host)),
    (view: IndexedView) => view.has("service", "host", host),
    (view: IndexedView) => view.has("service", "host", host, ({ id }) => id === "a"),
  ]),
];

const anyChange = fc
  .tuple(fc.constantFrom(...ids), fc.constantFrom(undefined, ...hosts), fc.constantFrom("shop", "blog"))
  .map((args) => toChange(...args));
const anyChanges = fc.array(anyChange, { maxLength: 4 });

test("returns the original result of each read, and is outdated if the current result differs", () => {
  fc.assert(
    fc.property(anyChanges, anyChanges, anyChanges, fc.constantFrom(...reads), (initial, committed, pending, read) => {
      const state = createState();
      for (const change of initial) commit(state, change);
      const [view, original] = [new FrozenView(state), read(state)];
      for (const change of committed) view.keepOriginals(commit(state, change));
      expect(read(view)).toEqual(original);
      const draft = createDraft(state);
      for (const { table, id, row } of pending)
        if (row === undefined) draft.drop(table, id);
        else if (table === "service") draft.put(table, row);
      if (!view.isOutdated(draft.changes())) expect(read(draft)).toEqual(original);
    }),
    { numRuns: 2_000 },
  );
});

test("keeps the keys of a group, and is outdated only by a change in that group", () => {
  const state = createState();
  commit(state, toChange("a", "x.test"));
  const view = new FrozenView(state);
  const listKeys = (): readonly string[] => view.listKeys("service", "hostStack", "x.test");
  listKeys();
  expect(view.isOutdated([toChange("b", "y.test")])).toBe(false);
  expect(view.isOutdated([toChange("b", "x.test", "blog")])).toBe(true);
  view.keepOriginals(commit(state, toChange("a")));
  expect([listKeys(), view.isOutdated()]).toEqual([["x.test shop"], true]);
});

test("keeps the order of updated rows, and an iteration that has started", () => {
  const state = createState();
  commit(state, ...ids.map((id) => toChange(id, "x.test")));
  const view = new FrozenView(state);
  const [started, original] = [view.all("service"), [...state.services()]];
  view.keepOriginals(commit(state, toChange("a", "y.test"), toChange("d", "x.test")));
  expect([[...started], [...view.all("service")]]).toEqual([original, original]);
});
