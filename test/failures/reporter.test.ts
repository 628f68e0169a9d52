import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { collectReports } from "../runner/reports.ts";

const directory = mkdtempSync(join(tmpdir(), "skein-reporter-"));
afterAll(() => rmSync(directory, { recursive: true }));

const planted = `
describe("planted", () => {
  test("fails", () => expect(1).toBe(2));
  test("passes", () => expect(1).toBe(1));
  test("leaves an error behind", () => void setImmediate(() => { throw new Error("left behind"); }));
  test("is there when that happens", () => new Promise((resolve) => void setImmediate(() => setImmediate(resolve))));
});
`;

test("reports only failed tests and unhandled errors", async () => {
  const config = `import { FailureReporter } from ${JSON.stringify(new URL("./reporter.ts", import.meta.url).href)};
    export default { test: { globals: true, reporters: [new FailureReporter()] } };`;
  writeFileSync(join(directory, "vitest.config.mjs"), config);
  writeFileSync(join(directory, "planted.test.mjs"), planted);
  writeFileSync(join(directory, "broken.test.mjs"), 'throw new Error("not loaded");');
  const { result, failures } = await collectReports((env) => spawnSync("vitest", ["run"], { cwd: directory, env }));
  expect(result.status).toBe(1);
  expect(failures.map(({ title, details }) => [title, details[0]]).sort()).toEqual([
    ["Uncaught Exception during planted.test.mjs > is there when that happens", "Error: left behind"],
    ["broken.test.mjs", "Error: not loaded"],
    ["planted.test.mjs > planted > fails", "AssertionError: expected 1 to be 2 // Object.is equality"],
  ]);
});
