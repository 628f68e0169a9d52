import { expect, test } from "vitest";
import type { Stack } from "../../../model/stack/stack.ts";
import { migrateRow } from "./rows.ts";

test("links each revision of a format 1 history to the record that its rollback restores", () => {
  const revisions = [
    { kind: "deploy", state: "succeeded" },
    { kind: "deploy", state: "failed", isAtomic: true },
    { kind: "deploy", state: "succeeded" },
    { kind: "rollback", state: "superseded", rollbackTo: 1 },
    { kind: "deploy", state: "deploying" },
  ].map((revision, index) => ({ ...revision, number: index + 1 }));
  const stack = migrateRow("stack", { id: "shop", revisions } as unknown as Stack); // Only these fields are read.
  expect(stack.revisions.map(({ previous, onFailure }) => [previous, onFailure])).toEqual([
    [undefined, "stay"],
    [1, "rollback"],
    [1, "stay"],
    [3, "stay"],
    [1, "stay"],
  ]);
});
