import { expect, test } from "vitest";
import { migrateRow } from "./rows.ts";

const copy = { id: "w1/data", name: "data", nodeId: "w1", content: "data", decidedAt: 3 };
const retired = { isStale: true, supersededAt: 5 };
const expiry = { at: 9, fingerprint: "f" };

test.each([
  [{}, { kind: "current" }],
  [{ isChosen: true }, { kind: "chosen" }],
  [{ isChosen: true, isUnconfirmed: true }, { kind: "unconfirmed" }],
  [
    { isChosen: true, isDeleted: true },
    { kind: "deleted", previous: { kind: "chosen" } },
  ],
  [
    { isStale: true, replacedBy: "w2" },
    { kind: "abandoned", replacedBy: "w2" },
  ],
  [
    { supersededAt: 5, behind: { dataAt: 1 } },
    { kind: "outdated", since: 5, behind: { dataAt: 1 } },
  ],
  [
    { ...retired, expiresAt: 9, fingerprint: "f" },
    { kind: "old", why: "moved", since: 5, expiry },
  ],
  [
    { ...retired, expiresAt: 9, fingerprint: "f", keptFor: "db" },
    { kind: "old", why: "failed-start", since: 5, expiry, keptFor: "db" },
  ],
  [
    { ...retired, copiedAt: 4, replacedBy: "w2" },
    { kind: "old", why: "failed-move", since: 5, completeAt: 4, replacedBy: "w2" },
  ],
  [
    { ...retired, reservedBy: "m", movedFrom: "w2", lostSource: "w2" },
    { kind: "reserved", by: "m", from: "w2", lostHost: "w2", previous: { kind: "old", why: "leftover", since: 5 } },
  ],
])("converts the flags %j to a state, and only once", (flags, state) => {
  const migrated = migrateRow("volume", { ...copy, ...flags });
  expect(migrated).toStrictEqual({ ...copy, state });
  expect(migrateRow("volume", migrated)).toBe(migrated);
});
