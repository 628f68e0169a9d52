import type { ManagerFeature } from "../feature.ts";
import { findAffectedNodes } from "./affected-nodes.ts";
import { getLocalRestart } from "./rule.ts";

export const managerFeature: ManagerFeature = {
  commands: {},
  assignments: {
    extendTask(view, service, task, item) {
      const localRestart = service && getLocalRestart(view, service, task);
      return localRestart === undefined ? item : { ...item, localRestart };
    },
    findAffectedNodes,
  },
};
