import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { loadCompose } from "../client/compose/load/loader.ts";
import { toSkeinLabels } from "../client/compose/schema/skein-keys.ts";
import { getRouteLabel, routeKeys } from "../model/http/route.ts";
import { checkLabels } from "../model/labels/checks.ts";

/* Checks that docs/reference/labels.md lists exactly the labels that the code uses. */

const root = fileURLToPath(new URL("../", import.meta.url));
const page = readFileSync(`${root}docs/reference/labels.md`, "utf8");
const rows = page.split("\n").filter((line) => line.startsWith("| `skein."));
const cells = rows.map((row) =>
  row
    .split("|")
    .slice(1, -1)
    .map((cell) => cell.trim()),
);
const documentedLabels = cells.map(([label = ""]) => label.replaceAll("`", ""));

test("documents every label in the code exactly once, and no other labels", () => {
  expect(documentedLabels).toEqual([...new Set(documentedLabels)]);
  expect([...documentedLabels].sort()).toEqual(findLabelsInCode());
});

test("gives a default and a description for every label", () => {
  for (const [, ...details] of cells) {
    expect(details).toHaveLength(2);
    expect(details.every((cell) => cell !== "")).toBe(true);
  }
});

test("converts the `x-skein` example in the documentation to the expected labels", () => {
  const [, example = ""] = /```yaml\n([\s\S]*?)```/.exec(page) ?? [];
  const files = [{ name: "compose.yaml", text: example }];
  const { compose } = loadCompose({ files, directory: "/stack", variables: {}, readText: () => "" });
  expect(toSkeinLabels(compose.services?.["db"]?.["x-skein"])).toEqual({
    "skein.on-lost": "fence",
    "skein.restart.max-delay": "2m",
  });
});

/** Returns the string literals in production code that are label names. Excludes "skein.sock", which is a file name. */
function findLabelsInCode(): readonly string[] {
  const fileList = execFileSync("git", ["ls-files", "--cached", "--others", "--exclude-standard", "*.ts"], {
    cwd: root,
  });
  const productionPath = /^(base\/voter-label|(model|manager|node|worker|overlay-net|scheduler|cli|daemon)\/)/;
  const files = String(fileList)
    .split("\n")
    .filter(
      (file) => productionPath.test(file) && !/\.(test|e2e|long)\.ts$|contract\.ts$|\/(scenario|test)\//.test(file),
    );
  const sources = files.map((file) => readFileSync(`${root}${file}`, "utf8"));
  const labels = sources.flatMap((source) =>
    [...source.matchAll(/"(skein\.[a-z][a-z.-]*[a-z]\d?)"/g)].map(([, label = ""]) => label),
  );
  const routeLabels = routeKeys.map((key) => getRouteLabel("", key));
  return [...new Set([...labels, ...routeLabels, ...checkLabels])].filter((label) => label !== "skein.sock").sort();
}
