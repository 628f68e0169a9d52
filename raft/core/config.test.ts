import { expect, test } from "vitest";
import { changeConfig, emptyConfigState, fromConfigState, toConfigState } from "./config.ts";
import type { ConfigState, MemberChange, Transition } from "./types.ts";

function applyChanges(
  before: Partial<ConfigState>,
  tokens: string,
  transition: Transition = "auto",
): Partial<ConfigState> | string {
  const kinds = { v: "add-voter", l: "add-learner", r: "remove" } as const;
  const changes = tokens
    .split(" ")
    .filter((token) => token !== "")
    .map(
      (token): MemberChange => ({
        kind: kinds[token[0] as keyof typeof kinds], // The test tables below only use these letters.
        id: Number(token.slice(1)),
        address: "",
      }),
    );
  const result = changeConfig(fromConfigState({ ...emptyConfigState, ...before }), { transition, changes });
  if (result.kind === "invalid") return result.detail;
  const state = toConfigState(result.config);
  return Object.fromEntries(
    Object.entries(state).filter(([, value]) => (Array.isArray(value) ? value.length > 0 : value)),
  );
}

test.each([
  [{ voters: [1] }, "v2", { voters: [1, 2] }],
  [{ voters: [1] }, "l2", { voters: [1], learners: [2] }],
  [{ voters: [1], learners: [2] }, "v2", { voters: [1, 2] }],
  [{ voters: [1, 2] }, "l2", { voters: [1], learners: [2] }],
  [{ voters: [1, 2] }, "r2", { voters: [1] }],
  [{ voters: [1] }, "r2", { voters: [1] }],
  [{ voters: [1] }, "r1", "the last voter cannot be removed"],
  [{ voters: [1] }, "v2 v3", { voters: [1, 2, 3], outgoing: [1], autoLeave: true }],
  [{ voters: [1, 2] }, "r1 l2 v3", { voters: [3], outgoing: [1, 2], learnersNext: [2], autoLeave: true }],
  [{ voters: [1, 2], outgoing: [1] }, "v3", "must leave the joint configuration first"],
  [{ voters: [1, 2], outgoing: [1] }, "v3 v4", "the configuration is already joint"],
  [{ voters: [3], outgoing: [1, 2], learnersNext: [2] }, "", { voters: [3], learners: [2] }],
  [{ voters: [1] }, "", "the configuration is not joint"],
])("applies or rejects a configuration change (before: %j, change: %s, result: %j)", (before, tokens, after) => {
  expect(applyChanges(before, tokens)).toEqual(after);
});

test("uses a joint configuration for a single change if requested", () => {
  expect(applyChanges({ voters: [1] }, "v2", "explicit")).toEqual({ voters: [1, 2], outgoing: [1] });
  expect(applyChanges({ voters: [1] }, "v2", "implicit")).toEqual({ voters: [1, 2], outgoing: [1], autoLeave: true });
});

test("accepts an empty change only when leaving a joint configuration", () => {
  expect(applyChanges({ voters: [1, 2], outgoing: [1] }, "", "explicit")).toEqual({ voters: [1, 2] });
  expect(applyChanges({ voters: [1] }, "", "explicit")).toBe("the configuration is not joint");
});
