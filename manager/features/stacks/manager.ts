import type { ManagerFeature } from "../feature.ts";
import { commands } from "./commands.ts";
import { cancelUnfinishedRevisions } from "./control/submit.ts";
import { createStackController } from "./io/stack-controller.ts";
import { removalCommands } from "./removal/commands.ts";

export const managerFeature: ManagerFeature = {
  commands: { ...commands, ...removalCommands },
  createControllers: (port) => [createStackController(port)],
  onClusterRestore: cancelUnfinishedRevisions,
};
