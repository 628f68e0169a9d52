import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { readCodeBlocks, root } from "./code-blocks.ts";

/* Checks the text that the manual quotes from the example application and from error messages. */

const readFile = (path: string): string => readFileSync(`${root}/${path}`, "utf8");
const blocks = readCodeBlocks();

test.each([
  ["standby:", "db"],
  ["backup:", "db"],
  ["release:", "web"],
])("the guides' excerpts with %s match the service %s of the shop", (key, service) => {
  const shop = parse(readFile("deploy/examples/shop/compose.yml"));
  const excerpts = blocks.filter(({ text }) => text.startsWith(`x-skein:\n  ${key}`));
  expect(excerpts).not.toEqual([]);
  for (const { text, location } of excerpts) expect(shop.services[service], location).toMatchObject(parse(text));
});

test("every PostgreSQL example sets the password that the official image requires", () => {
  const examples = blocks.filter(({ text, language }) => language !== "text" && /\bpostgres:\d/.test(text));
  expect(examples).not.toEqual([]);
  expect(examples.filter(({ text }) => !text.includes("POSTGRES_PASSWORD"))).toEqual([]);
});

const messageSections = ["Updates", "Volumes and standby copies", "Backups"];

test.each(messageSections)("every message in the troubleshooting section %s exists in the source code", (heading) => {
  const sections = readFile("docs/troubleshooting.md").split("\n## ");
  const cells = sections.find((section) => section.startsWith(`${heading}\n`))?.match(/^\| `[^|]+/gm) ?? [];
  expect(cells).not.toEqual([]);
  const messages = cells.flatMap((cell) => cell.split("`").filter((_, index) => index % 2 === 1));
  const patterns = messages.flatMap((message) => ["-e", message]);
  const found = String(execFileSync("git", ["grep", "-hF", ...patterns, "--", "*.ts", ":!*.test.ts"], { cwd: root }));
  expect(messages.filter((message) => !found.includes(message))).toEqual([]);
});
