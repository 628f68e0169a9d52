import { describeDownNodes } from "../../model/shared/down-nodes.ts";
import { formatRollbackCommand } from "../../model/shared/kept-services.ts";
import type { StackDeployResponse, StackRevisionDetails } from "../../model/stack/api.ts";
import { describePromotion } from "../service/wait.ts";
import { escapeLine } from "../text/escape.ts";

/* The advice after a paused or failed revision, and the last lines of a rollback. */

/** Returns the commands that continue and abort a paused revision. */
export function describeCanaryPause(stack: string, { Services }: StackRevisionDetails): string {
  const held = Services.filter(({ State }) => State === "held").map(({ Name }) => Name);
  return held.length === 0 ? "" : describePromotion(held, `skein stack rollback ${stack}`);
}

/** Returns the command that leads from a failed revision to a working stack. */
export function describeRecovery(stack: string, { Kind, Failure, Recovery }: StackRevisionDetails): string {
  if (Recovery === undefined) return "";
  const { To, Keep, IsRepeat } = Recovery;
  const describeGoal = (): string => {
    if (IsRepeat !== true)
      return Kind === "rollback"
        ? `To return to revision ${To}, the last successful one,`
        : `To restore revision ${To},`;
    return Failure?.DownNodes === undefined
      ? "Deploy a file with a working version of each service, or fix the cause and"
      : `The rollback is incomplete, because ${describeDownNodes(Failure.DownNodes)}. To finish it once all nodes are ready,`;
  };
  return `${escapeLine(`${describeGoal()} run: ${formatRollbackCommand(stack, To, Keep)}`)}\n`;
}

/** Returns the lines that name the settings that a rollback has kept. */
export function describeKept(
  stack: string,
  { RollbackTo, KeptDetails = [] }: Pick<StackDeployResponse, "RollbackTo" | "KeptDetails">,
): string {
  if (RollbackTo === undefined || KeptDetails.length === 0) return "";
  const who = KeptDetails.some((line) => line.includes(" lacks permission ")) ? "an admin can run" : "run";
  const lines = [
    `The rollback differs from revision ${RollbackTo}:`,
    ...KeptDetails.map((line) => `  ${line}`),
    `To restore the older data and protection too, ${who}: skein stack rollback --to ${RollbackTo} --yes ${stack}`,
  ];
  return lines.map((line) => `${escapeLine(line)}\n`).join("");
}
