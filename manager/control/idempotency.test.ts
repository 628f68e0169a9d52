import { expect, test } from "vitest";
import type { Command } from "../../model/cluster/command.ts";
import { TestLeader } from "../plan/scenario/leader.ts";
import { networkSpec } from "../plan/scenario/spec.ts";

const create = (id: string, digest = "d", name = "net"): Command => ({
  kind: "createNetwork",
  spec: networkSpec(name, []),
  key: { id, digest },
});
const getKeys = ({ state }: TestLeader): readonly string[] => [...state.all("keyedChange")].map(({ id }) => id);

test("applies a repeated change only once", () => {
  const harness = new TestLeader();
  const before = [...harness.state.networks()].length;
  const { results } = harness.turn([create("k1"), create("k1")]);
  expect(results[0]).toEqual(results[1]);
  expect(harness.turn([create("k1")]).results).toEqual([results[0]]);
  expect([...harness.state.networks()]).toHaveLength(before + 1);
});

test("rejects a different change with the same idempotency key", () => {
  const harness = new TestLeader();
  harness.turn([create("k1")]);
  expect(harness.turn([create("k1", "other", "two")]).results).toMatchObject([{ code: "CONFLICT" }]);
});

test("does not store the result of a failed change, so a retry runs the change again", () => {
  const harness = new TestLeader();
  harness.turn([create("k1")]);
  expect(harness.turn([create("k2")]).results).toMatchObject([{ code: "NETWORK_EXISTS" }]);
  expect(getKeys(harness)).toEqual(["k1"]);
});
