import { expect, test } from "vitest";
import type { Grant } from "../../../model/cluster/access.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { limits } from "../../../model/shared/limit.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";

const dayMs = 24 * 3_600_000;

function grant(name: string, more: Partial<Grant> = {}): Omit<Grant, "id" | "meta"> {
  return { name, role: "view", credential: { kind: "token", digest: `digest of ${name}` }, ...more };
}

/** Stores a grant and returns the warnings. */
function put(harness: TestLeader, name: string, more: Partial<Grant> = {}): readonly string[] | undefined {
  const [result] = harness.mustRun({ kind: "putGrant", grant: grant(name, more) }).results;
  return result instanceof SkeinError ? undefined : result?.warnings;
}

const namesIn = (harness: TestLeader): readonly string[] => [...harness.state.grants()].map(({ name }) => name);

test("replaces a grant with the same name and returns a warning", () => {
  const harness = new TestLeader();
  expect(put(harness, "ci")).toEqual([]);
  expect(put(harness, "ci", { role: "deploy", credential: { kind: "key", digest: "new" } })).toEqual([
    "replaced the existing grant for ci (role view); the previous token is no longer valid",
  ]);
  expect([...harness.state.grants()]).toMatchObject([{ role: "deploy", credential: { digest: "new" } }]);
});

test("rejects a credential that another grant already uses", () => {
  const harness = new TestLeader();
  put(harness, "ci");
  const stolen = grant("other", { role: "admin", credential: { kind: "token", digest: "digest of ci" } });
  const [result] = harness.turn([{ kind: "putGrant", grant: stolen }]).results;
  expect(result).toBeInstanceOf(SkeinError);
  expect(result).toMatchObject({ message: expect.stringContaining("ci already uses this token") });
  expect(namesIn(harness)).toEqual(["ci"]);
});

test("removes grants that expired a month ago when a new grant is stored", () => {
  const harness = new TestLeader();
  put(harness, "old", { expiresAt: harness.now + dayMs });
  put(harness, "newer", { expiresAt: harness.now + 2 * dayMs });
  harness.now += 31 * dayMs;
  put(harness, "ci");
  expect(namesIn(harness).toSorted()).toEqual(["ci", "newer"]);
});

test("limits the number of grants to 1,000 but still allows replacing a grant", () => {
  const harness = new TestLeader();
  const all = Array.from({ length: limits.grantsMax }, (_, index) => grant(`user${index}`));
  harness.turn(all.map((sample) => ({ kind: "putGrant", grant: sample })));
  const [result] = harness.turn([{ kind: "putGrant", grant: grant("more") }]).results;
  expect(result).toMatchObject({ message: expect.stringContaining("the limit of 1000 grants") });
  expect(put(harness, "user7")).toHaveLength(1);
});
