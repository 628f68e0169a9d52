import { parseArgs } from "node:util";
import { getErrorMessage } from "../../base/error.ts";
import { runSuites } from "../e2e/suites.ts";
import { formatPart, readDurations, referenceDurations, saveDurations } from "./list.ts";
import { findUnmetNeeds, listNeeds } from "./needs.ts";
import { catalog } from "./parts.ts";
import { parseShare, selectShare, shareCount } from "./rotation.ts";
import { fitToHost, isSelfContained, listAllParts, type Part, type Scope, selectParts } from "./select.ts";
import { type Outcome, runSteps, type Step } from "./step.ts";
import { exitWithSummary } from "./summary.ts";

const usage = `npm test -- quick [PATH...]     runs the type checker, the linter, the fast unit tests, and all unit tests in PATH
npm test                        runs all static checks, the unit tests without clusters, and one real cluster
npm test -- extended            runs the other parts that CI runs
npm run test:long               runs the long parts, which takes hours
npm run test:long -- --share N  runs share N of ${shareCount} of the long parts. "today" selects it by the day of the week
npm test -- NAME...             runs parts or groups. Groups: ${[...catalog.groups.keys()].join(", ")}
npm test -- PATH_OR_WORD...     runs the test files whose path contains the argument, including long tests
npm test -- --list [ARG...]     shows the purpose, requirements and duration of all parts, or of the selected parts`;

const allParts = listAllParts(catalog);

/** Runs the parts that the command line selects, and prints one summary. The exit code is 0 only if no part failed. */
export async function runTests(scope: Scope): Promise<void> {
  const { args, flags, parts } = parseCommandLine(scope);
  if (flags.help) console.log(usage);
  else if (flags.list) printList(args.length === 0 && flags.share === undefined ? allParts : parts, args.length > 0);
  else await runParts(parts, await setUpHost(parts, args.includes("setup")));
}

interface CommandLine {
  readonly args: readonly string[];
  readonly flags: { readonly list?: boolean; readonly help?: boolean; readonly share?: string };
  readonly parts: readonly Part[];
}

function parseCommandLine(scope: Scope): CommandLine {
  try {
    const options = {
      list: { type: "boolean" },
      help: { type: "boolean", short: "h" },
      share: { type: "string" },
    } as const;
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    const selected = selectParts(catalog, scope, positionals);
    const share = values.share === undefined ? undefined : parseShare(values.share, new Date());
    const parts = share === undefined ? selected : selectShare(selected, share, referenceDurations);
    if (share !== undefined && parts.length === 0) throw new Error(`share ${share} of the selected parts is empty`);
    return { args: positionals, flags: values, parts };
  } catch (error) {
    console.error(`${getErrorMessage(error)}\n\n${usage}`);
    process.exit(2);
  }
}

function printList(parts: readonly Part[], showsFiles: boolean): void {
  const durations = readDurations();
  for (const [loop, section] of Map.groupBy(parts, getLoop))
    console.log([`── ${loop} parts`, ...section.map((part) => formatPart(part, durations, showsFiles)), ""].join("\n"));
}

function getLoop(part: Part): "main" | "extended" | "long" {
  if (contains(catalog.main, part)) return "main";
  return contains(catalog.extended, part) ? "extended" : "long";
}

/** Compares names, because a selected part can be a copy with fewer files. */
function contains(parts: readonly Part[], part: Part): boolean {
  return parts.some(({ name }) => name === part.name);
}

/** Installs only the packages of the selected loops. The group `setup` installs those of all standard parts. */
async function setUpHost(parts: readonly Part[], isRequested: boolean): Promise<readonly Outcome[]> {
  if (!isRequested && parts.every(isSelfContained)) return [];
  const command = ["node", "test/setup.ts", ...new Set(parts.map(getLoop)), ...(isRequested ? ["extended"] : [])];
  return await runSteps([{ name: "setup", what: "required packages", command }]);
}

async function runParts(selected: readonly Part[], setup: readonly Outcome[]): Promise<void> {
  const unmet = await findUnmetNeeds(selected.flatMap(({ needs, files }) => [...needs, ...files.flatMap(listNeeds)]));
  const parts = selected.map((part) => fitToHost(part, unmet));
  const getStage = (name: Part["stage"]): readonly Part[] => parts.filter(({ stage }) => stage === name);
  const runChecks = async (isBackground: boolean): Promise<readonly Outcome[]> => {
    const prepare = (stage: Part["stage"]): readonly Step[] =>
      getStage(stage).map((part) => ({ ...part, isBackground }));
    return [...(await runSteps(prepare("static"), 2)), ...(await runSteps(prepare("unit")))];
  };
  const hasLabs = getStage("labs").some(({ files }) => files.length > 0);
  const first = [...(hasLabs ? [] : await runChecks(false)), ...(await runSteps(getStage("serial")))];
  const [checks, labs] = await Promise.all([hasLabs ? runChecks(true) : [], runSuites(getStage("labs"))]);
  const outcomes = [...setup, ...checks, ...first, ...labs, ...(await runSuites(getStage("newest labs")))];
  const complete = outcomes.filter(
    ({ kind, step }) =>
      kind === "passed" &&
      step.isBackground !== true &&
      allParts.some(({ name, files }) => name === step.name && files.length === step.files?.length),
  );
  saveDurations(Object.fromEntries(complete.map(({ step, seconds }) => [step.name, Math.ceil(seconds)])));
  exitWithSummary(outcomes, [...unmet]);
}
