import { globSync } from "node:fs";
import { expect, test } from "vitest";
import { attempt } from "../../deploy/tools/command.ts";
import { luaSources } from "./lua-sources.ts";

test("luacheck accepts every script, and the proxy loads every script", async () => {
  const directory = `${import.meta.dirname}/../lua`;
  const files = globSync("*.lua", { cwd: directory }).sort();
  expect(
    Object.keys(luaSources)
      .map((name) => `${name}.lua`)
      .sort(),
  ).toEqual(files);
  const { code, stdout, stderr } = await attempt(["luacheck", "--no-color", ...files], { directory });
  expect(code, stdout + stderr).toBe(0);
});
