import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";

/*
 * Generates the protobuf code. By default, it only compares the result with the committed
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

const write = process.argv.includes("--write");
const directory = mkdtempSync(join(tmpdir(), "skein-generated-"));
try {
  const stale = pairs.filter((pair) => !generate(pair));
  for (const { target } of stale)
    console.error(`${target}.js is out of date with its .proto file: run npm run generate`);
  process.exitCode = stale.length > 0 ? 1 : 0;
} finally {
  rmSync(directory, { recursive: true });
}

/** Returns true if the committed files match the generated files. With `--write`, always returns true. */
function generate({ source, target, options }: (typeof pairs)[number]): boolean {
  const out = write ? join(root, target) : join(directory, basename(target));
  execFileSync("pbjs", [...commonOptions, ...options, "-o", `${out}.js`, source], { cwd: root, stdio: "inherit" });
  return [".js", ".d.ts"].every((ending) => read(`${out}${ending}`) === read(join(root, `${target}${ending}`)));
}

function read(path: string): string {
  return readFileSync(path, "utf8");
}
