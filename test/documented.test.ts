import { globSync, readFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { commands, isGroup } from "../cli/commands.ts";
import { root } from "./docs/code-blocks.ts";
import { readCliHelp, readDaemonHelp } from "./docs/help-texts.ts";

/* Checks that every command, flag and npm script in the documentation really exists. */

const pages = ["README.md", ...globSync("docs/**/*.md", { cwd: root })].map((path) => ({
  path,
  text: readFileSync(`${root}/${path}`, "utf8"),
}));
/** The guides also mention these flags, which belong to other programs. */
const foreignFlags = new Set(["--arch", "--mac-address", "--no-lock"]);
let helpTexts: ReadonlyMap<string, string>;

beforeAll(async () => {
  helpTexts = await readCliHelp();
});

test("every `skein` command in the docs exists", () => {
  const mentions = pages.flatMap(({ path, text }) =>
    [...text.matchAll(/(?:^|`|\$ )skein ([a-z][a-z-]*)(?: ([a-z][a-z-]*))?/gm)].map(
      ([, command = "", subcommand = ""]) => ({
        path,
        command,
        subcommand,
      }),
    ),
  );
  expect(mentions.length).toBeGreaterThan(50);
  const unknown = mentions.filter(({ command, subcommand }) => {
    const entry = commands[command];
    return entry === undefined || (isGroup(entry) && subcommand !== "" && !helpTexts.has(`${command} ${subcommand}`));
  });
  expect(unknown).toEqual([]);
});

test("every flag in the guides is a flag of `skein` or `skeind`", () => {
  const allHelp = [readDaemonHelp(), ...helpTexts.values()].join("\n");
  const mentions = pages
    .filter(({ path }) => /^docs\/(guides\/|getting-started|troubleshooting)/.test(path))
    .flatMap(({ path, text }) => [...text.matchAll(/`(--[a-z-]+)`/g)].map(([, flag = ""]) => ({ path, flag })));
  expect(mentions.length).toBeGreaterThan(10);
  expect(mentions.filter(({ flag }) => !(foreignFlags.has(flag) || new RegExp(`${flag}\\b`).test(allHelp)))).toEqual(
    [],
  );
});

test("every npm script in the docs exists", () => {
  // The cast is safe because npm validates package.json.
  const { scripts } = JSON.parse(readFileSync(`${root}/package.json`, "utf8")) as { scripts: object };
  const mentions = pages.flatMap(({ path, text }) =>
    [...text.matchAll(/npm run (?:--silent )?([a-z:-]+)/g)].map(([, name = ""]) => ({ path, name })),
  );
  expect(mentions.filter(({ name }) => !(name in scripts))).toEqual([]);
});
