import type { Command, CommandResult } from "../../model/cluster/command.ts";
import { authorizeCommand } from "../authz/rbac/commands.ts";
import { requireTrustedImage } from "../authz/rbac/image-trust.ts";
import { authorizeServiceChange } from "../authz/rbac/service-effects.ts";
import type { Draft } from "../store/draft.ts";

/**
 * Applies a command only if its caller may cause the result. The checks run in the command's own transaction, so they
 * see exactly the state that the command acts on. `draft` must contain no earlier writes.
 */
export function applyAuthorized(draft: Draft, command: Command, apply: () => CommandResult): CommandResult {
  const { caller } = command;
  if (caller !== undefined) authorizeCommand(caller, command, draft);
  const result = apply();
  for (const { table, row: after } of draft.changes()) {
    if (table !== "service" || after === undefined) continue;
    const change = { before: draft.before("service", after.id), after };
    if (change.before?.spec === after.spec) continue;
    if (caller !== undefined) authorizeServiceChange(caller, change, draft.base);
    requireTrustedImage(draft, change);
  }
  return result;
}
