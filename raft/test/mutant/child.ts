import { registerHooks } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Finding } from "./checks.ts";
import { applyMutant } from "./mutant.ts";
import { mutants } from "./mutants.ts";
import type { MutantJob } from "./run-checks.ts";

/** Loads the package with at most one mutant applied, and prints the findings of the checks as JSON. */
const job = JSON.parse(process.argv[2] ?? "") as MutantJob; // The cast is safe because run-checks.ts wrote this JSON.
const mutant = mutants.find(({ name }) => name === job.mutant);
if (mutant !== undefined) {
  const target = pathToFileURL(join(import.meta.dirname, "../..", mutant.file)).href;
  registerHooks({
    load: (url, context, next) => {
      const loaded = next(url, context);
      if (url !== target) return loaded;
      const source = loaded.source === undefined ? "" : Buffer.from(loaded.source as Uint8Array).toString("utf8");
      return { ...loaded, source: applyMutant(mutant, source) };
    },
  });
}

// Import the checks only after registering the hook, so that the hook patches the modules that they load.
const { checks } = await import("./checks.ts");
const findings: Record<string, Finding> = {};
for (const name of job.checks) {
  const finding = await checks[name](job.limits);
  if (finding === undefined) continue;
  findings[name] = finding;
  if (job.untilFound) break;
}
process.stdout.write(JSON.stringify(findings));
