import { needsRoot, runSteps, type Step } from "./runner/step.ts";
import { exitWithSummary } from "./runner/summary.ts";

/*
 * `npm test` runs everything that proves the project, one step after the other, and prints one summary at the end,
 * and under it the tests that failed. The exit code is 0 only if every step passed. `npm test -- unit types` runs the
 * named steps only.
 */

const steps: readonly Step[] = [
  { name: "setup", what: "what the machine needs", command: ["node", "test/setup.ts"], skipReason: needsRoot },
  { name: "types", what: "TypeScript, strict, without the tests", command: ["tsc", "-p", "tsconfig.source.json"] },
  { name: "page-types", what: "the same for the dashboard's pages", command: ["tsc", "-p", "web/tsconfig.json"] },
  { name: "lint", what: "format and lint", command: ["biome", "check", "--error-on-warnings", "."] },
  { name: "promises", what: "no promise floats", command: ["oxlint", "--type-aware", "--deny-warnings"] },
  { name: "generated", what: "protobuf code is what the .proto files say", command: ["node", "test/generated.ts"] },
  { name: "dead-code", what: "nothing is unused", command: ["knip", "--no-progress"] },
  { name: "unit", what: "unit, scenario, simulation, contract, tidy", command: ["vitest", "run"] },
  {
    name: "e2e",
    what: "real engines, real containers, real packets in the lab",
    command: ["node", "test/e2e/run.ts"],
    skipReason: needsRoot,
  },
];

const wanted = process.argv.slice(2);
const unknown = wanted.filter((name) => !steps.some((step) => step.name === name));
if (unknown.length > 0) {
  console.error(`unknown step: ${unknown.join(", ")}. Steps: ${steps.map((step) => step.name).join(", ")}`);
  process.exit(2);
}
exitWithSummary(await runSteps(steps.filter((step) => wanted.length === 0 || wanted.includes(step.name))));
