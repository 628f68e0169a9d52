import { describeDownNodes } from "../../base/down-nodes.ts";
import { formatRollbackCommand } from "../../base/kept-services.ts";
import type { StackRecovery, StackRevisionDetails } from "../../model/stack/api.ts";
import { describePromotion } from "../service/wait.ts";
import { escapeLine } from "../text/escape.ts";

/* The advice after a paused or failed revision. The managers choose the rollback, so that it does not harm a database. */

/** Returns the commands that continue and abort a paused revision. */
export function describeCanaryPause(stack: string, { Services, Recovery }: StackRevisionDetails): string {
  const held = Services.filter(({ State }) => State === "held").map(({ Name }) => Name);
  if (held.length === 0) return "";
  if (Recovery === undefined || Recovery.Keep.length === 0)
    return describePromotion(held, `skein stack rollback ${stack}`);
  return describePromotion(held, formatRollbackCommand(stack, Recovery.To, Recovery.Keep)) + explainKeep(Recovery);
}

/** Returns the command that leads from a failed revision to a working stack. */
export function describeRecovery(stack: string, revision: StackRevisionDetails): string {
  const recovery = revision.Recovery;
  if (recovery === undefined) return "";
  const { To, Keep, IsRepeat } = recovery;
  const nodes = IsRepeat === true ? revision.Failure?.DownNodes : undefined;
  if (nodes !== undefined) {
    const command = formatRollbackCommand(stack, To, Keep);
    return `${escapeLine(`The rollback is incomplete, because ${describeDownNodes(nodes)}. To finish it once all nodes are ready, run: ${command}`)}\n`;
  }
  const goal =
    IsRepeat === true
      ? "Deploy a file with a working version of each service, or fix the cause and"
      : revision.Kind === "rollback" && To !== revision.RollbackTo
        ? `To return to revision ${To}, which this rollback was meant to replace,`
        : `To restore revision ${To}${Keep.length === 0 ? "" : ` except for ${Keep.join(", ")}`},`;
  return `${explainKeep(recovery)}${escapeLine(`${goal} run: ${formatRollbackCommand(stack, To, Keep)}`)}\n`;
}

function explainKeep({ To, Keep }: StackRecovery): string {
  const text = `The image or volume of ${Keep.join(", ")} in revision ${To} may not work with the current data, so --keep selects the newer version.`;
  return Keep.length === 0 ? "" : `${escapeLine(text)}\n`;
}
