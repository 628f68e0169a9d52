import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { getExpiry } from "../../../model/cluster/access.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";

const dayMs = 86_400_000;
const credential = { kind: "token", digest: "a" } as const;

function grant(world: TestLeader, fields: object) {
  world.mustRun({ kind: "putGrant", grant: { name: "ci", role: "view", credential, ...fields } });
  const read = () => assertPresent([...world.state.grants()][0], "the grant");
  world.now += 89 * dayMs;
  world.mustRun({ kind: "recordGrantUse", id: read().id });
  return read();
}

test("postpones the expiry of a grant to 90 days after its last use", () => {
  const world = new TestLeader();
  expect(getExpiry(grant(world, {}))).toBe(world.now + 90 * dayMs);
});

test("keeps an explicit expiry, however long the grant is unused", () => {
  const world = new TestLeader();
  const expiresAt = world.now + 1_000 * dayMs;
  expect(getExpiry(grant(world, { expiresAt }))).toBe(expiresAt);
});
