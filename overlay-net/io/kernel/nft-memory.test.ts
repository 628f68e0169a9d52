import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { getUnshareCommand } from "../../../base/io/unshare.ts";
import { hasNetworkNamespaces } from "../../../test/runner/host.ts";

/** Prints the memory that each of 40 open contexts keeps after a script with two tables, and a later script's errors. */
const program = `
  const { createNft, runNft, trimHeap } = await import(${JSON.stringify(import.meta.resolve("./ffi.ts"))});
  const measure = () => (trimHeap(), process.memoryUsage.rss());
  const open = async () => {
    const context = createNft();
    const errors = await runNft(context, "add table ip one; add chain ip one c; add table ip two; add chain ip two c");
    if (errors !== "") throw new Error(errors);
    return context;
  };
  const first = await open();
  const before = measure();
  for (let count = 0; count < 40; count += 1) await open();
  console.log(JSON.stringify({ bytes: (measure() - before) / 40, errors: await runNft(first, "delete table ip three") }));
`;

test.runIf(hasNetworkNamespaces)("keeps no copy of the ruleset in an open libnftables context", () => {
  const [command = "", ...args] = getUnshareCommand("--net", process.execPath, "--input-type=module");
  const { bytes, errors } = JSON.parse(execFileSync(command, args, { input: program, encoding: "utf8" }));
  expect(bytes).toBeLessThan(500_000);
  expect(errors).toMatch(/^Error: .*No such file or directory/);
});
