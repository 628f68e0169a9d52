import type { StackFailure, StackRevisionDetails } from "../../model/stack/api.ts";
import type { ClientContext } from "../context.ts";
import { describeUnconvergedService } from "../service/progress.ts";
import { printReleaseLog } from "../service/release-log.ts";
import { escapeLine } from "../text/escape.ts";
import type { RevisionWatcher } from "./watcher.ts";

/** Prints why a revision has ended without success, after the output of the task that caused it. */
export async function printFailureCause(
  context: ClientContext,
  stack: string,
  { failures, views }: RevisionWatcher,
  { Number: number, State, SupersededBy, Failure, Error: error }: StackRevisionDetails,
): Promise<void> {
  const { terminal } = context;
  const subject = `revision ${number} of stack ${stack}`;
  if (State === "superseded") {
    terminal.warn(`${subject} was superseded by revision ${SupersededBy} before it had finished\n`);
    return;
  }
  await failures.printLatest(views);
  if (Failure?.TaskID !== undefined) {
    const { Cause, Service, TaskID } = Failure;
    await (Cause === "release" ? printReleaseLog(context, Service, TaskID) : failures.printTask(Service, TaskID));
  }
  terminal.warn(`${subject} ${State === "failed" ? "failed" : "was cancelled"}: ${escapeLine(error ?? "")}\n`);
  if (Failure?.Cause === "timeout")
    for (const view of views)
      if (view.Outcome === "starting" || view.Outcome === "crash-loop")
        terminal.warn(`${describeUnconvergedService(view)}\n`);
  if (Failure !== undefined) terminal.warn(getHint(Failure));
}

function getHint({ Service, Cause }: StackFailure): string {
  const name = escapeLine(Service);
  if (Cause === "rejected") return "";
  if (Cause === "modified") return `For details, run: skein service history ${name}\n`;
  return Cause === "crash-loop"
    ? `For the full log, run: skein service logs --all ${name}\n`
    : `For details, run: skein service ps --no-trunc ${name}\n`;
}

/** Lists the services that the revision would change, but has not reached. */
export function describePending({ Services }: StackRevisionDetails): string {
  const pending = Services.filter(({ State, Effect }) => State === "pending" && Effect !== "keep");
  return escapeLine(pending.map(({ Name }) => Name).join(", "));
}
