import type { ManagerFeature } from "../feature.ts";
import { actionCommands } from "./actions/commands.ts";
import { commands } from "./commands.ts";
import { cancelUnfinishedRevisions } from "./control/submit.ts";
import { createStackController } from "./io/stack-controller.ts";
import { removalCommands } from "./removal/commands.ts";

export const managerFeature: ManagerFeature = {
  commands: { ...commands, ...removalCommands, ...actionCommands },
  createControllers: (port) => [createStackController(port)],
  onClusterRestore: cancelUnfinishedRevisions,
};
