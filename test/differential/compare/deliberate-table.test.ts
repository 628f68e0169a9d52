import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { root } from "../../runner/step.ts";
import { withDeliberateTable } from "./deliberate-table.ts";

test("docs/reference/swarm-differences.md has the table of deliberate differences (vitest --update writes it)", async () => {
  const path = `${root}docs/reference/swarm-differences.md`;
  await expect(withDeliberateTable(readFileSync(path, "utf8"))).toMatchFileSnapshot(path);
});
