import { parseArgs } from "node:util";
import { getErrorMessage } from "../../base/error.ts";
import { runSuites } from "../e2e/suites.ts";
import { formatPart, readDurations, saveDurations } from "./list.ts";
import { findUnmetNeeds, listNeeds } from "./needs.ts";
import { catalog } from "./parts.ts";
import { fitToHost, type Part, type Scope, selectParts } from "./select.ts";
import { type Outcome, runSteps } from "./step.ts";
import { exitWithSummary } from "./summary.ts";

const usage = `npm test                      runs the standard parts
npm run test:long             runs the long parts, which takes hours
npm test -- NAME...           runs parts or groups. Groups: ${[...catalog.groups.keys()].join(", ")}
npm test -- PATH_OR_WORD...   runs the test files whose path contains the argument, including long tests
npm test -- --list [ARG...]   shows the purpose, requirements and duration of all parts, or of the selected parts`;

const allParts = [...catalog.standard, ...catalog.long];

/** Runs the parts that the command line selects, and prints one summary. The exit code is 0 only if no part failed. */
export async function runTests(scope: Scope): Promise<void> {
  const { args, flags, parts } = parseCommandLine(scope);
  if (flags.help) console.log(usage);
  else if (flags.list) printList(args.length === 0 ? allParts : parts, args.length > 0);
  else await runParts(parts, await setUpHost(parts, args.includes("setup")));
}

interface CommandLine {
  readonly args: readonly string[];
  readonly flags: { readonly list?: boolean; readonly help?: boolean };
  readonly parts: readonly Part[];
}

function parseCommandLine(scope: Scope): CommandLine {
  try {
    const options = { list: { type: "boolean" }, help: { type: "boolean", short: "h" } } as const;
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    return { args: positionals, flags: values, parts: selectParts(catalog, scope, positionals) };
  } catch (error) {
    console.error(`${getErrorMessage(error)}\n\n${usage}`);
    process.exit(2);
  }
}

function printList(parts: readonly Part[], showsFiles: boolean): void {
  const durations = readDurations();
  const sections = Map.groupBy(parts, (part) => (isLong(part) ? "long parts" : "standard parts"));
  for (const [heading, section] of sections)
    console.log([`── ${heading}`, ...section.map((part) => formatPart(part, durations, showsFiles)), ""].join("\n"));
}

function isLong(part: Part): boolean {
  return catalog.long.some(({ name }) => name === part.name);
}

/** The parts of `quick` need no packages, so they never change the host. */
async function setUpHost(parts: readonly Part[], isRequested: boolean): Promise<readonly Outcome[]> {
  const isQuick = parts.every((part) => catalog.groups.get("quick")?.some(({ name }) => name === part.name));
  if (isQuick && !isRequested) return [];
  const command = ["node", "test/setup.ts", ...(parts.some(isLong) ? ["long"] : [])];
  return await runSteps([{ name: "setup", what: "required packages", command }]);
}

async function runParts(selected: readonly Part[], setup: readonly Outcome[]): Promise<void> {
  const unmet = await findUnmetNeeds(selected.flatMap(({ needs, files }) => [...needs, ...files.flatMap(listNeeds)]));
  const parts = selected.map((part) => fitToHost(part, unmet));
  const getStage = (name: Part["stage"]): readonly Part[] => parts.filter(({ stage }) => stage === name);
  const outcomes = [
    ...setup,
    ...(await runSteps(getStage("static"), 2)),
    ...(await runSteps(getStage("serial"))),
    ...(await runSuites(getStage("labs"))),
    ...(await runSuites(getStage("newest labs"))),
  ];
  const complete = outcomes.filter(
    ({ kind, step }) =>
      kind === "passed" &&
      allParts.some(({ name, files }) => name === step.name && files.length === step.files?.length),
  );
  saveDurations(Object.fromEntries(complete.map(({ step, seconds }) => [step.name, Math.ceil(seconds)])));
  exitWithSummary(outcomes, [...unmet]);
}
