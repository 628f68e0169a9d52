import { assertPresent } from "../../base/assert.ts";
import { complete, type Pausable } from "../../base/pausable.ts";
import type { Command, CommandResult } from "../../model/cluster/command.ts";
import type { Draft } from "../store/draft.ts";
import { recordChange, recordDeniedRequests, recordRejection } from "./audit/record.ts";
import { authorizeCommand, authorizeEffects } from "./authorize.ts";
import type { AuditRule, Completion } from "./commands/definition.ts";
import { getDefinition } from "./commands/table.ts";
import type { Context } from "./context.ts";
import { applyOnce } from "./idempotency.ts";
import { notifyResumedUpdates } from "./service/resumed-update.ts";
import { enforceSizeLimits } from "./size-limits.ts";

/**
 * Executes a command and writes its changes to `draft`, which is an uncommitted transaction. If the command throws
 * SkeinError, its writes must be discarded. Callers therefore pass a nested transaction.
 */
export function execute(draft: Draft, command: Command, context: Context): CommandResult {
  return complete(executePausably(draft, command, context));
}

/** Whether the command's definition has a `prepare` phase. */
export function isPreparable(command: Command, context: Pick<Context, "features">): boolean {
  if (command.kind === "noteRefusal" || command.kind === "noteRefusedRequests") return false;
  return getDefinition(command, context).prepare !== undefined;
}

/** Authorizes the command, and runs its `prepare` phase. */
export function* prepareCommand(
  draft: Draft,
  command: Command,
  context: Context,
): Pausable<CommandResult | Completion> {
  const { access, prepare, isCompound } = getDefinition(command, context);
  if (command.caller !== undefined) authorizeCommand(command.caller, command, { access, all: draft });
  const run = assertPresent(prepare, `the prepare phase of command ${command.kind}`);
  return yield* run(draft, command, isCompound === true ? { ...context, execute } : context);
}

/** Like `execute`, for a caller that must not block the event loop. `completion` replaces the definition's `apply`. */
export function* executePausably(
  draft: Draft,
  command: Command,
  context: Context,
  completion?: Completion,
): Pausable<CommandResult> {
  const { key } = command;
  // Do not store an access denial under the idempotency key, because the same request may be allowed later.
  if (command.kind === "noteRefusal")
    return recordRejection(draft, command, getAuditRule(command.refused, context), context);
  if (command.kind === "noteRefusedRequests") return recordDeniedRequests(draft, command.requests, context.now);
  if (key === undefined) return yield* executeAndAudit(draft, command, context, completion);
  return yield* applyOnce(draft, key, context.now, executeAndAudit(draft, command, context, completion));
}

function* executeAndAudit(
  draft: Draft,
  command: Command,
  context: Context,
  completion: Completion | undefined,
): Pausable<CommandResult> {
  const { access, apply, isCompound } = getDefinition(command, context);
  const { caller } = command;
  // The checks run in the command's own transaction, so they see exactly the state that the command acts on.
  if (caller !== undefined) authorizeCommand(caller, command, { access, all: draft });
  const ownContext = isCompound === true ? { ...context, execute } : context;
  const applied = completion === undefined ? apply(draft, command, ownContext) : completion(draft, ownContext);
  const result = Symbol.iterator in applied ? yield* applied : applied;
  if (isCompound !== true) {
    authorizeEffects(draft, caller);
    notifyResumedUpdates(draft, context);
  }
  enforceSizeLimits(draft, command);
  recordChange(draft, command, getAuditRule(command, context), { result, context });
  return result;
}

function getAuditRule(command: Command, context: Context): AuditRule<Command> | undefined {
  const { audit } = getDefinition(command, context);
  return audit === "none" ? undefined : (audit as AuditRule<Command>); // The rule gets only rows of its own table.
}
