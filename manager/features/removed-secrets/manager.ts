import type { ManagerFeature } from "../feature.ts";
import { commands } from "./commands.ts";
import { createExpiryController } from "./io/expiry-controller.ts";

export const managerFeature: ManagerFeature = { commands, createControllers: (port) => [createExpiryController(port)] };
