import type { Caller } from "../../model/cluster/access.ts";
import type { Command } from "../../model/cluster/command.ts";
import type { View } from "../../model/cluster/view.ts";
import { permissionError } from "../authz/rbac/errors.ts";
import { requireTrustedImage } from "../authz/rbac/image-trust.ts";
import { authorizeServiceChange } from "../authz/rbac/service-effects.ts";
import { VisibleView } from "../authz/rbac/visible-view.ts";
import type { Draft } from "../store/draft.ts";
import type { CommandDefinition } from "./commands/definition.ts";

/** Throws unless the caller may use the command. `all` is the unfiltered cluster state before the command. */
export function authorizeCommand(
  caller: Caller,
  command: Command,
  { access, all }: Pick<CommandDefinition<Command>, "access"> & { readonly all: View },
): void {
  if (caller.role === "admin") return;
  if (caller.role === "view") throw permissionError(caller, "the deploy role");
  if (access === "admin") throw permissionError(caller, "the admin role");
  access(command, caller, { all, visible: new VisibleView(caller, all) });
}

/** Throws unless the caller may cause the changes to services in `draft`, which must contain no earlier writes. */
export function authorizeEffects(draft: Draft, caller: Caller | undefined): void {
  for (const { table, row: after } of draft.changes()) {
    if (table !== "service" || after === undefined) continue;
    const change = { before: draft.before("service", after.id), after };
    if (change.before?.spec === after.spec) continue;
    if (caller !== undefined) authorizeServiceChange(caller, change, draft.base);
    requireTrustedImage(draft, change);
  }
}
