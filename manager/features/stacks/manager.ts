import type { ManagerFeature } from "../feature.ts";
import { actionCommands } from "./actions/commands.ts";
import { commands } from "./commands.ts";
import { cancelUnfinishedRevisions } from "./control/submit.ts";
import { createStackController } from "./io/stack-controller.ts";
import { createTakeoverController } from "./io/takeover-controller.ts";
import { removalCommands } from "./removal/commands.ts";
import { assignments } from "./takeover/assignments.ts";
import { takeoverCommands } from "./takeover/commands.ts";

export const managerFeature: ManagerFeature = {
  commands: { ...commands, ...removalCommands, ...actionCommands, ...takeoverCommands },
  assignments,
  createControllers: (port) => [createStackController(port), createTakeoverController(port)],
  onClusterRestore: cancelUnfinishedRevisions,
};
