import { expect, test } from "vitest";
import { buildRetryRules, retryTable } from "../../nft/retry-rules.ts";
import { OptionalTable } from "./optional-table.ts";

const rules = buildRetryRules("host");

function failWith(reason: string): OptionalTable {
  const nft = (): Promise<void> => Promise.reject(new Error(`Could not process rule: ${reason}`));
  return new OptionalTable({ nft, hasTables: async () => false }, retryTable);
}

test.each(["Operation not supported", "No such file or directory"])(
  "tolerates a kernel that reports: %s",
  async (reason) => {
    const table = failWith(reason);
    await table.apply(rules);
    expect(await table.isIntact()).toBe(true);
    await table.remove();
  },
);

test("throws any other error", async () => {
  await expect(failWith("Cannot allocate memory").apply(rules)).rejects.toThrow("memory");
});
