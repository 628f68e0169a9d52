import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";

/*
 * Generates the protobuf code and the list of feature labels. By default, it only compares the result with the committed
 * code and exits with 1 if they differ. With `--write` (npm run generate), it writes the result.
 */

const root = fileURLToPath(new URL("../", import.meta.url));
const pairs = [
  {
    source: "proto/skein.proto",
    target: "proto/gen/skein",
    options: ["--no-verify", "--no-delimited", "--no-convert"],
  },
  { source: "raft/proto/raft.proto", target: "raft/proto/gen/raft", options: [] },
];
const commonOptions = ["-t", "static-module", "-w", "esm", "--dts", "--force-number"];

const labelDirectory = "model/labels/features";

const write = process.argv.includes("--write");
const directory = mkdtempSync(join(tmpdir(), "skein-generated-"));
try {
  const stale = pairs.filter((pair) => !generate(pair));
  for (const { target } of stale)
    console.error(`${target}.js is out of date with its .proto file: run npm run generate`);
  const isListCurrent = generateLabelList();
  if (!isListCurrent) console.error(`${labelDirectory}/list.gen.ts is out of date: run npm run generate`);
  process.exitCode = stale.length > 0 || !isListCurrent ? 1 : 0;
} finally {
  rmSync(directory, { recursive: true });
}

/** Returns true if the committed files match the generated files. With `--write`, always returns true. */
function generate({ source, target, options }: (typeof pairs)[number]): boolean {
  const out = write ? join(root, target) : join(directory, basename(target));
  execFileSync("pbjs", [...commonOptions, ...options, "-o", `${out}.js`, source], { cwd: root, stdio: "inherit" });
  return [".js", ".d.ts"].every((ending) => read(`${out}${ending}`) === read(join(root, `${target}${ending}`)));
}

/** The list is static code, because the dashboard validates labels in the browser, where it cannot read a directory. */
function generateLabelList(): boolean {
  const names = readdirSync(join(root, labelDirectory))
    .flatMap((file) => /^(\w+)\.ts$/.exec(file)?.[1] ?? [])
    .sort();
  const lines = [
    "// Generated from the files in this directory by `npm run generate`. Do not edit.",
    'import type { LabelGroup } from "../registry.ts";',
    ...names.map((name) => `import { labelGroup as ${name} } from "./${name}.ts";`),
    "",
    "export const featureLabelGroups: readonly LabelGroup[] = [",
    ...names.map((name) => `  ${name},`),
    "];",
    "",
  ];
  const path = join(root, labelDirectory, "list.gen.ts");
  if (write) writeFileSync(path, lines.join("\n"));
  return read(path) === lines.join("\n");
}

function read(path: string): string {
  return readFileSync(path, "utf8");
}
