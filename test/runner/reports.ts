import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Failure } from "../failures/failure.ts";
import type { FileResult } from "./file-result.ts";

export interface Reports {
  readonly failures: readonly Failure[];
  readonly files: readonly FileResult[];
}

/**
 * Runs `work` with environment variables that make every vitest run write its reports. Returns the reports together
 * with the result of `work`.
 */
export async function collectReports<Result>(
  work: (env: NodeJS.ProcessEnv) => Result | Promise<Result>,
): Promise<Reports & { readonly result: Result }> {
  const directory = mkdtempSync(join(tmpdir(), "skein-reports-"));
  const paths = { FAILURES: join(directory, "failures.json"), FILE_RESULTS: join(directory, "files.json") };
  try {
    for (const path of Object.values(paths)) writeFileSync(path, "");
    const result = await work({ ...process.env, ...paths });
    return { result, failures: readLines<Failure>(paths.FAILURES), files: readLines<FileResult>(paths.FILE_RESULTS) };
  } finally {
    rmSync(directory, { recursive: true });
  }
}

function readLines<Line>(path: string): readonly Line[] {
  const lines = readFileSync(path, "utf8").split("\n").slice(0, -1);
  return lines.map((line) => JSON.parse(line) as Line); // The cast matches the reporters' output format.
}
