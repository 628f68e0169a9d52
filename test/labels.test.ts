import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { loadCompose } from "../cli/compose/load.ts";
import { skeinLabels } from "../cli/compose/skein-keys.ts";

/* Checks that docs/reference/labels.md names every label that the code knows, and no other. */

const root = fileURLToPath(new URL("../", import.meta.url));
const page = readFileSync(`${root}docs/reference/labels.md`, "utf8");
const rows = page.split("\n").filter((line) => line.startsWith("| `skein."));
const cells = rows.map((row) =>
  row
    .split("|")
    .slice(1, -1)
    .map((cell) => cell.trim()),
);
const documented = cells.map(([label = ""]) => label.replaceAll("`", ""));

test("every label in the code has its row, and every row its label", () => {
  expect(documented).toEqual([...new Set(documented)]);
  expect([...documented].sort()).toEqual(labelsInCode());
});

test("a row has a default and a line on what it does", () => {
  for (const [, ...more] of cells) {
    expect(more).toHaveLength(2);
    expect(more.every((cell) => cell !== "")).toBe(true);
  }
});

test("the page's example means what it says", () => {
  const [, example = ""] = /```yaml\n([\s\S]*?)```/.exec(page) ?? [];
  const files = [{ name: "compose.yaml", text: example }];
  const { compose } = loadCompose({ files, directory: "/stack", variables: {}, readText: () => "" });
  expect(skeinLabels(compose.services?.["db"]?.["x-skein"])).toEqual({
    "skein.on-lost": "fence",
    "skein.restart.max-delay": "2m",
  });
});

/** Strings in the product's code that are a whole label. The name of its socket looks like one, and is left out. */
function labelsInCode(): readonly string[] {
  const listed = execFileSync("git", ["ls-files", "--cached", "--others", "--exclude-standard", "*.ts"], { cwd: root });
  const product = /^(model|manager|worker|overlay-net|scheduler|cli|daemon)\//;
  const files = String(listed)
    .split("\n")
    .filter((file) => product.test(file) && !/\.(test|e2e|long)\.ts$|contract\.ts$|\/(scenario|test)\//.test(file));
  const texts = files.map((file) => readFileSync(`${root}${file}`, "utf8"));
  const found = texts.flatMap((text) =>
    [...text.matchAll(/"(skein\.[a-z][a-z.-]*[a-z]\d?)"/g)].map(([, label = ""]) => label),
  );
  return [...new Set(found)].filter((label) => label !== "skein.sock").sort();
}
