import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, expect, test } from "vitest";
import { buildFromSource, isBuildOutdated } from "./source-build.ts";

let root: string;
const { signal } = new AbortController();

function write(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

function readBuiltScripts(): string {
  const assets = join(root, "dist/skein/web/assets");
  return readdirSync(assets)
    .map((name) => readFileSync(join(assets, name), "utf8"))
    .join();
}

/** Creates a fake repository whose UI is a single script. Like the real UI, the script imports from `model/`. */
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "skein-source-build-"));
  mkdirSync(join(root, "node_modules"));
  symlinkSync(fileURLToPath(new URL("../../node_modules/vite", import.meta.url)), join(root, "node_modules/vite"));
  write("package.json", '{ "type": "module" }');
  write("dashboard/ui/vite.config.ts", `export default { root: ${JSON.stringify(join(root, "dashboard/ui"))} };`);
  write("dashboard/ui/index.html", '<script type="module" src="./src/main.ts"></script>');
  write("dashboard/ui/src/main.ts", 'import "../../../model/title.ts";');
  write("model/title.ts", 'document.title = "first title";');
});
afterEach(() => rmSync(root, { recursive: true }));

test("builds a missing UI, and builds it again only after a source file has changed", async () => {
  expect(isBuildOutdated(root)).toBe(true);
  await buildFromSource(root, signal);
  expect(readBuiltScripts()).toContain("first title");
  expect(isBuildOutdated(root)).toBe(false);
  write("model/title.ts", 'document.title = "second title";');
  expect(isBuildOutdated(root)).toBe(true);
  await buildFromSource(root, signal);
  expect(readBuiltScripts()).toContain("second title");
  expect(readBuiltScripts()).not.toContain("first title");
});

test("reports the compiler's error and keeps the previous build when the build fails", async () => {
  await buildFromSource(root, signal);
  rmSync(join(root, "model/title.ts"));
  await expect(buildFromSource(root, signal)).rejects.toThrow("model/title.ts");
  expect(readBuiltScripts()).toContain("first title");
  expect(readdirSync(join(root, "dist"))).toEqual(["skein"]);
  expect(isBuildOutdated(root)).toBe(true);
});

test("loads the configuration without writing to node_modules, which belongs to root after `sudo npm start`", async () => {
  await buildFromSource(root, signal);
  expect(readdirSync(join(root, "node_modules"))).not.toContain(".vite-temp");
});

test("never builds in an installed package, which has no sources", () => {
  rmSync(join(root, "dashboard"), { recursive: true });
  expect(isBuildOutdated(root)).toBe(false);
});
