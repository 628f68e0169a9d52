import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

interface Lock {
  readonly packages: Readonly<Record<string, { readonly hasInstallScript?: boolean; readonly resolved?: string }>>;
}

const file = fileURLToPath(new URL("../package-lock.json", import.meta.url));
const { packages } = JSON.parse(readFileSync(file, "utf8")) as Lock; // The cast follows npm's lock file format.

test("the lock file contains no registry URLs, so any registry mirror works", () => {
  const found = Object.values(packages).filter(({ resolved = "" }) => resolved.includes("://"));
  expect(found).toEqual([]);
});

test("no dependency has an install script", () => {
  const found = Object.entries(packages).filter(([, { hasInstallScript }]) => hasInstallScript === true);
  expect(found.map(([path]) => path)).toEqual([]);
});
