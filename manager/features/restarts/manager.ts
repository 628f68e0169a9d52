import type { ManagerFeature } from "../feature.ts";
import { findAffectedNodes } from "./affected-nodes.ts";
import { getLocalRestart } from "./rule.ts";

export const managerFeature: ManagerFeature = {
  commands: {},
  assignments: {
    extendTask(view, task, item) {
      const localRestart = getLocalRestart(view, task);
      return localRestart === undefined ? item : { ...item, localRestart };
    },
    findAffectedNodes,
  },
};
