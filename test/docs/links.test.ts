import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { posix } from "node:path";
import { expect, test } from "vitest";
import { root } from "./code-blocks.ts";

const files = String(execFileSync("git", ["ls-files", "--cached", "--others", "--exclude-standard"], { cwd: root }))
  .split("\n")
  .filter((file) => file !== "" && existsSync(`${root}/${file}`));
const pages = files.filter((file) => file.endsWith(".md"));
const readFile = (file: string): string => readFileSync(`${root}/${file}`, "utf8");
const stripCodeBlocks = (markdown: string): string => markdown.replace(/^ *(```+|~~~+).*\n[\s\S]*?^ *\1 *$/gm, "");

/** Returns the anchors that GitHub generates for the headings of a page. A repeated heading gets a numeric suffix. */
function listAnchors(markdown: string): readonly string[] {
  const slugs = [...stripCodeBlocks(markdown).matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) =>
    heading
      .replace(/\]\([^)]*\)/g, "")
      .toLowerCase()
      .replace(/[^\p{L}\p{N}_ -]/gu, "")
      .replaceAll(" ", "-"),
  );
  return slugs.map((slug, index) => {
    const repeats = slugs.slice(0, index).filter((earlier) => earlier === slug).length;
    return repeats === 0 ? slug : `${slug}-${repeats}`;
  });
}

/** Returns the targets of a page's relative links, as paths from the repository root with an optional anchor. */
function listLinkTargets(page: string): readonly string[] {
  const prose = stripCodeBlocks(readFile(page)).replace(/`[^`\n]*`/g, "");
  return [...prose.matchAll(/\]\(([^)\s]+)\)/g)]
    .map(([, link = ""]) => link)
    .filter((link) => !/^[a-z]+:/.test(link))
    .map((link) => (link.startsWith("#") ? page + link : posix.join(posix.dirname(page), link)));
}

function targetExists(target: string): boolean {
  const [path = "", anchor] = target.split("#");
  if (!existsSync(`${root}/${path}`)) return false;
  return anchor === undefined || !path.endsWith(".md") || listAnchors(readFile(path)).includes(anchor);
}

test("generates anchors like GitHub, and ignores comments in code blocks", () => {
  const markdown = "# Jobs (cron)\n## `skein.*` labels\n```\n# comment\n```\n## depends_on\n## depends_on\n";
  expect(listAnchors(markdown)).toEqual(["jobs-cron", "skein-labels", "depends_on", "depends_on-1"]);
});

test("every relative link in a Markdown file points to an existing file and heading", () => {
  const links = pages.flatMap((page) => listLinkTargets(page).map((target) => ({ page, target })));
  expect(links.length).toBeGreaterThan(100);
  expect(links.filter(({ target }) => !targetExists(target)).map(({ page, target }) => `${page}: ${target}`)).toEqual(
    [],
  );
});

test("every documentation path in a source file points to an existing page and heading", () => {
  const mentions = files
    .filter((file) => !/\.(md|png|gz|zst|tar|bin)$/.test(file))
    .flatMap((file) =>
      [...readFile(file).matchAll(/\bdocs\/[\w/-]+\.md(#[\w-]+)?/g)].map(([target]) => ({ file, target })),
    );
  expect(mentions.length).toBeGreaterThan(10);
  expect(
    mentions.filter(({ target }) => !targetExists(target)).map(({ file, target }) => `${file}: ${target}`),
  ).toEqual([]);
});

test("the index links to every page of the manual", () => {
  const linked = new Set(["docs/README.md", ...listLinkTargets("docs/README.md")]);
  expect(pages.filter((page) => /^docs\/(?!adr\/)/.test(page) && !linked.has(page))).toEqual([]);
});
