import { existsSync, globSync } from "node:fs";
import { expect, test } from "vitest";
import { formatPart } from "./list.ts";
import { listNeeds, needsByFile } from "./needs.ts";
import { catalog } from "./parts.ts";
import { fitToHost, isSelfContained, selectParts } from "./select.ts";
import { root } from "./step.ts";

const select = (...args) => selectParts(catalog, "standard", args);
const getNames = (parts) => parts.map(({ name }) => name);

test.each([
  ["manager/volume/data-safety.test.ts", "unit:quick"],
  ["manager/plan/scenario/scenario.test.ts", "unit:quick"],
  ["cli/stack/routes.test.ts", "unit:workflows"],
  ["test/model/model.test.ts", "unit:simulation"],
  ["test/docs/examples.test.ts", "unit:slow"],
  ["test/e2e/upgrade/upgrade.e2e.ts", "e2e:upgrade"],
  ["test/e2e/install/debian.e2e.ts", "e2e:systemd"],
  ["test/aged/aged-cluster.long.ts", "aged-cluster"],
])("runs %s once, as part of %s", (file, name) => {
  for (const path of [file, `./${file}`, `${root}${file}`])
    expect(select(path)).toMatchObject([{ name, files: [file] }]);
});

test("a word selects files of every kind, but a name in the command's scope selects only that part", () => {
  const kinds = ["unit:integration", "e2e:features", "volume-move", "volume-move-faults"];
  expect(getNames(select("volume-move"))).toEqual(expect.arrayContaining(kinds));
  expect(getNames(selectParts(catalog, "long", ["volume-move"]))).toEqual(["volume-move"]);
  expect(getNames(select("unit", "types"))).toEqual([
    "types",
    "unit:quick",
    "unit:workflows",
    "unit:simulation",
    "unit:integration",
  ]);
});

test.each(["no-such-test", ""])("rejects the argument '%s'", (arg) => {
  expect(() => select("lint", arg)).toThrow(`no part or test file matches "${arg}"`);
});

test.each(["ingress/", "ingress", "deploy/", "worker/"])("`quick %s` adds only unit tests", (path) => {
  const added = getNames(select("quick", path)).filter((name) => !getNames(select("quick")).includes(name));
  expect(added).toContain("unit:integration");
  expect(getNames(select("unit"))).toEqual(expect.arrayContaining(added));
});

test("says how to select the tests of a source file, and a long test", () => {
  expect(() => select("quick", "base/duration.ts")).toThrow("pass its directory");
  expect(() => select("quick", "try-compose.long.ts")).toThrow('omit "quick"');
});

test("leaves out only the files and parts whose needs are unmet", () => {
  const files = ["ingress/io/routing.test.ts", "raft/io/raft-node.test.ts"];
  const [unit, lab] = select(...files, "e2e:cluster").map((part) => fitToHost(part, new Set(["root", "haproxy"])));
  expect(unit).toMatchObject({ files: [files[1]], omittedFiles: [files[0]] });
  expect(lab.skipReason()).toBe("requires root");
});

test("the self-contained parts need nothing from the host, and no standard part needs a Debian mirror", () => {
  const selfContainedParts = select().filter(isSelfContained);
  expect(selfContainedParts).toEqual(expect.arrayContaining(select("quick")));
  expect(selfContainedParts.flatMap(({ files }) => files).filter((file) => listNeeds(file).length > 0)).toEqual([]);
  const standard = [...select(), ...select("extended")];
  expect(standard.flatMap(({ needs, files }) => [...needs, ...files.flatMap(listNeeds)])).not.toContain(
    "Debian mirror",
  );
});

test("`npm test`, `extended` and `unit:slow` together run every unit test file exactly once", () => {
  const files = [...select(), ...select("extended", "unit:slow")].flatMap((part) => part.files);
  const existing = globSync("**/*.test.ts", { cwd: root, exclude: ["**/node_modules", "**/dist"] });
  expect(files.filter((file) => file.endsWith(".test.ts")).sort()).toEqual(existing.sort());
});

test("every file with declared needs exists", () => {
  expect(Object.keys(needsByFile).filter((file) => !existsSync(`${root}${file}`))).toEqual([]);
});

test("lists the duration, purpose and requirements of a long file", () => {
  const text = formatPart(select("power-cut.long")[0], { "power-cut": 600 }, false);
  expect(text).toMatch(/^power-cut +10 min +Cuts the power .*\n +requires .*qemu/);
});

test("marks the duration of the default engine as an estimate for the newest engine", () => {
  const format = (durations) => formatPart(select("newest:worker")[0], durations, false);
  expect(format({ "e2e:worker": 120 })).toContain(" ~2 min ");
  expect(format({ "e2e:worker": 120, "newest:worker": 180 })).toContain(" 3 min ");
});
