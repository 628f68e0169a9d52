import { CliError } from "../error.ts";
import type { Terminal } from "../terminal.ts";
import { indentContinuationLines } from "../text/escape.ts";

/** Prints warnings from the managers. `notes` has the warnings that --strict accepts. */
export function printWarnings(terminal: Terminal, warnings: readonly string[], notes: readonly string[] = []): void {
  const noteSet = new Set(notes);
  for (const warning of warnings)
    terminal.warn(`${noteSet.has(warning) ? "note" : "warning"}: ${indentContinuationLines(warning)}\n`);
}

/** Implements --strict. The caller has printed the warnings. */
export function enforceStrict({ strict }: { readonly strict?: boolean | undefined }, warningCount: number): void {
  if (strict !== true || warningCount === 0) return;
  const warnings = warningCount === 1 ? "the warning" : `the ${warningCount} warnings`;
  throw new CliError(
    `nothing was deployed, because --strict is set: fix ${warnings} above, or run the command without --strict`,
  );
}
