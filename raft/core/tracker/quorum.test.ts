import { expect, test } from "vitest";
import { combineVoteResults, getMajorityIndex, tallyVotes } from "./quorum.ts";

const indexes = new Map([
  [1, 10],
  [2, 7],
  [3, 5],
  [4, 3],
]);

test.each([
  { voters: [1], index: 10 },
  { voters: [1, 2], index: 7 },
  { voters: [1, 2, 3], index: 7 },
  { voters: [1, 2, 3, 4], index: 5 },
  { voters: [3, 4, 9], index: 3 },
  { voters: [], index: Number.POSITIVE_INFINITY },
])("computes the highest index that a majority has reached (voters: $voters, index: $index)", ({ voters, index }) => {
  expect(getMajorityIndex(new Set(voters), (id) => indexes.get(id) ?? 0)).toBe(index);
});

test.each([
  { voters: [1, 2, 3], yes: [1, 2], no: [], result: "won" },
  { voters: [1, 2, 3], yes: [1], no: [2], result: "pending" },
  { voters: [1, 2, 3], yes: [1], no: [2, 3], result: "lost" },
  { voters: [1, 2, 3, 4], yes: [1, 2], no: [], result: "pending" },
  { voters: [1, 2, 3, 4], yes: [1, 2], no: [3, 4], result: "lost" },
  { voters: [], yes: [], no: [], result: "won" },
])(
  "computes the election result (voters: $voters, yes: $yes, no: $no, result: $result)",
  ({ voters, yes, no, result }) => {
    const votes = new Map([...yes.map((id) => [id, true] as const), ...no.map((id) => [id, false] as const)]);
    expect(tallyVotes(new Set(voters), votes)).toBe(result);
  },
);

test("requires both majorities in a joint configuration", () => {
  expect(combineVoteResults("won", "won")).toBe("won");
  expect(combineVoteResults("won", "pending")).toBe("pending");
  expect(combineVoteResults("won", "lost")).toBe("lost");
  expect(combineVoteResults("pending", "lost")).toBe("lost");
});
