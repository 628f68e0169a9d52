import { globSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { compareVersions } from "../base/release.ts";
import { isTooOld, oldestPeerVersion } from "../base/supported-versions.ts";
import { version } from "../base/version.ts";

const root = new URL("../", import.meta.url).pathname;
const shims = globSync("**/compat/**/*.{ts,tsx}", {
  cwd: root,
  exclude: ["**/node_modules", "**/dist", "**/*.test.ts"],
});

test("supports live nodes of exactly the previous minor version", () => {
  const [major, minor] = version.split(".").map(Number);
  expect(oldestPeerVersion).toBe(`${major}.${Number(minor) - 1}`);
});

test("every compatibility file names the last version that needs it, and none has expired", () => {
  expect(shims.length).toBeGreaterThan(0);
  const problems = shims.flatMap((file) => {
    const [, subject, last = ""] =
      /^\/\/ Compatibility: (live nodes|stored data) up to (\d+\.\d+)\b/.exec(readFileSync(root + file, "utf8")) ?? [];
    if (subject === undefined) return `${file}: start with "// Compatibility: live nodes|stored data up to X.Y"`;
    if (compareVersions(last, version) >= 0) return `${file}: version ${last} does not exist yet`;
    return subject === "live nodes" && isTooOld(last) ? `${file}: delete it, because ${last} is unsupported` : [];
  });
  expect(problems).toEqual([]);
});
