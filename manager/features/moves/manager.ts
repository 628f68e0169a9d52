import { moveDataChannel } from "../../../model/volume/move-protocol.ts";
import { getWriterWarnings } from "../../volume/writers.ts";
import { isRevisionStep, type ManagerFeature } from "../feature.ts";
import { commands } from "./commands.ts";
import { copyCommands } from "./copies/commands.ts";
import { createMoveController } from "./io/move-controller.ts";
import { authorizeMoveData } from "./move-channel.ts";

export const managerFeature: ManagerFeature = {
  commands: { ...commands, ...copyCommands },
  checkService: (draft, spec, check) => (isRevisionStep(check) ? [] : getWriterWarnings(draft, spec, check.service)),
  createControllers: (port) => [createMoveController(port)],
  channels: { [moveDataChannel]: authorizeMoveData },
};
