import { globSync } from "node:fs";
import { basename } from "node:path";
import { longSuites, newestEngineSuites, runSuites } from "./e2e/suites.ts";
import { needsRoot, root, runSteps, type Step } from "./runner/step.ts";
import { exitWithSummary } from "./runner/summary.ts";

/*
 * `npm run test:long` runs the tests that are too slow for `npm test`. Every `NAME.long.ts` file is
 * a part called NAME. `npm run test:long -- PART...` runs only the named parts, and `newest` selects all
 * `newest:*` parts.
 */

const setup: Step = {
  name: "setup",
  what: "required packages",
  command: ["node", "test/setup.ts", "long"],
  skipReason: needsRoot,
};

/** Soak tests run at a small size by default, and at full size here (see `soakSize`). */
const soakParts = [
  soak("mutants", "every injected Raft bug is detected", ["raft/test/mutant/mutant.test.ts"]),
  soak("simulation", "500 seeds of the Raft simulation", ["raft/test/sim/simulation.test.ts"]),
  soak("kill", "Raft processes are killed under load", ["raft/test/kill/kill.test.ts"]),
  soak("model", "2,000 random histories of the planner, and 5,000 with data and permissions", [
    "test/model/model.test.ts",
    "test/model/corrupt-rows.test.ts",
    "manager/plan/release/held-update.test.ts",
  ]),
  soak("swarms", "random faults in clusters, with loss of quorum", ["test/cluster/membership/random-swarm.test.ts"]),
  soak("fuzz", "random worker messages, and all long inputs for parsers", [
    "manager/io/dispatcher/worker-fuzz.test.ts",
    "test/parser-limits/parsers.test.ts",
    "test/parser-limits/cli-parsers.test.ts",
  ]),
];

const unitSlow: Step = {
  name: "unit:slow",
  what: "the manual's examples, malformed input, slow links, host variants",
  command: ["vitest", "run", "--project", "slow"],
};

const longFiles = globSync("**/*.long.ts", { cwd: root, exclude: ["**/node_modules", "dist"] }).sort();
const fileParts = longFiles.map((file) => ({
  name: basename(file, ".long.ts"),
  what: file,
  command: ["vitest", "run", "--config", "test/long.config.ts", file],
}));
const parts: readonly Step[] = [unitSlow, ...soakParts, ...fileParts, ...longSuites, ...newestEngineSuites];

const selected = process.argv
  .slice(2)
  .flatMap((name) => (name === "newest" ? newestEngineSuites.map((suite) => suite.name) : [name]));
const unknown = selected.filter((name) => !parts.some((part) => part.name === name));
if (unknown.length > 0) {
  console.error(`unknown part: ${unknown.join(", ")}. Parts: ${parts.map((part) => part.name).join(", ")}`);
  process.exit(2);
}
const isSelected = ({ name }: Step): boolean => selected.length === 0 || selected.includes(name);
exitWithSummary([
  ...(await runSteps([setup, ...[unitSlow, ...soakParts, ...fileParts].filter(isSelected)])),
  ...(await runSuites(longSuites.filter(isSelected))),
  ...(await runSuites(newestEngineSuites.filter(isSelected))),
]);

function soak(name: string, what: string, files: readonly string[]): Step {
  return { name, what, command: ["vitest", "run", ...files], env: { SOAK: "full" } };
}
