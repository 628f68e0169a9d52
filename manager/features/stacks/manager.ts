import type { ManagerFeature } from "../feature.ts";
import { commands } from "./commands.ts";
import { cancelUnfinishedRevisions } from "./control/submit.ts";
import { createStackController } from "./io/stack-controller.ts";
import { listServiceRollbackWarnings } from "./warnings/service-rollback.ts";

export const managerFeature: ManagerFeature = {
  commands,
  createControllers: (port) => [createStackController(port)],
  checkService: (draft, spec, { service, isRollback }) =>
    isRollback === true && service !== undefined ? listServiceRollbackWarnings(draft, service, spec).warnings : [],
  onClusterRestore: cancelUnfinishedRevisions,
};
