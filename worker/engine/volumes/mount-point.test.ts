import { expect, test } from "vitest";
import { isMounted } from "./mount-point.ts";

test.each([
  ["/proc", true],
  ["/proc/self", false],
  ["/absent/folder", false],
  ["", false],
])("detects whether a path is a mount point ('%s': %s)", async (directory, expected) => {
  expect(await isMounted(directory)).toBe(expected);
});
