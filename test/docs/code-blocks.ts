import { globSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

export const root = fileURLToPath(new URL("../../", import.meta.url)).replace(/\/$/, "");

export interface CodeBlock {
  /** "docs/PAGE.md:LINE", for test titles and errors only: nothing else depends on where a block is. */
  readonly location: string;
  /** The word after the opening fence; empty if there is none. */
  readonly language: string;
  readonly text: string;
  /** From a comment `<!-- not run: REASON -->` directly above the block. */
  readonly skipReason?: string;
}

/** The code blocks of README.md and of all pages under docs/. */
export function readCodeBlocks(): readonly CodeBlock[] {
  const pages = ["README.md", ...globSync("docs/**/*.md", { cwd: root }).sort()];
  return pages.flatMap((page) => parseCodeBlocks(page, readFileSync(`${root}/${page}`, "utf8")));
}

const fenced = /^(?<indent> *)(?<fence>```+|~~~+)(?<language>\S*).*\n(?<body>[\s\S]*?)^ *\k<fence> *$/;
/** Four spaces after an empty line, unless they continue a list item. */
const indented = /(?<=^\S.*\n\n)(?<!^(?:[-*]|\d+\.) .*\n\n)(?<indentedBody>(?: {4}.*\n)+)/;
const anyBlock = new RegExp(`${fenced.source}|${indented.source}`, "gm");

/** Finds fenced and indented code blocks. */
export function parseCodeBlocks(page: string, markdown: string): readonly CodeBlock[] {
  return [...markdown.matchAll(anyBlock)].map(({ index, groups = {} }) => {
    const { indent = "    ", language = "", body, indentedBody = "" } = groups;
    const before = markdown.slice(0, index);
    const [, skipReason] = /<!-- not run: ([^\n]+) -->\s*$/.exec(before) ?? [];
    return {
      location: `${page}:${before.split("\n").length}`,
      language,
      text: (body ?? indentedBody).replace(new RegExp(`^${indent}`, "gm"), ""),
      ...(skipReason !== undefined && { skipReason }),
    };
  });
}

/** The commands of a shell block, without comments and with continuation lines joined. In a block with `$ ` prompts, other lines are output. */
export function splitCommands(text: string): readonly string[] {
  const lines = text.replace(/\\\n\s*/g, "").split("\n");
  const prompted = lines.filter((line) => line.startsWith("$ ")).map((line) => line.slice(2));
  return (prompted.length > 0 ? prompted : lines)
    .map((line) => line.replace(/(^|\s+)# .*$/, "").trim())
    .filter((line) => line !== "");
}
