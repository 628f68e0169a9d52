import type { ManagerFeature } from "../feature.ts";
import { assignments } from "./assignments.ts";
import { commands } from "./commands.ts";
import { createDiskController } from "./io/disk-controller.ts";
import { createPreviewController } from "./io/preview-controller.ts";
import { checkService } from "./isolation.ts";

export const managerFeature: ManagerFeature = {
  commands,
  createControllers: (port) => [createPreviewController(port), createDiskController(port)],
  checkService,
  assignments,
};
