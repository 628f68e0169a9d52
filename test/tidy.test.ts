import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";

/*
 * Checks the rules of docs/internals/directories.md that a machine can check. It scans plain text on purpose, because that needs
 * no compiler API and its mistakes are easy to see.
 */

const root = fileURLToPath(new URL("../", import.meta.url));

/** Which folders each folder may import, from docs/internals/directories.md. The longest folder that matches a file counts. */
const mayImport: Record<string, readonly string[]> = Object.fromEntries(
  [...(read("docs/internals/directories.md") ?? "").matchAll(/^- \*\*`([a-z/-]+)\/`\*\*: .* Imports (.*)\.$/gm)].map(
    ([, folder = "", imports = ""]) => [
      folder,
      imports === "anything" ? ["*"] : [...imports.matchAll(/`([^`]+)`/g)].map((match) => match[1] ?? ""),
    ],
  ),
);

/**
 * Code in these folders may touch the clock, chance, disk, network and processes; all other is pure and synchronous.
 */
const shell =
  /(^|\/)io\/|^(cli|daemon|node(?!\/role\/)|dashboard|deploy|test|manager\/api|worker\/engine|raft\/test|raft\/bench)\//;
const isTest = (file: string): boolean =>
  /\.(test|e2e|long)\.ts$|(^|\/)scenario\/|contract\.ts$|(^|\/)test\//.test(file);

const files = execFileSync("git", ["ls-files", "--cached", "--others", "--exclude-standard", "*.ts", "*.tsx"], {
  cwd: root,
})
  .toString()
  .split("\n")
  .filter((file) => file !== "" && !file.includes("/gen/") && !file.endsWith(".d.ts") && file.includes("/"))
  .map((file) => ({ file, text: read(file) }))
  .filter((entry): entry is { file: string; text: string } => entry.text !== undefined);

test("the rules look at the whole project", () => {
  expect(files.length).toBeGreaterThan(100);
  const seen = new Set(files.map(({ file }) => areaOf(file)));
  expect([...seen].sort()).toEqual(Object.keys(mayImport).sort());
});

describe("imports point where the table allows", () => {
  test.each(Object.keys(mayImport))("%s", (area) => {
    const wrong = files
      .filter(({ file }) => areaOf(file) === area && !isTest(file))
      .flatMap(({ file, text }) => importsOf(file, text).map((target) => ({ file, target })))
      .filter(({ target }) => !allowed(area, areaOf(target)))
      .map(({ file, target }) => `${file} imports ${target}`);
    expect(wrong).toEqual([]);
  });
});

test("the command takes only types from model, so that it loads none of it", () => {
  const command = files.filter(({ file }) => areaOf(file) === "cli" && !isTest(file));
  expect(command.some(({ file, text }) => importsOf(file, text).some(isOfModel))).toBe(true);
  const wrong = command.flatMap(({ file, text }) =>
    importsOf(file, withoutTypeImports(text))
      .filter(isOfModel)
      .map((target) => `${file} imports values of ${target}`),
  );
  expect(wrong).toEqual([]);
});

test("pure code touches no clock, no dice, no world, and is synchronous", () => {
  const banned = [
    /\bDate\.now\(/,
    /\bnew Date\(\)/,
    /\bMath\.random\(/,
    /\bset(Timeout|Interval|Immediate)\(/,
    /\brandom(UUID|Bytes)\b/,
    /from "node:/,
    /\bprocess\./,
    /\basync\b(?! iter)/,
    /\bawait\b/,
  ];
  const pure = files.filter(({ file }) => !shell.test(file) && !isTest(file) && !/^proto\/|\.config\.ts$/.test(file));
  expect(pure.length).toBeGreaterThan(40);
  const wrong = pure.flatMap(({ file, text }) =>
    banned
      .filter((pattern) => pattern.test(withoutComments(text)))
      .filter((pattern) => !isPureCrypto(file, pattern))
      .map((pattern) => `${file}: ${pattern.source}`),
  );
  expect(wrong).toEqual([]);
});

test("raft-ts knows nothing of Skein", () => {
  const members = files.filter(({ file }) => file.startsWith("raft/"));
  expect(members.length).toBeGreaterThan(10);
  const wrong = members.filter(({ file, text }) => importsOf(file, text).some((target) => !target.startsWith("raft/")));
  expect(wrong.map(({ file }) => file)).toEqual([]);
});

test("nothing is left over", () => {
  const marks = /\b(TODO|FIXME|XXX|HACK)\b|@ts-(ignore|expect-error|nocheck)|\b(test|describe|it)\.(only|skip|todo)\(/;
  const wrong = files.filter(({ file, text }) => file !== "test/tidy.test.ts" && marks.test(text));
  expect(wrong.map(({ file }) => file)).toEqual([]);
});

test("tests do not sleep", () => {
  const wrong = files
    .filter(({ file }) => isTest(file) && file !== "test/tidy.test.ts" && !file.startsWith("test/bench/"))
    .filter(({ text }) => /await (sleep|delay|wait)\(\s*\d|setTimeout\(resolve, *\d{3,}/.test(text))
    .map(({ file }) => file);
  expect(wrong).toEqual([]);
});

/** `node:crypto` hashes are functions of their input: the CA's pure part may use them. */
function isPureCrypto(file: string, pattern: RegExp): boolean {
  if (pattern.source !== 'from "node:' || !/^manager\/ca\//.test(file)) return false;
  const used = [...(read(file) ?? "").matchAll(/from "(node:[a-z/]+)"/g)].map((match) => match[1]);
  return used.every((name) => name === "node:crypto");
}

function allowed(area: string, target: string): boolean {
  const list = mayImport[area] ?? [];
  const covers = (one: string): boolean => one === target || (one.endsWith("*") && target.startsWith(one.slice(0, -1)));
  return area === target || list.some(covers);
}

function areaOf(file: string): string {
  const areas = Object.keys(mayImport).filter((area) => file.startsWith(`${area}/`));
  return areas.sort((left, right) => right.length - left.length)[0] ?? dirname(file);
}

function importsOf(file: string, text: string): string[] {
  const found = [...text.matchAll(/(?:from|import\()\s*"(\.[^"]+)"/g)];
  const targets = found.map((match) => relative(root, join(root, dirname(file), match[1] ?? "")));
  return targets.filter((target) => target !== "package.json"); // Imported for the version.
}

function isOfModel(target: string): boolean {
  return areaOf(target).startsWith("model");
}

function withoutTypeImports(text: string): string {
  return text.replace(/^import type [^;]*;$/gm, "");
}

function withoutComments(text: string): string {
  return text.replace(/\/\*[\s\S]*?\*\//g, "").replace(/(^|[^:"'`])\/\/.*$/gm, "$1");
}

function read(file: string): string | undefined {
  try {
    return readFileSync(join(root, file), "utf8");
  } catch {
    return undefined; // Deleted in the work tree, but still in git's index.
  }
}
