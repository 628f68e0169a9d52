import { formatExceptions } from "../../model/shared/kept-services.ts";
import type { StackDeployResponse, StackRevisionDetails } from "../../model/stack/api.ts";
import { ApiError } from "../api/api.ts";
import type { ClientContext } from "../context.ts";
import { getTimeoutMs, printTaskWarnings, reportKeptImages } from "../service/wait.ts";
import { escapeLine } from "../text/escape.ts";
import { describePending, printFailureCause } from "./failure-report.ts";
import { describeCanaryPause, describeKept, describeRecovery } from "./recovery.ts";
import type { RevisionOptions } from "./request.ts";
import { formatResultTable, type ResultTable } from "./result-table.ts";
import { checkRoutes } from "./route-checks.ts";
import { printWarnings } from "./warnings.ts";
import { RevisionWatcher } from "./watcher.ts";

interface Subject {
  readonly stack: string;
  readonly options: RevisionOptions;
  readonly isNewStack?: boolean;
  /** The services that a rollback does not restore. */
  readonly keep?: readonly string[] | undefined;
  /** The keys of the file's services whose profiles are not enabled. */
  readonly disabled?: readonly string[];
}

/** Reports a deploy or rollback that the managers have accepted, until it has a result. Returns the exit code. */
export async function followRevision(
  context: ClientContext,
  subject: Subject,
  response: StackDeployResponse,
): Promise<number> {
  const { terminal } = context;
  const { stack, options, isNewStack } = subject;
  const { Revision, RollbackTo, Supersedes, Changes, Unchanged } = response;
  // The command fails in this case, so it must not print a success message.
  const keepsImage = Changes.some(({ KeptImage }) => KeptImage !== undefined);
  let revision: StackRevisionDetails | undefined;
  if (Revision === undefined) {
    printChanges(terminal, Changes);
    if (Unchanged && !keepsImage) terminal.printLine(`Stack ${stack} is unchanged`);
  } else {
    const exceptions = formatExceptions(subject.keep?.map((Name) => ({ Name })));
    const restores = RollbackTo === undefined ? "" : `, which restores revision ${RollbackTo}${exceptions}`;
    const supersedes = Supersedes === undefined ? "" : ` (supersedes revision ${Supersedes})`;
    terminal.printLine(`Deploying revision ${Revision} of stack ${stack}${restores}${supersedes}`);
    printChanges(
      terminal,
      Changes.filter(({ Kind, Effect }) => Kind !== "service" && Effect === "create"),
    );
    const watcher = new RevisionWatcher(context, stack, Revision, options);
    const undo =
      RollbackTo === undefined ? `skein stack ${isNewStack === true ? "rm" : "rollback"} ${stack}` : undefined;
    revision = await watchUntilInterrupted(context, stack, watcher, { undoCommand: undo });
    if (hasFailed(revision)) return reportFailure(context, subject, watcher, revision);
    printWarnings(terminal, revision.Warnings);
    printTaskWarnings(context, watcher.views);
  }
  const services = Changes.filter(({ Kind }) => Kind === "service");
  const names = services.map(({ Name }) => Name);
  const exitCode =
    reportKeptImages(
      context,
      services.map(({ Name, KeptImage }) => ({ id: Name, keptImage: KeptImage })),
    ) || (options.detach === true ? 0 : await checkRoutes(context, subject, names));
  // The services that a request leaves alone have a remark.
  const requested = services.filter(({ Effect, Details }) => Effect === "keep" && Details.length === 0);
  const table = await formatResult(
    context,
    subject,
    revision,
    requested.map(({ Name }) => Name),
  );
  const tableCode = printResult(context, subject, table);
  if (revision !== undefined) printNextSteps(context, subject, revision);
  if (response.KeptDetails !== undefined) terminal.warn(describeKept(stack, response));
  return response.IsIncomplete === true ? 1 : exitCode || tableCode;
}

/** Reports a revision that a promotion has resumed, until it has a result. Returns the exit code. */
export async function followResumedRevision(context: ClientContext, subject: Subject, number: number): Promise<number> {
  const { terminal } = context;
  const { stack, options } = subject;
  const watcher = new RevisionWatcher(context, stack, number, options);
  const limitMs = options.timeout ? getTimeoutMs(options) : undefined;
  const revision = await watchUntilInterrupted(context, stack, watcher, { limitMs });
  if (hasFailed(revision)) return reportFailure(context, subject, watcher, revision);
  printWarnings(terminal, revision.Warnings);
  printTaskWarnings(context, watcher.views);
  const isTimedOut = revision.State === "deploying";
  const names = revision.Services.map(({ Name }) => Name);
  const exitCode = isTimedOut ? 1 : await checkRoutes(context, subject, names);
  const tableCode = printResult(context, subject, await formatResult(context, subject, revision));
  if (isTimedOut) terminal.warn(`not converged after ${getTimeoutMs(options) / 1_000}s\n`);
  printNextSteps(context, subject, revision);
  return exitCode || tableCode;
}

