import { expect, test } from "vitest";
import type { Command } from "../../../model/cluster/command.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId } from "../../../model/shared/id.ts";
import { joinCommand, TestLeader } from "../../plan/scenario/leader.ts";
import { networkSpec } from "../../plan/scenario/spec.ts";

test("chooses default subnets that do not overlap the first node's host network", () => {
  const foundOn = (...networks: string[]) => {
    const { state } = new TestLeader({ networks });
    const [ingress] = [...state.networks()].filter(({ kind }) => kind === "ingress");
    return [ingress?.subnet, state.cluster()?.meshPool];
  };
  expect(foundOn()).toEqual(["10.0.0.0/24", "10.200.0.0/16"]);
  expect(foundOn("10.0.5.0/24")).toEqual(["10.1.0.0/24", "10.200.0.0/16"]);
  expect(foundOn("10.200.3.0/24")).toEqual(["10.0.0.0/24", "10.168.0.0/16"]);
});

test("prevents overlaps between host networks and the routing mesh", () => {
  const harness = new TestLeader();
  const join = (...networks: string[]) => outcome(harness, joinCommand("w1", "worker", networks));
  expect(join("192.168.1.0/24", "10.200.3.0/24")).toContain(
    "this host's network 10.200.3.0/24 overlaps with the swarm's routing mesh",
  );
  expect(harness.state.node(asId("w1"))).toBeUndefined();
  expect(join("10.1.3.0/24")).toMatchObject({ warnings: [] });
  const create = (Subnet: string) =>
    outcome(harness, {
      kind: "createNetwork",
      spec: { ...networkSpec("lan", []), IPAM: { Driver: "", Config: [{ Subnet }] } },
    });
  expect(create("10.1.0.0/16")).toContain(
    "subnet 10.1.0.0/16 overlaps with the host network 10.1.3.0/24 of node w1: tasks",
  );
  expect(create("10.1.4.0/24")).toMatchObject({ warnings: [] });
});

test("rejects a node that uses a different IP family from the swarm", () => {
  const harness = new TestLeader();
  const rejection = outcome(harness, { ...joinCommand("w1", "worker", []), dataPathAddress: "fd00::7" });
  expect(rejection).toContain(
    "cannot use fd00::7, because the nodes of this swarm communicate over IPv4: join with an IPv4 address as --advertise-addr",
  );
  expect(harness.state.node(asId("w1"))).toBeUndefined();
});

test("keeps accepting joins after a worker reports an address in a different IP family", () => {
  const harness = new TestLeader();
  const status = { kind: "nodeStatus", state: "ready", message: "" } as const;
  // Make a worker the first node that has an address. This can happen in a swarm whose original managers were replaced.
  harness.observe({ ...status, nodeId: asId("m1"), dataPathAddress: "" });
  for (const join of [joinCommand("w1", "worker", []), joinCommand("m2", "manager", [])]) harness.mustRun(join);
  harness.observe({ ...status, nodeId: asId("w1"), dataPathAddress: "fd00::7" });
  expect(outcome(harness, joinCommand("w2", "worker", []))).toMatchObject({ id: "w2" });
});

function outcome(harness: TestLeader, command: Command): unknown {
  const [result] = harness.turn([command]).results;
  return result instanceof SkeinError ? result.message : result;
}
