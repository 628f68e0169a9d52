import { expect, test } from "vitest";
import { isMounted } from "./mounted.ts";

test.each([
  ["/proc", true],
  ["/proc/self", false],
  ["/absent/folder", false],
  ["", false],
])("detects whether '%s' is a mount point: %s", async (folder, expected) => {
  expect(await isMounted(folder)).toBe(expected);
});
