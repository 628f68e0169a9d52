import { CliError } from "../error.ts";
import type { Terminal } from "../terminal.ts";
import { indentContinuationLines } from "../text/escape.ts";

/** Prints warnings from the managers. `notes` has the warnings that --strict accepts, and `losses` those of the gate. */
export function printWarnings(
  terminal: Terminal,
  warnings: readonly string[],
  notes: readonly string[] = [],
  losses: readonly string[] = [],
): void {
  const levels = new Map([
    ...notes.map((text) => [text, "note"] as const),
    ...losses.map((text) => [text, "loss"] as const),
  ]);
  for (const warning of warnings)
    terminal.warn(`${levels.get(warning) ?? "warning"}: ${indentContinuationLines(warning)}\n`);
}

/** Implements --strict. The caller has printed the warnings. */
export function enforceStrict({ strict }: { readonly strict?: boolean | undefined }, warningCount: number): void {
  if (strict !== true || warningCount === 0) return;
  const warnings = warningCount === 1 ? "the warning" : `the ${warningCount} warnings`;
  throw new CliError(
    `nothing was deployed, because --strict is set: fix ${warnings} above, or run the command without --strict`,
  );
}
