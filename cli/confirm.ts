import { createInterface } from "node:readline/promises";
import { CliError } from "../client/error.ts";
import type { Context } from "./command.ts";
import { boolFlag } from "./flag.ts";

export const yesFlag = boolFlag("Do not prompt for confirmation", "y");

interface Confirmation {
  /** The value of --yes. */
  readonly yes: boolean | undefined;
  /** Describes the loss. Printed before the prompt, for a command that has not described the loss yet. */
  readonly summary?: string;
  /** If set, a script needs --yes, and fails with this message otherwise. By default, a script proceeds. */
  readonly unattendedError?: string;
}

/**
 * Prompts before a command discards or switches data, and throws unless the user agrees. The prompt depends only on
 * standard input, and goes to standard error, so that piping the output does not skip or hide it.
 */
export async function confirmDataLoss(
  { terminal, signal }: Context,
  { yes, summary, unattendedError }: Confirmation,
): Promise<void> {
  if (yes === true) return;
  if (!process.stdin.isTTY) {
    if (unattendedError !== undefined) throw new CliError(unattendedError);
    return;
  }
  if (summary !== undefined) terminal.warn(`${summary.trimEnd()}\n`);
  const reader = createInterface({ input: process.stdin, output: process.stderr, terminal: false });
  const endOfInput = new Promise<string>((resolve) => reader.once("close", () => resolve("")));
  // Ctrl-C aborts the signal, which rejects the prompt's promise.
  const reply = await Promise.race([reader.question("Continue? [y/N] ", { signal }).catch(() => ""), endOfInput]);
  reader.close();
  if (!/^y(es)?$/i.test(reply.trim())) throw new CliError("Canceled. Nothing was changed.");
}
