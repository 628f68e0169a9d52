import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { root } from "../../runner/step.ts";
import { withDeliberateTable } from "./deliberate-table.ts";

test("keeps the table in docs/reference/swarm-differences.md up to date (run `vitest --update` to regenerate it)", async () => {
  const path = `${root}docs/reference/swarm-differences.md`;
  await expect(withDeliberateTable(readFileSync(path, "utf8"))).toMatchFileSnapshot(path);
});
