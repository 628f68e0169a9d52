import { expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { joinCommand, TestLeader } from "../../plan/scenario/leader.ts";
import { findProblems } from "../../problems/problem.ts";

const address = { "skein.public-address": "203.0.113.7" };

function rejoin(change = {}) {
  const world = new TestLeader();
  world.mustRun({ ...joinCommand("w1", "worker"), labels: { ...address, "skein.ingress": "true" } });
  world.observe({ kind: "nodeStatus", nodeId: asId("w1"), state: "down", message: "" });
  world.mustRun({ ...joinCommand("w1", "worker"), nodeId: asId("again"), ...change });
  return { world, labels: world.state.node(asId("again")).spec.Labels };
}

test("keeps the public address of a host that joins again, and names the labels that it has lost", () => {
  const { world, labels } = rejoin();
  expect(labels).toEqual(address);
  expect(findProblems(world.state, 0)).toMatchObject([{ cause: expect.stringMatching(/labels skein.ingress$/) }]);
});

test("gives no public address to another host with the same hostname", () => {
  expect(rejoin({ dataPathAddress: "10.9.9.9" }).labels).toEqual({});
});
