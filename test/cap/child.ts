import { writeSync } from "node:fs";
import type { HardCase } from "./hard-case.ts";
import { tryHard } from "./hard-case.ts";

/*
 * The child process of findOverruns(). It runs a module's stress cases from the given index, and reports its progress.
 */

const [table = "", first = "0"] = process.argv.slice(2);
// The cast is safe because the parent passes only modules that export `stressCases`.
const { hardCases } = (await import(table)) as { readonly hardCases: readonly HardCase[] };
for (const [at, hard] of [...hardCases.entries()].slice(Number(first))) {
  const wrong = await tryHard(hard, (attempt) => tell({ at, attempt }));
  tell({ wrong });
}
tell({ over: true });

/** Writes synchronously. Otherwise the last attempt before a crash would be lost. */
function tell(news: object): void {
  writeSync(1, `${JSON.stringify(news)}\n`);
}
