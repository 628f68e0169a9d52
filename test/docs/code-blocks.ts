import { globSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

export const root = fileURLToPath(new URL("../../", import.meta.url)).replace(/\/$/, "");

/** The tutorial page. getting-started.long.ts runs its `console` code blocks. */
export const tutorialPage = "docs/getting-started.md";

export interface CodeBlock {
  /** The page and line number, for test titles and error messages. */
  readonly location: string;
  /** The language tag after the opening fence, or an empty string. */
  readonly language: string;
  readonly text: string;
  /** The reason from a `<!-- not run: REASON -->` comment directly above the block. */
  readonly skipReason?: string;
}

/** Returns the code blocks of README.md and all pages under docs/. */
export function readCodeBlocks(): readonly CodeBlock[] {
  const pages = ["README.md", ...globSync("docs/**/*.md", { cwd: root }).sort()];
  return pages.flatMap((page) => parseCodeBlocks(page, readFileSync(`${root}/${page}`, "utf8")));
}

const fenced = /^(?<indent> *)(?<fence>```+|~~~+)(?<language>\S*).*\n(?<body>[\s\S]*?)^ *\k<fence> *$/;
/** Matches lines that are indented by four spaces and follow an empty line, unless they continue a list item. */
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

/**
 * Splits a shell block into commands. Joins continuation lines and drops comments. If the block has `$ ` prompts, lines
 * without a prompt are ignored.
 */
export function splitCommands(text: string): readonly string[] {
  const lines = text.replace(/\\\n\s*/g, "").split("\n");
  const prompted = lines.filter((line) => line.startsWith("$ ")).map((line) => line.slice(2));
  return (prompted.length > 0 ? prompted : lines)
    .map((line) => line.replace(/(^|\s+)# .*$/, "").trim())
    .filter((line) => line !== "");
}
