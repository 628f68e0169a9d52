import { globSync } from "node:fs";
import { basename } from "node:path";
import { needsRoot, root, runSteps, type Step } from "./runner/step.ts";
import { exitWithSummary } from "./runner/summary.ts";

/*
 * `npm run test:long` runs the tests that are too slow for `npm test`, one part at a time. Every `NAME.long.ts` file is
 * a part called NAME. `npm run test:long -- PART...` runs only the named parts.
 */

const setup: Step = {
  name: "setup",
  what: "required packages",
  command: ["node", "test/setup.ts", "long"],
  skipReason: needsRoot,
};

const longFiles = globSync("**/*.long.ts", { cwd: root, exclude: ["**/node_modules", "dist"] }).sort();
const parts: readonly Step[] = longFiles.map((file) => ({
  name: basename(file, ".long.ts"),
  what: file,
  command: ["vitest", "run", "--config", "test/long.config.ts", file],
}));

const wanted = process.argv.slice(2);
const unknown = wanted.filter((name) => !parts.some((part) => part.name === name));
if (unknown.length > 0) {
  console.error(`unknown part: ${unknown.join(", ")}. Parts: ${parts.map((part) => part.name).join(", ")}`);
  process.exit(2);
}
const chosen = parts.filter((part) => wanted.length === 0 || wanted.includes(part.name));
exitWithSummary(await runSteps([setup, ...chosen]));
