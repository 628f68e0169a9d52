import { expect, test } from "vitest";
import { createIdleMemoryCheck } from "./idle-memory.ts";

/**
 * Runs a series of memory checks, and returns the actions taken in each check. Each word in `checks` gives the
 * process's load and its memory size in megabytes.
 */
function actions(checks: string, heapMb = 500): string {
  let [state, done] = ["", [] as string[]];
  const check = createIdleMemoryCheck({
    load: () => (state.startsWith("busy") ? 0.5 : 0.01),
    residentBytes: () => Number(state.slice(4)),
    setSaverMode: (isOn) => done.push(isOn ? "on" : "off"),
    heapBytes: () => heapMb * 1024 * 1024,
    collect: () => done.push("collect"),
    trim: () => done.push("trim"),
  });
  const results = checks.split(" ").map((next) => {
    [state, done] = [next, []];
    check();
    return done.join("+") || "-";
  });
  return results.join(" ");
}

test.each([
  ["does not reduce the memory of a busy process", "busy150 busy200", "- -"],
  ["reduces the memory of an idle process once", "idle130 idle110 idle100 idle100 idle104", "on - off+trim - -"],
  [
    "reduces memory again a minute after it has grown",
    "idle130 idle110 idle100 busy140 idle140 idle140 idle140 idle140",
    "on - off+trim - - - - on",
  ],
  [
    "does not reduce memory between closely spaced changes",
    "idle130 idle110 idle100 busy140 idle140 idle140 busy140 idle140 idle140",
    "on - off+trim - - - - - -",
  ],
  ["interrupts a reduction when the process is busy, and repeats it later", "idle130 busy130 idle130", "on off on"],
])("%s", (_, checks, expected) => {
  expect(actions(checks)).toBe(expected);
});

test("releases a small heap with a single garbage collection, and never forces one for a large heap", () => {
  expect(actions("busy130 idle130 idle130 idle130 idle130 idle130", 30)).toBe("- collect+trim - - - -");
  expect(actions("idle130 idle110 idle100", 65)).toBe("on - off+trim");
});

test("releases a small growth after work, but not the memory that an idle process takes back", () => {
  const idle = "idle108 idle108 idle108 idle108";
  expect(actions(`idle100 ${idle} idle120`, 30)).toBe("collect+trim - - - - collect+trim");
  expect(actions(`idle100 busy108 ${idle}`, 30)).toBe("collect+trim - - - - collect+trim");
});
