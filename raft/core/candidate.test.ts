import { expect, test } from "vitest";
import { CoreNetwork, createCore } from "../test/core-network.ts";

test("requests votes only after the candidate's own vote is saved", () => {
  const core = createCore(1, { voters: [1, 2, 3] }, { preVote: false });
  core.campaign();
  const ready = core.ready();
  expect(ready.hard).toMatchObject({ vote: 1 });
  expect(ready.mustSync).toBe(true);
  expect(ready.messages).toEqual([]);
  expect(ready.messagesAfterSave.map(({ kind, to }) => `${kind} ${to}`)).toEqual(["vote 2", "vote 3"]);
});

test("abandons a campaign when the candidate is removed from the cluster", () => {
  const net = new CoreNetwork([1, 2, 3, 4], { voters: [1, 2, 3, 4] }, { preVote: false, checkQuorum: false });
  net.elect(1);
  // Member 3 receives the configuration change, but does not learn that the change is committed.
  net.passes = ({ kind, to }) => to !== 3 || kind !== "append" || net.core(3).lastIndex < 3;
  net.change(1, { kind: "remove", id: 3, address: "" });
  expect(net.core(3).config.voters).toEqual([1, 2, 3, 4]);
  net.core(3).campaign();
  const { term } = net.core(3).hard;
  const known = { commit: 3, commitTerm: net.core(1).hard.term };
  net.core(3).step({ kind: "vote-reply", from: 1, to: 3, term, reject: true, ...known });
  net.passes = () => false;
  net.settle();
  expect(net.core(3).config.voters).toEqual([1, 2, 4]);
  const granted = { kind: "vote-reply", to: 3, term, reject: false, commit: 0, commitTerm: 0 } as const;
  for (const from of [2, 4]) net.core(3).step({ ...granted, from });
  expect(net.core(3).soft.role).toBe("follower");
});
