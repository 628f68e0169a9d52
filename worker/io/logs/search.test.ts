import { expect, test } from "vitest";
import { createTextMatcher } from "../../../base/io/text-matcher.ts";
import { filterLog, type LogOpener } from "./search.ts";

/** All lines have the same timestamp. */
async function search(parts: readonly string[], text: string, tail = "all"): Promise<readonly string[]> {
  const open: LogOpener = async function* () {
    for (const part of parts)
      yield [{ stream: "stdout", timestamp: "2026-01-02T03:04:05.0Z", text: Buffer.from(part) }];
  };
  const request = { follow: false, stdout: true, stderr: true, tail, since: "" };
  const log = filterLog(open, createTextMatcher({ text, ignoresCase: false }))(request, new AbortController().signal);
  return (await Array.fromAsync(log)).flat().map((line) => Buffer.from(line.text).toString());
}

test("finds text that the engine has split between two parts of a long line", async () => {
  expect(await search(["an err", "or\n", "fine\n", "last error"], "error")).toEqual(["an error\n", "last error"]);
});

test("applies tail to the matching lines, even if they share a timestamp", async () => {
  expect(await search(["a1\n", "a2\n", "b\n", "a3\n", "b\n"], "a", "2")).toEqual(["a2\n", "a3\n"]);
});

test("lets other work run during a search", async () => {
  let hasRun = false;
  setImmediate(() => (hasRun = true));
  await search(Array(300).fill(`${"x".repeat(1_000)}\n`), "y");
  expect(hasRun).toBe(true);
});
