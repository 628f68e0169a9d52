import { readFileSync, writeFileSync } from "node:fs";
import { lineDiff } from "./diff.ts";
import { rewriteScenario } from "./parse.ts";
import { runScenario, type ScenarioResult } from "./runner.ts";

/*
 * Usage: node raft/test/scenario/main.ts [--rewrite] FILE…. Runs interaction scenarios, and exits with 0 only if all
 * output matches. With --rewrite (or REWRITE=1), the actual output replaces the expected output in the files.
 */

/** The number of differences to show. Later differences are usually caused by the first ones. */
const differencesShown = 3;

const rewrite = process.argv.includes("--rewrite") || process.env["REWRITE"] === "1";
const files = process.argv.slice(2).filter((argument) => argument !== "--rewrite");
if (files.length === 0) {
  print("usage: npm run raft:scenario -- [--rewrite] FILE…");
  process.exitCode = 1;
} else {
  const passed = files.filter((file) => report(file)).length;
  print(`${passed} of ${files.length} scenarios match`);
  if (passed < files.length) process.exitCode = 1;
}

/** Runs one file and prints the result. Returns true if the output matches. */
function report(file: string): boolean {
  const text = read(file);
  if (text === undefined) return false;
  const result = runScenario(text);
  if (rewrite && result.error === undefined) {
    writeFileSync(file, rewriteScenario(text, result.commands, result.outputs));
    print(`wrote ${file}`);
    return true;
  }
  if (result.error === undefined && result.differences.length === 0) {
    print(`ok    ${file} (${result.commands.length} commands)`);
    return true;
  }
  printFailure(file, result);
  return false;
}

function printFailure(file: string, { differences, error }: ScenarioResult): void {
  print(`FAIL  ${file}`);
  for (const { line, command, expected, actual } of differences.slice(0, differencesShown)) {
    print(`${file}:${line}: ${command}`, ...lineDiff(expected, actual).map((text) => `    ${text}`));
  }
  const more = differences.length - differencesShown;
  if (more > 0) print(`… and ${more} more commands with different output`);
  if (error !== undefined) print(`${file}:${error}`);
}

function read(file: string): string | undefined {
  try {
    return readFileSync(file, "utf8");
  } catch (error) {
    print(`FAIL  ${file}: ${error instanceof Error ? error.message : String(error)}`);
    return undefined;
  }
}

function print(...lines: readonly string[]): void {
  process.stdout.write(`${lines.join("\n")}\n`);
}