/** Prints the table of a revision that has not failed, and returns the exit code that the table implies. */
function printResult({ terminal }: ClientContext, { options }: Subject, { text, down }: ResultTable): number {
  terminal.print(text);
  if (options.detach === true) return 0;
  for (const name of down.map(escapeLine))
    terminal.warn(`service ${name} runs no task. For details, run: skein service explain ${name}\n`);
  return down.length === 0 ? 0 : 1;
}

function printNextSteps(
  { terminal }: ClientContext,
  { stack, options }: Subject,
  revision: StackRevisionDetails,
): void {
  if (revision.State === "deploying" && options.quiet !== true) terminal.print(describeContinuation(stack, revision));
  if (revision.State === "paused") terminal.print(describeCanaryPause(stack, revision));
}

function hasFailed({ State }: StackRevisionDetails): boolean {
  return State !== "deploying" && State !== "paused" && State !== "succeeded";
}

/** `requested` names the services of a request that has created no revision. */
function formatResult(
  { api }: ClientContext,
  { stack, disabled = [] }: Subject,
  revision: StackRevisionDetails | undefined,
  requested: readonly string[] = [],
): Promise<ResultTable> {
  const describeOther = (name: string): string => {
    if (revision?.Kind === "rollback") return `not in revision ${revision.RollbackTo}`;
    return disabled.some((key) => name === `${stack}_${key}`) ? "inactive profile" : "not in the file";
  };
  const deployed = revision?.Services.map(({ Name }) => Name) ?? requested;
  return formatResultTable(api, { stack, revision, deployed, describeOther });
}

function printChanges(terminal: ClientContext["terminal"], changes: StackDeployResponse["Changes"]): void {
  for (const { Kind, Name, Effect } of changes)
    if (Effect === "create" || Effect === "remove")
      terminal.printLine(`${Effect === "create" ? "Creating" : "Removing"} ${Kind} ${Name}`);
}

async function watchUntilInterrupted(
  { terminal, signal }: ClientContext,
  stack: string,
  watcher: RevisionWatcher,
  { undoCommand, limitMs }: { readonly undoCommand?: string | undefined; readonly limitMs?: number | undefined },
): Promise<StackRevisionDetails> {
  try {
    return await watcher.watch(limitMs);
  } catch (error) {
    if (error instanceof ApiError && error.status === 401)
      terminal.warn(
        `If your access was only renewed, the revision continues. To check its result, run: skein stack history ${stack}\n`,
      );
    else if (error instanceof ApiError && !signal.aborted) terminal.warn(describeContinuation(stack, watcher.revision));
    if (!signal.aborted) throw error;
    terminal.warn(`\nInterrupted. ${describeContinuation(stack, watcher.revision)}`);
    if (undoCommand !== undefined) terminal.warn(`To undo it, run: ${undoCommand}\n`);
    throw error;
  }
}

function describeContinuation(stack: string, revision: StackRevisionDetails | undefined): string {
  const pending = revision === undefined ? "" : describePending(revision);
  return (
    `The ${revision?.Kind ?? "deploy"} continues in the background.${pending === "" ? "" : ` Remaining services: ${pending}`}\n` +
    `To check its result, run: skein stack history ${stack}\n`
  );
}

/** Follows the automatic rollback, if there is one, so that the table shows its result. Returns the exit code. */
async function reportFailure(
  context: ClientContext,
  subject: Subject,
  watcher: RevisionWatcher,
  revision: StackRevisionDetails,
): Promise<number> {
  const { terminal } = context;
  const { stack, options } = subject;
  const { RolledBackBy, State, Warnings } = revision;
  await printFailureCause(context, stack, watcher, revision);
  if (RolledBackBy !== undefined) terminal.warn(`Rolling back stack ${stack} with revision ${RolledBackBy}\n`);
  printWarnings(terminal, Warnings);
  if (RolledBackBy !== undefined) {
    const rollbackWatcher = new RevisionWatcher(context, stack, RolledBackBy, options);
    // --timeout limits only the watching, because a rollback that times out would leave a mixed stack.
    const limitMs = options.timeout ? getTimeoutMs(options) : undefined;
    const rollback = await watchUntilInterrupted(context, stack, rollbackWatcher, { limitMs });
    if (hasFailed(rollback)) return reportFailure(context, subject, rollbackWatcher, rollback);
    printWarnings(terminal, rollback.Warnings);
    const { RollbackTo = 0, Kept = [] } = rollback;
    if (rollback.State === "succeeded")
      terminal.warn(`Stack ${stack} was rolled back to revision ${RollbackTo}${escapeLine(formatExceptions(Kept))}\n`);
    terminal.warn((await formatResult(context, subject, rollback)).text);
    if (rollback.State !== "succeeded") terminal.warn(describeContinuation(stack, rollback));
    terminal.warn(describeKept(stack, rollback));
    return 1;
  }
  terminal.warn((await formatResult(context, subject, revision)).text);
  if (State === "failed") terminal.warn(describeKept(stack, revision) + describeRecovery(stack, revision));
  return 1;
}
