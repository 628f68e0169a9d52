import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { CheckName, Finding, Limits } from "./checks.ts";
import type { Mutant } from "./mutant.ts";

/** The findings of the checks for one mutant, or for the unmodified sources. */
export interface MutantResult {
  readonly mutant: string | undefined;
  readonly findings: ReadonlyMap<CheckName, Finding>;
}

export interface MutantJob {
  /** The name of the mutant, or undefined for the unmodified sources. */
  readonly mutant: string | undefined;
  /** The checks to run, in this order. */
  readonly checks: readonly CheckName[];
  readonly limits: Limits;
  /** Whether to stop at the first check that detects a failure. */
  readonly untilFound: boolean;
}

/**
 * Returns the checks for a mutant, fastest first. Disk checks only run for mutants in io/, because no other code
 * touches files.
 */
export function selectChecks(mutant: Mutant | undefined): readonly CheckName[] {
  const touchesFiles = mutant === undefined || mutant.file.startsWith("io/");
  return touchesFiles ? ["scenario", "disk", "simulation"] : ["scenario", "simulation"];
}

/** Checks normally finish much sooner. Only a mutant that causes an infinite loop reaches this timeout. */
const timeoutMs = 600_000;

/** Runs the checks in a child process. The mutant is applied before any source file is imported. */
async function runJob(job: MutantJob): Promise<MutantResult> {
  const output = await new Promise<string>((resolve, reject) => {
    const args = [fileURLToPath(new URL("./child.ts", import.meta.url)), JSON.stringify(job)];
    execFile(process.execPath, args, { timeout: timeoutMs, killSignal: "SIGKILL" }, (error, stdout) => {
      if (error === null) resolve(stdout);
      else reject(new Error(`failed to check ${job.mutant ?? "the sources"}`, { cause: error }));
    });
  });
  // The cast is safe because child.ts printed this JSON.
  const found = JSON.parse(output) as Partial<Record<CheckName, Finding>>;
  const findings = job.checks.flatMap((check) => {
    const finding = found[check];
    return finding === undefined ? [] : [[check, finding] as const];
  });
  return { mutant: job.mutant, findings: new Map(findings) };
}

/** Runs up to `atOnce` jobs in parallel, and reports each result as soon as it is available. */
export async function runJobs(
  jobs: readonly MutantJob[],
  options: { readonly atOnce: number; readonly onExamined: (result: MutantResult) => void },
): Promise<readonly MutantResult[]> {
  const waiting = [...jobs];
  const results: MutantResult[] = [];
  const worker = async (): Promise<void> => {
    for (let job = waiting.shift(); job !== undefined; job = waiting.shift()) {
      const result = await runJob(job);
      results.push(result);
      options.onExamined(result);
    }
  };
  await Promise.all(Array.from({ length: options.atOnce }, worker));
  return results;
}
