import { expect, test } from "vitest";
import { root } from "./code-blocks.ts";
import { readCliHelp, readDaemonHelp } from "./help-texts.ts";

const notice = "<!-- Generated from the --help output by `npx vitest run reference-pages --update`. Do not edit. -->";
const formatBlock = (text: string): string => `\`\`\`text\n${text.trimEnd()}\n\`\`\``;

test("docs/reference/cli.md matches the help texts (regenerate it with `vitest --update`)", async () => {
  const helpTexts = await readCliHelp();
  const commands = [...helpTexts.keys()].filter((command) => command !== "");
  const links = commands
    .filter((command) => !command.includes(" "))
    .map((command) => `[${command}](#skein-${command})`);
  const sections = commands.flatMap((command) => [
    `${command.includes(" ") ? "###" : "##"} skein ${command}`,
    formatBlock(helpTexts.get(command) ?? ""),
  ]);
  const page = [
    "# skein CLI reference",
    notice,
    `Commands: ${links.join(", ")}`,
    "## Global options",
    formatBlock(helpTexts.get("") ?? ""),
    ...sections,
  ];
  await expect(`${page.join("\n\n")}\n`).toMatchFileSnapshot(`${root}/docs/reference/cli.md`);
});

test("docs/reference/skeind.md matches the help text (regenerate it with `vitest --update`)", async () => {
  const page = [
    "# skeind reference",
    notice,
    "To change these settings on an installed node, see [Configure skeind](../guides/installation.md#configure-skeind).",
    formatBlock(readDaemonHelp()),
  ];
  await expect(`${page.join("\n\n")}\n`).toMatchFileSnapshot(`${root}/docs/reference/skeind.md`);
});
