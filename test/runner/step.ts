import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { dockerCliDirectory } from "../../deploy/setup/docker-cli.ts";
import { collectReports, type Reports } from "./reports.ts";

/** One command of a test run, and one line of its summary. */
export interface Step {
  readonly name: string;
  readonly what: string;
  readonly command: readonly string[];
  /** Test files, which are appended to the command. */
  readonly files?: readonly string[];
  /** Test files that cannot run on this host. */
  readonly omittedFiles?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The step runs alongside other steps, with a lower CPU priority. */
  readonly isBackground?: boolean;
  /** Returns the reason why the step cannot run on this host, or undefined if it can. */
  readonly skipReason?: () => string | undefined | Promise<string | undefined>;
}

export interface Outcome extends Reports {
  readonly step: Step;
  readonly kind: "passed" | "failed" | "not run";
  readonly seconds: number;
  readonly note: string;
}

export const root = fileURLToPath(new URL("../../", import.meta.url));

/**
 * The directory for Node's compile cache. Tests start hundreds of Node.js processes. Without a cache, each process
 * would have to strip the types from every source file that it imports.
 */
const compileCache = `${root}.cache/compile`;

/**
 * Runs the steps in order, with up to `lanes` steps in parallel. If steps run in parallel, each line of output is
 * prefixed with the name of its step.
 */
export async function runSteps(steps: readonly Step[], lanes = 1): Promise<readonly Outcome[]> {
  const outcomes: Outcome[] = [];
  const queue = steps.entries();
  const isShared = lanes > 1 && steps.length > 1;
  const runLane = async (): Promise<void> => {
    for (const [index, step] of queue) outcomes[index] = await runStep(step, isShared || step.isBackground === true);
  };
  await Promise.all(Array.from({ length: lanes }, runLane));
  return outcomes;
}

async function runStep(step: Step, isOutputShared: boolean): Promise<Outcome> {
  const started = performance.now();
  const reason = await step.skipReason?.();
  if (reason !== undefined) return { step, kind: "not run", seconds: 0, note: reason, failures: [], files: [] };
  console.log(`\n── ${step.name}: ${step.what}`);
  const output: string[] = [];
  const printLine = (line: string): void => {
    console.log(`${step.name} │ ${line}`);
    if (line.trim() !== "") output.push(line);
  };
  const { result: error, ...reports } = await collectReports((env) =>
    runCommand(step, env, isOutputShared ? printLine : undefined),
  );
  // A static check writes no report, and the output of the later steps would bury its errors.
  const isUnexplained = error !== undefined && reports.failures.length === 0 && output.length > 0;
  const failures = isUnexplained ? [{ title: step.name, details: output }] : reports.failures;
  const seconds = (performance.now() - started) / 1000;
  return { step, kind: error === undefined ? "passed" : "failed", seconds, note: error ?? "", ...reports, failures };
}

/**
 * Resolves to the reason why the command failed, or to undefined if it succeeded. Without `onLine`, the command writes
 * directly to the terminal.
 */
function runCommand(step: Step, env: NodeJS.ProcessEnv, onLine?: (line: string) => void): Promise<string | undefined> {
  const priority = step.isBackground === true ? ["nice", "-n", "5"] : [];
  const [program = "", ...args] = [...priority, ...step.command, ...(step.files ?? [])];
  const child = spawn(program, args, {
    cwd: root,
    env: { NODE_COMPILE_CACHE: compileCache, ...env, PATH: `${dockerCliDirectory}:${env["PATH"]}`, ...step.env },
    stdio: onLine === undefined ? "inherit" : ["ignore", "pipe", "pipe"],
  });
  for (const input of [child.stdout, child.stderr]) {
    if (input !== null && onLine !== undefined) createInterface({ input }).on("line", onLine);
  }
  return new Promise((resolve) => {
    child.on("error", (error) => resolve(error.message));
    child.on("close", (code, signal) => resolve(code === 0 ? undefined : `exit code ${code ?? signal}`));
    // Do not rely on the "close" event alone. If a failed test leaves a daemon running, the daemon can hold the pipes
    // open forever.
    child.on("exit", () => {
      setTimeout(() => {
        child.stdout?.destroy();
        child.stderr?.destroy();
      }, 2_000).unref();
    });
  });
}
