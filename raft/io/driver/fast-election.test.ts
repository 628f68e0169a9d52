import { expect, test } from "vitest";
import type { Role } from "../../core/types.ts";
import { FastElection } from "./fast-election.ts";

/** Returns a member's reaction to the exit of member 3 in each of the given states. */
function collectReactions(states: readonly (readonly [leader: number, role: Role])[]): readonly string[] {
  const fastElection = new FastElection();
  return states.map(([leader, role]) => {
    let reaction = "waits";
    const suspectLeader = (ticks: number): void => {
      expect(ticks).toBeGreaterThanOrEqual(0);
      expect(ticks).toBeLessThan(6);
      reaction = ticks >= 4 || role !== "follower" ? "asks later" : "asks";
    };
    fastElection.onPeerExit(3, { soft: { leader, role }, suspectLeader }, () => undefined);
    return reaction;
  });
}

test("triggers an early election when the leader exits, but not when another member exits", () => {
  expect(collectReactions([[2, "follower"]])).toEqual(["waits"]);
  expect(collectReactions([[0, "follower"]])).toEqual(["waits"]);
  expect(collectReactions([[1, "leader"]])).toEqual(["waits"]);
  expect(collectReactions([[3, "follower"]])).toEqual(["asks"]);
});

test("ignores repeated reports of the leader's exit, but retries a failed campaign", () => {
  const states = [
    [3, "follower"],
    [0, "follower"],
    [0, "pre-candidate"],
    [0, "candidate"],
    [1, "leader"],
  ] as const;
  expect(collectReactions(states)).toEqual(["asks", "waits", "asks later", "asks later", "waits"]);
});

test("ignores delayed messages from a leader that has exited", () => {
  const states = [
    [3, "follower"],
    [3, "follower"],
    [2, "follower"],
    [0, "pre-candidate"],
  ] as const;
  expect(collectReactions(states)).toEqual(["asks", "asks", "waits", "waits"]);
});
