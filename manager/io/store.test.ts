import { expect, test } from "vitest";
import { newMeta } from "../../model/cluster/meta.ts";
import type { Change } from "../../model/cluster/view.ts";
import type { Config } from "../../model/service/secret.ts";
import { asId } from "../../model/shared/id.ts";
import { limits } from "../../model/shared/limit.ts";
import { encodeEntry } from "../store/codec.ts";
import { Store } from "./store.ts";

const row: Config = { id: asId("a"), meta: newMeta(1), spec: { Name: "a", Labels: {}, Data: "eA==" } };
const changes: readonly Change[] = [{ table: "config", id: "a", row }];
const proposal = { nowMs: 7, changes, bytes: encodeEntry(7, changes) };

function specAfter(data: Uint8Array): Config["spec"] | undefined {
  const store = new Store();
  store.propose(proposal);
  store.apply([{ index: 1, term: 1, data }]);
  expect(store.state.config(row.id)?.meta).toEqual({ version: 1, createdAt: 1, updatedAt: 7 });
  return store.state.config(row.id)?.spec;
}

test("skips decoding an entry that this manager proposed", () => {
  expect(specAfter(proposal.bytes)).toBe(row.spec);
  expect(specAfter(proposal.bytes.slice())).toBe(row.spec);
});

test("decodes an entry that another manager proposed", () => {
  const other = encodeEntry(7, [{ table: "config", id: "a", row: { ...row, spec: { ...row.spec, Data: "eQ==" } } }]);
  expect(specAfter(other)?.Data).toBe("eQ==");
});

test("keeps a bounded list of recent events", () => {
  const store = new Store();
  const entries = Array.from({ length: limits.eventsMax + 2 }, (_, number) => ({
    index: number + 1,
    term: 1,
    data: encodeEntry(number, [{ table: "config", id: `c${number}`, row: { ...row, id: asId(`c${number}`) } }]),
  }));
  store.apply(entries);
  expect(store.latestEvents).toHaveLength(limits.eventsMax);
  expect(store.latestEvents[0]).toMatchObject({ Type: "config", Action: "create", Actor: { ID: "c2" }, timeNano: 2e6 });
});
