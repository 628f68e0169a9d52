import type { Context } from "../command.ts";
import { confirmDataLoss } from "../confirm.ts";

/** Returns undefined in a script and with --yes, where a revision needs no dry run to decide about a prompt. */
export function findPrompt(context: Context, yes: boolean | undefined): (() => Promise<void>) | undefined {
  return yes !== true && process.stdin.isTTY ? () => confirmDataLoss(context, { yes }) : undefined;
}
