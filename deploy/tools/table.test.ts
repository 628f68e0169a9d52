import assert from "node:assert/strict";
import { test } from "vitest";
import { formatTable } from "./table.ts";

test("aligns columns and trims trailing spaces", () => {
  const rows = [
    ["HOST", "STATE"],
    ["client", "on"],
    ["m1", ""],
  ];
  assert.equal(formatTable(rows), "HOST    STATE\nclient  on\nm1");
});
