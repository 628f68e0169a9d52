import { globSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { beforeAll, expect, test } from "vitest";
import { commands, type Entry, isGroup } from "../cli/commands.ts";
import { parseFlags } from "../daemon/flags.ts";

/* What the docs tell people to type has to exist. */

const root = fileURLToPath(new URL("../", import.meta.url));
const pages = ["README.md", ...globSync("docs/**/*.md", { cwd: root })];
const texts = pages.map((path) => ({ path, text: readFileSync(root + path, "utf8") }));
/** Every command with its --help, by its words. */
const helps = new Map<string, string>();

beforeAll(async () => {
  const entries = Object.entries(commands).flatMap(([word, entry]): [string, Entry][] =>
    isGroup(entry) ? Object.entries(entry.commands).map(([next, one]) => [`${word} ${next}`, one]) : [[word, entry]],
  );
  for (const [words, entry] of entries) {
    const terminal = { print: (text) => helps.set(words, text) };
    await (await entry.load()).execute({ terminal } as never, ["--help"]);
  }
}, 60_000);

test("every command of skein exists", () => {
  const typed = texts.flatMap(({ path, text }) =>
    [...text.matchAll(/(?:^|`)skein ([a-z]+)(?: ([a-z-]+))?/gm)].map(([, first = "", second = ""]) => ({
      path,
      first,
      second,
    })),
  );
  expect(typed.length).toBeGreaterThan(50);
  const wrong = typed.filter(({ first, second }) => {
    const entry = commands[first];
    return entry === undefined || (isGroup(entry) && second !== "" && !helps.has(`${first} ${second}`));
  });
  expect(wrong).toEqual([]);
});

test("every flag in the operators' pages is one of skeind's or of skein's", () => {
  const daemon = parseFlags(["--help"], {});
  const known = [daemon.kind === "say" ? daemon.text : "", ...helps.values()].join("\n");
  const operators = texts.filter(({ path }) => /OPERATIONS|security/.test(path));
  const named = operators.flatMap(({ path, text }) =>
    [...text.matchAll(/`(--[a-z-]+)`/g)].map(([, flag = ""]) => ({ path, flag })),
  );
  expect(named.length).toBeGreaterThan(10);
  expect(named.filter(({ flag }) => !new RegExp(`${flag}\\b`).test(known))).toEqual([]);
});

test("every npm script exists", () => {
  const { scripts } = JSON.parse(readFileSync(`${root}package.json`, "utf8")) as { scripts: object }; // The shape of npm's.
  const named = texts.flatMap(({ path, text }) =>
    [...text.matchAll(/npm run (?:--silent )?([a-z:-]+)/g)].map(([, name = ""]) => ({ path, name })),
  );
  expect(named.filter(({ name }) => !(name in scripts))).toEqual([]);
});
