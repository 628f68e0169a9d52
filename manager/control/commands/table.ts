import { assertPresent } from "../../../base/assert.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { ClusterRoute } from "../../api/call.ts";
import { toClusterRoute } from "../../api/command-route.ts";
import type { ManagerFeature } from "../../features/feature.ts";
import type { Context } from "../context.ts";
import { clusterCommands } from "./cluster.ts";
import type { CommandDefinition, CoreCommandTable } from "./definition.ts";
import { networkCommands } from "./network.ts";
import { nodeCommands } from "./node.ts";
import { secretAndConfigCommands } from "./secret-config.ts";
import { serviceCommands } from "./service.ts";
import { volumeCommands } from "./volume.ts";

/** The commands of the orchestrator itself. Each feature has a table of its own. */
const coreCommands: CoreCommandTable = {
  ...serviceCommands,
  ...networkCommands,
  ...secretAndConfigCommands,
  ...volumeCommands,
  ...nodeCommands,
  ...clusterCommands,
};

export function getDefinition({ kind }: Command, { features }: Pick<Context, "features">): CommandDefinition<Command> {
  const definition = listTables(features).find((table) => Object.hasOwn(table, kind))?.[kind];
  return assertPresent(definition, `the definition of command ${kind}`);
}

export function listCommandRoutes(features: readonly ManagerFeature[]): readonly ClusterRoute[] {
  return listTables(features)
    .flatMap((table) => Object.entries(table))
    .flatMap(([kind, { routes = [] }]) => routes.map((route) => toClusterRoute(kind, route)));
}

type UntypedTable = Readonly<Record<string, CommandDefinition<Command>>>;

function listTables(features: readonly ManagerFeature[]): readonly UntypedTable[] {
  const tables: readonly object[] = [coreCommands, ...features.map(({ commands }) => commands)];
  return tables as readonly UntypedTable[]; // The cast is safe because a definition gets only commands of its own kind.
}
