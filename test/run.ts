import { longSuites, runSuites, type Suite, suites, withFiles } from "./e2e/suites.ts";
import { needsRoot, type Outcome, runSteps, type Step } from "./runner/step.ts";
import { exitWithSummary } from "./runner/summary.ts";

/*
 * `npm test` runs all steps and prints one summary. The exit code is 0 only if no step failed. An argument can be a
 * step name, `quick` for the fast checks, `e2e` for all end-to-end suites, or the path of an end-to-end test file.
 */

const setup: Step = {
  name: "setup",
  what: "required packages",
  command: ["node", "test/setup.ts"],
  skipReason: needsRoot,
};

const staticChecks: readonly Step[] = [
  { name: "promises", what: "no floating promises", command: ["oxlint", "--type-aware", "--deny-warnings"] },
  { name: "types", what: "TypeScript, strict, without the tests", command: ["tsc", "-p", "tsconfig.source.json"] },
  { name: "dead-code", what: "no unused code", command: ["knip", "--no-progress"] },
  { name: "page-types", what: "TypeScript of the dashboard", command: ["tsc", "-p", "dashboard/ui/tsconfig.json"] },
  { name: "lint", what: "format and lint", command: ["biome", "check", "--error-on-warnings", "."] },
  { name: "generated", what: "generated code matches its sources", command: ["node", "test/generated.ts"] },
];

const unitQuick: Step = {
  name: "unit:quick",
  what: "pure code, scenarios, the API, the CLI, code conventions",
  command: ["vitest", "run", "--project", "sync", "--project", "component"],
};
const unitIntegration: Step = {
  name: "unit:integration",
  what: "clusters in one process, Raft over loopback, the kernel, a browser",
  command: ["vitest", "run", "--project", "integration", "--project", "mocked"],
};

const groups: Readonly<Record<string, readonly Step[]>> = {
  quick: [...staticChecks, unitQuick],
  unit: [unitQuick, unitIntegration],
  e2e: suites,
};

/** Includes the suites of `test:long`, so that their files can also be selected by path. */
const allSuites = [...suites, ...longSuites];
const selected = process.argv.slice(2);
const steps = [setup, ...staticChecks, unitQuick, unitIntegration, ...suites];
const names = [...Object.keys(groups), ...steps.map((step) => step.name)];
const unknown = selected.filter((arg) => !names.includes(arg) && !allSuites.some(({ files }) => files.includes(arg)));
if (unknown.length > 0) {
  console.error(`unknown step: ${unknown.join(", ")}. Use the path of a *.e2e.ts file, or one of: ${names.join(", ")}`);
  process.exit(2);
}

const outcomes: readonly Outcome[] = [
  ...(await runSteps([setup].filter(isSelected))),
  ...(await runSteps(staticChecks.filter(isSelected), 2)),
  ...(await runSteps([unitQuick, unitIntegration].filter(isSelected))),
  ...(await runSuites(allSuites.flatMap(selectFiles))),
];
exitWithSummary(outcomes);

function isSelected(step: Step): boolean {
  return selected.length === 0 || selected.some((arg) => arg === step.name || groups[arg]?.includes(step));
}

function selectFiles(suite: Suite): readonly Suite[] {
  if (suites.includes(suite) && isSelected(suite)) return [suite];
  const files = suite.files.filter((file) => selected.includes(file));
  return files.length === 0 ? [] : [withFiles(suite, files)];
}
