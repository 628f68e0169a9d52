import { expect, test } from "vitest";
import { commands } from "./commands.ts";
import { formatCommandSections } from "./help-sections.ts";

test("lists every command exactly once, and only the tools of the CLI itself outside the four topics", () => {
  const sections = formatCommandSections()
    .split("\n\n")
    .map((section) => ({ title: section.split(":")[0], names: section.match(/(?<=^ {2})\S+/gm) }));
  expect(sections.map(({ title }) => title)).toEqual(["Applications", "Data", "Servers", "Access", "Other commands"]);
  expect(sections.flatMap(({ names }) => names ?? []).sort()).toEqual(Object.keys(commands).sort());
  expect(sections.at(-1)?.names).toEqual(["system", "completion", "version"]);
});
