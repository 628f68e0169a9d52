import { expect, test } from "vitest";
import { conditionRules } from "../../../model/node/condition.ts";
import { asId } from "../../../model/shared/id.ts";
import type { RaftStatus } from "../../../raft/io/types.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { findNodeProblems } from "../../problems/problem.ts";
import { StalledLogDetector } from "./stalled-logs.ts";

test("reports a reachable manager that saves no entry for 30 seconds, until it makes progress", () => {
  const world = new TestLeader();
  let detector = new StalledLogDetector();
  const check = (seconds: number, index: number, reachable = true): boolean => {
    const status = { commitIndex: 9, matchIndexes: { 1: index }, members: [{ id: 1, reachable }] };
    world.observe(...detector.check(status as unknown as RaftStatus, world.state, seconds * 1_000));
    world.now += conditionRules["disk-hung"].delayMs;
    world.turn([]);
    return findNodeProblems(world.state, world.now).some(({ id }) => id === "disk-hung/m1");
  };
  expect([check(0, 1, false), check(60, 1, false), check(61, 1), check(95, 2), check(124, 2)]).not.toContain(true);
  expect(check(125, 2)).toBe(true);
  detector = new StalledLogDetector();
  expect(check(126, 0)).toBe(true);
  expect([check(127, 3), check(128, 9), check(999, 9)]).not.toContain(true);
});

test("reports a ready manager that saves no entry and is only intermittently reachable as blocked", () => {
  const world = new TestLeader();
  const detector = new StalledLogDetector();
  const check = (seconds: number, index: number, reachable: boolean): readonly string[] => {
    const status = { commitIndex: 9, matchIndexes: { 1: index }, members: [{ id: 1, reachable }] };
    world.observe(...detector.check(status as unknown as RaftStatus, world.state, seconds * 1_000));
    world.now += conditionRules["disk-hung"].delayMs;
    world.turn([]);
    return findNodeProblems(world.state, world.now).map(({ id }) => id);
  };
  expect([...check(0, 1, true), ...check(29, 1, false)]).toEqual([]);
  expect(check(30, 1, true)).toEqual(["raft-blocked/m1"]);
  expect(check(31, 9, true)).toEqual([]);
});

test("rejects a demotion after which quorum would need a manager that saves no entries", () => {
  const script = new ScenarioRunner();
  script.run("nodes m2 m3");
  script.world.observe({ kind: "logStall", nodeId: asId("m3"), isStalled: true, isBlocked: false });
  expect(script.run("role m2 worker")).toContain("loss of quorum");
  expect(script.run("role m3 worker")).toContain("node m3 ready active worker");
});
