import type { StackDeployResponse, StackRevisionDetails } from "../../model/stack/api.ts";
import { ApiError } from "../api/api.ts";
import type { ClientContext } from "../context.ts";
import { getTimeoutMs, printTaskWarnings, reportConverged, reportKeptImages } from "../service/wait.ts";
import { describePending, printFailureCause, printServiceRevisions } from "./failure-report.ts";
import type { RevisionOptions } from "./request.ts";
import { listRevisions } from "./revisions.ts";
import { checkRouteAuth } from "./route-auth.ts";
import { RevisionWatcher } from "./watcher.ts";

interface Subject {
  readonly stack: string;
  readonly options: RevisionOptions;
  readonly isNewStack?: boolean;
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
  if (Revision === undefined) {
    printChanges(terminal, Changes);
    if (Unchanged && !keepsImage) terminal.printLine(`Stack ${stack} is unchanged`);
  } else {
    const restores = RollbackTo === undefined ? "" : `, which restores revision ${RollbackTo}`;
    const supersedes = Supersedes === undefined ? "" : ` (supersedes revision ${Supersedes})`;
    terminal.printLine(`Deploying revision ${Revision} of stack ${stack}${restores}${supersedes}`);
    printChanges(
      terminal,
      Changes.filter(({ Kind, Effect }) => Kind !== "service" && Effect === "create"),
    );
    const watcher = new RevisionWatcher(context, stack, Revision, options);
    const undo =
      RollbackTo === undefined ? `skein stack ${isNewStack === true ? "rm" : "rollback"} ${stack}` : undefined;
    const revision = await watchUntilInterrupted(context, stack, watcher, { undoCommand: undo });
    const quiet = options.quiet === true || keepsImage;
    if (!(await reportResult(context, { stack, options: { ...options, quiet } }, watcher, revision))) return 1;
  }
  const services = Changes.filter(({ Kind }) => Kind === "service");
  const exitCode = reportKeptImages(
    context,
    services.map(({ Name, KeptImage }) => ({ id: Name, keptImage: KeptImage })),
  );
  if (exitCode !== 0 || options.detach === true) return exitCode;
  return checkRouteAuth(
    context,
    subject,
    services.map(({ Name }) => Name),
  );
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

/** Returns false if the revision has ended without success. */
async function reportResult(
  context: ClientContext,
  subject: Subject,
  watcher: RevisionWatcher,
  revision: StackRevisionDetails,
): Promise<boolean> {
  const { stack, options } = subject;
  if (revision.State === "deploying") {
    if (options.quiet !== true) context.terminal.print(describeContinuation(stack, revision));
    return true;
  }
  if (revision.State !== "succeeded" && revision.State !== "paused") {
    await reportFailure(context, subject, watcher, revision);
    return false;
  }
  printTaskWarnings(context, watcher.views);
  const views = revision.Services.map(({ Name, State }) => ({ name: Name, status: { kind: State } }));
  reportConverged(context, views, options.quiet === true || options.detach === true);
  return true;
}

async function reportFailure(
  context: ClientContext,
  { stack, options }: Subject,
  watcher: RevisionWatcher,
  revision: StackRevisionDetails,
): Promise<void> {
  const { api, terminal } = context;
  await printFailureCause(context, stack, watcher, revision);
  if (revision.RolledBackBy !== undefined) {
    terminal.warn(`Rolling back stack ${stack}, because --atomic is set\n`);
    const rollbackWatcher = new RevisionWatcher(context, stack, revision.RolledBackBy, options);
    // --timeout limits only the watching, because a rollback that times out would leave a mixed stack.
    const limitMs = options.timeout ? getTimeoutMs(options) : undefined;
    const rollback = await watchUntilInterrupted(context, stack, rollbackWatcher, { limitMs });
    if (rollback.State === "succeeded")
      terminal.warn(`Stack ${stack} was rolled back to revision ${rollback.RollbackTo}\n`);
    else if (rollback.State === "deploying") terminal.warn(describeContinuation(stack, rollback));
    else await reportResult(context, { stack, options }, rollbackWatcher, rollback);
    return;
  }
  printServiceRevisions(terminal, revision);
  if (revision.State !== "failed") return;
  if (revision.Kind === "rollback") {
    terminal.warn("Fix the cause and roll back again, or deploy a file with a working version of each service.\n");
    return;
  }
  const target = (await listRevisions(api, stack)).find(({ IsRollbackTarget }) => IsRollbackTarget);
  if (target !== undefined)
    terminal.warn(`To restore revision ${target.Number}, run: skein stack rollback --to ${target.Number} ${stack}\n`);
}
