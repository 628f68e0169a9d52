import { readFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { expect, test } from "vitest";
import { buildDocumentWithKey, everyKey, getDeployRequests } from "../test/every-key.ts";

/*
 * docs/reference/compose.md documents how Skein handles each key of the Compose Specification. These tests try every
 * form of every key. Each key must be rejected, cause a warning, or change the requests that are sent to the managers.
 */

type Outcome = "supported" | "warning" | "note" | "rejected" | "no effect";

function getOutcome(section: string, key: string, sample: unknown): Outcome {
  const before = getDeployRequests(buildDocumentWithKey(section, key, undefined));
  const after = getDeployRequests(buildDocumentWithKey(section, key, sample));
  if (after.problems !== "") {
    expect(after.problems).toMatch(/^compose\.yml:\d+:\d+ .*: ./);
    return "rejected";
  }
  if (after.warnings.length > before.warnings.length) return "warning";
  if (after.notes?.length) return "note";
  return isDeepStrictEqual(after, before) ? "no effect" : "supported";
}

const titles: Readonly<Record<string, string>> = {
  top: "Top level",
  services: "Services",
  "networks.back": "Networks",
  "volumes.data": "Volumes",
  "secrets.key": "Secrets and configs",
  "configs.app": "Secrets and configs",
};

/** Parses a section's table rows: `key`, `key` | support | … */
function parseTableRows(title: string): ReadonlyMap<string, string> {
  const [, text = ""] = page.split(`\n## ${title}\n`);
  const [local = ""] = text.split("\n## ");
  const rows = local.split("\n").filter((line) => line.startsWith("| `"));
  return new Map(
    rows.flatMap((line) => {
      const [, names = "", word = ""] = line.split("|").map((cell) => cell.trim());
      return names.split(", ").map((name) => [name.replaceAll("`", ""), word] as const);
    }),
  );
}

/** Finds the row for the key or its nearest documented ancestor. */
function findRow(key: string, rows: ReadonlyMap<string, string>): string | undefined {
  const parts = key
    .replaceAll("[]", "")
    .replace(/^networks\.back\./, "networks.")
    .replace(/^depends_on\.\w+\./, "depends_on.")
    .split(".");
  const names = parts.map((_, index) => parts.slice(0, parts.length - index).join("."));
  return names.find((name) => rows.has(name));
}

const page = readFileSync(new URL("../../../docs/reference/compose.md", import.meta.url), "utf8");
test.each(everyKey)(
  "a compose key behaves as documented in docs/reference/compose.md (section %s, key %s)",
  (section, key, values) => {
    const rows = parseTableRows(titles[section] ?? "");
    const outcomes = new Set(values.map((value) => getOutcome(section, key, value)));
    // Some values never have an effect, such as an empty `command:`. Report "no effect" for a key only if that is the
    // outcome for all of its sample values.
    if (outcomes.size > 1) outcomes.delete("no effect");
    expect([...outcomes]).toEqual([rows.get(findRow(key, rows) ?? "")]);
  },
);

test("docs/reference/compose.md lists only keys from the specification", () => {
  for (const [section, title] of Object.entries(titles)) {
    const rows = parseTableRows(title);
    const used = everyKey.filter(([other]) => titles[other] === title).map(([, key]) => findRow(key, rows));
    expect({ section, rows: [...rows.keys()].filter((row) => !used.includes(row)) }).toEqual({ section, rows: [] });
  }
});
