import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { withDefaults } from "../io/settings.ts";
import type { RaftOptions } from "../io/types.ts";
import { readme } from "./readme.ts";

const source = (path: string): string => readFileSync(new URL(`../${path}`, import.meta.url), "utf8");

/** Returns the rows of the README table under a heading, without the header row. */
function table(heading: string): readonly (readonly string[])[] {
  const section = new RegExp(`^#+ ${heading}\\n([\\s\\S]*?)(?=^#)`, "m").exec(readme())?.[1] ?? "";
  const rows = section.split("\n").filter((line) => line.startsWith("|"));
  return rows.slice(2).map((row) =>
    row
      .split(/(?<!\\)\|/)
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );
}

/** Extracts the name from a cell such as `addMember({ id, address })`. */
function extractName(cell: string | undefined): string {
  return /^`(\w+)/.exec(cell ?? "")?.[1] ?? `no name in ${cell}`;
}

/** Returns the body of an interface in io/types.ts. */
function getInterfaceBody(name: string): string {
  return new RegExp(`^export interface ${name} .*\\{\\n([\\s\\S]*?)^\\}`, "m").exec(source("io/types.ts"))?.[1] ?? "";
}

test("documents every option in the README, and no other options", () => {
  const options = [...getInterfaceBody("RaftOptions").matchAll(/^ {2}readonly (\w+)(\??):/gm)];
  expect(options.length).toBeGreaterThan(15);
  const required = options.filter(([, , optional]) => optional === "").map(([, name]) => name);
  const rows = table("Options");
  expect(rows.map(([cell]) => extractName(cell)).sort()).toEqual(options.map(([, name]) => name).sort());
  const documentedAsRequired = rows.filter(([, value]) => value === "required").map(([cell]) => extractName(cell));
  expect(documentedAsRequired.sort()).toEqual(required.sort());
});

test("documents the actual default values in the README", () => {
  const least: RaftOptions = {
    id: 1,
    address: "a:1",
    directory: "d",
    stateMachine: { apply: () => undefined, snapshot: async function* () {}, restore: async () => undefined },
    channelCredentials: () => {
      throw new Error("this test opens no connections");
    },
    onFatal: () => undefined,
  };
  const settings: Record<string, unknown> = { ...withDefaults(least) };
  const units: Record<string, number> = { KiB: 1024, MiB: 1024 * 1024 };
  const defaultIn = (cell: string): unknown => {
    const [, digits, unit] = /^([\d,]+)(?: (KiB|MiB))?$/.exec(cell) ?? [];
    return digits === undefined ? cell === "true" : Number(digits.replaceAll(",", "")) * (units[unit ?? ""] ?? 1);
  };
  const simple = table("Options").filter(([, value]) => /^([\d,]+( [KM]iB)?|true|false)$/.test(value ?? ""));
  const documented = Object.fromEntries(simple.map(([cell, value]) => [extractName(cell), defaultIn(value ?? "")]));
  const isSimple = (value: unknown): boolean => typeof value === "number" || typeof value === "boolean";
  const actual = Object.entries(settings).filter(([name, value]) => isSimple(value) && name !== "id");
  expect(documented).toEqual(Object.fromEntries(actual));
  const none = table("Options").filter(([, value]) => value === "none");
  expect(none.filter(([cell]) => extractName(cell) in settings)).toEqual([]);
});

test("lists every error code and error class in the README, and no others", () => {
  const text = source("io/errors.ts");
  const errors = [...text.matchAll(/^export class (\w+) extends RaftError \{[\s\S]*?super\(\s*"([A-Z_]+)"/gm)];
  expect(errors.length).toBe([...text.matchAll(/ extends RaftError /g)].length);
  const rows = table("Errors").map(([code, name]) => `${extractName(code)} ${extractName(name)}`);
  expect(rows.sort()).toEqual(errors.map(([, name, code]) => `${code} ${name}`).sort());
});

test("lists every method and event in the README, and no others", () => {
  const body = getInterfaceBody("RaftNode");
  const methods = new Set([...body.matchAll(/^ {2}(\w+)\(/gm)].map(([, name]) => name));
  expect(
    table("Methods")
      .map(([cell]) => extractName(cell))
      .sort(),
  ).toEqual([...methods].sort());
  const events = [...body.matchAll(/on\(event: "(\w+)"/g)].map(([, name]) => name);
  expect(table("Events").map(([cell]) => extractName(cell))).toEqual(events);
});

/** These files need a comment on every export and every member. Other files need comments only on exports. */
const fullyDocumentedFiles = ["io/types.ts", "core/raft-core.ts"];
const otherFiles = ["io/errors.ts", "io/raft-node.ts", "io/keys.ts", "io/files.ts", "core/types.ts"];

test.each([...fullyDocumentedFiles, ...otherFiles])("has a doc comment on every public declaration in %s", (file) => {
  const lines = source(file).split("\n");
  const counts = fullyDocumentedFiles.includes(file)
    ? /^(export | {2}(readonly |get )?(?!constructor)[a-z]\w+[?(:])/
    : /^export /;
  const silent = lines.filter((line, at) => {
    const before = lines[at - 1] ?? "";
    // Only the first overload needs a comment.
    return counts.test(line) && !/\*\/$/.test(before) && !/^ {2}on\(/.test(before);
  });
  expect(lines.filter((line) => counts.test(line)).length).toBeGreaterThan(1);
  expect(silent).toEqual([]);
});
