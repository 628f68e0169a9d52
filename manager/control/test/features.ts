import type { Caller } from "../../../model/cluster/access.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { View } from "../../../model/cluster/view.ts";
import { loadManagerFeatures } from "../../features/registry.ts";
import { authorizeCommand } from "../authorize.ts";
import { getDefinition } from "../commands/table.ts";

export const managerFeatures = await loadManagerFeatures();

/** Runs a command's permission check without applying the command. */
export function requireAccess(caller: Caller, command: Command, all: View): void {
  authorizeCommand(caller, command, { ...getDefinition(command, { features: managerFeatures }), all });
}
