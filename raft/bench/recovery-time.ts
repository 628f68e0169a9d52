import { spawnSync } from "node:child_process";
import { join } from "node:path";
import type { BenchContext, BenchResults } from "./bench.ts";

const script = join(import.meta.dirname, "recovery.ts");

/** Measures how long a member takes to replay a log of a million entries. */
export async function measureRecovery(bench: BenchContext): Promise<BenchResults> {
  bench.progress("recovery: writing and reading a log");
  const environment = { ...process.env, TMPDIR: bench.scope.directory };
  const { status, stdout, stderr } = spawnSync(process.execPath, [script, bench.quick ? "100000" : "1000000"], {
    env: environment,
  });
  if (status !== 0) throw new Error(stderr.toString());
  const lines = stdout.toString().trimEnd().replaceAll("\n", "\n  ");
  return { tables: [`log recovery\n  ${lines}\n`], conclusions: [] };
}
