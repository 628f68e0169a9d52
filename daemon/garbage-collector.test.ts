import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";

/**
 * Runs a process that has a large heap and allocates 1 GB of short-lived buffers. Returns the number of full garbage
 * collections.
 */
function countFullCollections(setup: string): number {
  const program = `
    import { configureGarbageCollector } from ${JSON.stringify(import.meta.resolve("./garbage-collector.ts"))};
    ${setup}
    const state = Array.from({ length: 1_000_000 }, () => new Array(20).fill(0));
    const recent = [];
    console.log("start");
    for (let count = 0; count < 1_000; count += 1) {
      recent[count % 40] = Buffer.alloc(1_100_000).toString("latin1");
      await new Promise(setImmediate);
    }
    console.log(state.length);`;
  const output = execFileSync(process.execPath, ["--trace-gc", "--input-type=module", "-e", program], {
    encoding: "utf8",
  });
  return output.slice(output.indexOf("start\n")).split("Mark-Compact").length - 1;
}

test("garbage collector tuning reduces the number of full collections", () => {
  expect(countFullCollections("configureGarbageCollector();")).toBeLessThan(countFullCollections("") / 2);
});
