import { writeSync } from "node:fs";
import type { StressCase } from "./stress-case.ts";
import { runStressCase } from "./stress-case.ts";

/*
 * The child process that findOverruns() starts. It runs a module's stress cases, starting at the given index, and
 * reports its progress.
 */

const [table = "", first = "0"] = process.argv.slice(2);
// The cast is safe because the parent passes only modules that export `stressCases`.
const { stressCases } = (await import(table)) as { readonly stressCases: readonly StressCase[] };
for (const [at, stressCase] of [...stressCases.entries()].slice(Number(first))) {
  const wrong = await runStressCase(stressCase, (attempt) => report({ at, attempt }));
  report({ wrong });
}
report({ over: true });

/** Writes synchronously. Otherwise the last attempt before a crash would be lost. */
function report(message: object): void {
  writeSync(1, `${JSON.stringify(message)}\n`);
}
