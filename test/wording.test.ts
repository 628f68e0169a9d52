import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { root } from "./runner/step.ts";

/**
 * Maps each banned phrase to the standard term that replaces it. The banned phrases must not appear in the
 * documentation or in messages.
 */
const replacements: Readonly<Record<string, string>> = {
  patience: "timeout",
  "processors?": "CPU",
  "packet rules": "nftables rules, firewall rules",
  "signs? of life": "liveness probe, keepalive",
  "way outside": "default route",
  "in clear": "unencrypted",
  "roll.?call": "reconnect grace period",
  "shel(f|ves)": "assignment bucket",
  news: "changes, notifications",
  anew: "again",
  "put right|mend(s|ed)?": "repair",
  "by (itself|themselves)": "automatically",
  "go(es)? on": "continue",
  "again and again": "repeatedly",
  "any more": "no longer",
  "whoever|nobody|somebody|anybody": "name the user, client or process",
  "(is|are) away": "unreachable, down",
  "most managers": "quorum",
  "former (version|manager|key|root)": "previous, older",
  "(is|are|was|be) told": "receives, is notified",
  "what (tasks|nodes) use": "resource usage",
  "who changed what": "audit log",
  "replicas by load": "autoscaling",
  "(started|made|created) by hand": "standalone, manually",
  "heirs?": "replacement task",
  // The lookbehind makes an exception for the nftables chain with this name, because that chain must not be renamed.
  "(?<!(chain|…) )strangers?": "unauthenticated client",
  "remed(y|ies)": "fix",
  meanwhile: "concurrently, in the meantime",
  "folders?": "directory",
  "gives? up|given up": "time out, mark as down",
};

const patterns = Object.entries(replacements).map(([phrase, term]) => ({
  pattern: new RegExp(`\\b(${phrase})\\b`, "i"),
  term,
}));

function findPhrases(texts: readonly string[]): readonly string[] {
  return texts.flatMap((text) =>
    patterns.filter(({ pattern }) => pattern.test(text)).map(({ term }) => `${text} (use: ${term})`),
  );
}

/** Returns string literals and JSX text that contain a space. Placeholders are removed. */
function extractMessages(source: string): readonly string[] {
  const tokens = source.matchAll(
    /\/\/.*|\/\*[\s\S]*?\*\/|"((?:[^"\\\n]|\\.)*)"|'((?:[^'\\\n]|\\.)*)'|`((?:[^`\\]|\\.)*)`|>([\w\s.,:?-]+)<\//g,
  );
  return [...tokens]
    .map(([, ...groups]) => (groups.find((group) => group !== undefined) ?? "").replace(/\$\{[^}]*\}?/g, "…"))
    .filter((text) => text.includes(" "));
}

function extractProse(markdown: string): readonly string[] {
  return markdown.split("\n").map((line) => line.replace(/`[\w.#/-]+`/g, "…"));
}

function readFiles(...globs: readonly string[]): readonly (readonly [string, string])[] {
  return execFileSync("git", ["ls-files", "--cached", "--others", "--exclude-standard", ...globs], { cwd: root })
    .toString()
    .split("\n")
    .filter((file) => file !== "" && existsSync(root + file))
    .map((file) => [file, readFileSync(root + file, "utf8")]);
}

test("searches for nonstandard terms only in string literals and JSX text", () => {
  const source = `log("no sign of life"); // patience\nconst news = \`the \${shelf} goes on\`; <p>It is away</p>`;
  expect(findPhrases(extractMessages(source))).toEqual([
    "no sign of life (use: liveness probe, keepalive)",
    "the … goes on (use: continue)",
    "It is away (use: unreachable, down)",
  ]);
});

test("the documentation uses standard terms", () => {
  const pages = readFiles("*.md");
  expect(pages.length).toBeGreaterThan(30);
  expect(pages.flatMap(([file, text]) => findPhrases(extractProse(text)).map((line) => `${file}: ${line}`))).toEqual(
    [],
  );
});

test("help texts, errors, log messages and dashboard labels use standard terms", () => {
  const sources = readFiles("*.ts", "*.tsx").filter(
    ([file]) => !/\.(test|e2e|long)\.ts$|(^|\/)(test|gen|scenario)\//.test(file),
  );
  expect(sources.length).toBeGreaterThan(500);
  expect(
    sources.flatMap(([file, text]) => findPhrases(extractMessages(text)).map((line) => `${file}: ${line}`)),
  ).toEqual([]);
});
