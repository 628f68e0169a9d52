import { appendFileSync } from "node:fs";
import { relative } from "node:path";
import { stripVTControlCharacters } from "node:util";
import type { Reporter, SerializedError, TestModule } from "vitest/node";
import type { Failure } from "./failure.ts";

/**
 * Appends each failure as a JSON line to the file named by the FAILURES environment variable. `npm test` prints these
 * failures at the end. This custom reporter is needed because Vitest's built-in machine-readable reports either omit
 * unhandled errors or use XML.
 */
export class FailureReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly SerializedError[]): void {
    const file = process.env["FAILURES"];
    if (file === undefined) return;
    const failures = [...modules.flatMap(collectFailures), ...unhandled.map(unhandledError)];
    for (const failure of failures) appendFileSync(file, `${JSON.stringify(failure)}\n`);
  }
}

function collectFailures(module: TestModule): readonly Failure[] {
  const { relativeModuleId: name } = module;
  const isOver = module.state() !== "pending" && module.state() !== "queued";
  const hooks = [...module.children.allSuites()].filter((suite) => suite.errors().length > 0);
  return [
    ...(isOver ? [] : [{ title: `${name} did not finish`, details: [] }]),
    ...(module.errors().length === 0 ? [] : [{ title: name, details: module.errors().flatMap(getDetails) }]),
    ...hooks.map((suite) => ({ title: `${name} > ${suite.fullName}`, details: suite.errors().flatMap(getDetails) })),
    ...[...module.children.allTests("failed")].map((test) => ({
      title: `${name} > ${test.fullName}`,
      details: (test.result().errors ?? []).flatMap(getDetails),
    })),
  ];
}

function unhandledError(error: SerializedError): Failure {
  const { type, VITEST_TEST_PATH: file, VITEST_TEST_NAME: test } = error;
  const during = [typeof file === "string" ? getName(file) : "", typeof test === "string" ? test : ""]
    .filter((name) => name !== "")
    .join(" > ");
  return { title: `${String(type ?? "Unhandled Error")}${during && ` during ${during}`}`, details: getDetails(error) };
}

function getDetails(error: SerializedError): readonly string[] {
  const { name = "Error", message, stacks = [], cause, diff } = error;
  const place = stacks.find(({ file }) => !file.includes("/node_modules/"));
  return [
    ...splitNonEmptyLines(`${name}: ${message}`),
    ...(place === undefined ? [] : [`at ${getName(place.file)}:${place.line}`]),
    ...(typeof diff === "string" ? splitNonEmptyLines(diff) : []),
    ...(cause === undefined ? [] : getDetails(cause)),
  ];
}

function splitNonEmptyLines(text: string): readonly string[] {
  return stripVTControlCharacters(text)
    .split("\n")
    .filter((line) => line.trim() !== "");
}

function getName(file: string): string {
  return relative(process.cwd(), file);
}
