import { createInterface } from "node:readline";
import { CliError } from "../client/error.ts";
import type { Context } from "./command.ts";
import { boolFlag } from "./flag.ts";

export const yesFlag = boolFlag("Accept the losses that the command would cause, without a prompt", "y");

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
  context: Context,
  { yes, summary, unattendedError }: Confirmation,
): Promise<void> {
  if (yes === true) return;
  if (!process.stdin.isTTY) {
    if (unattendedError !== undefined) throw new CliError(unattendedError);
    return;
  }
  if (summary !== undefined) context.terminal.warn(`${summary.trimEnd()}\n`);
  if (!(await confirm(context))) throw new CliError("Canceled. Nothing was changed.");
}

export async function confirm({ terminal, signal }: Context, question = "Continue?"): Promise<boolean> {
  terminal.warn(`${question} [y/N] `);
  // Ctrl-C and the end of input close the reader.
  const reader = createInterface({ input: process.stdin, signal });
  const reply = await new Promise<string>((resolve) => reader.once("line", resolve).once("close", () => resolve("")));
  reader.close();
  return /^y(es)?$/i.test(reply.trim());
}
