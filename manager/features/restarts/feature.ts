import { getServingService } from "../../../model/release/hold.ts";
import { describeIgnoredSignal } from "../../../model/task/ignored-signal.ts";
import type { Feature } from "../feature.ts";

/** Decides in advance which tasks a node may restart while it cannot reach a leader. */
export const restarts: Feature = {
  loadManager: () => import("./manager.ts"),
  explain: (view, service) => {
    const { spec } = getServingService(service);
    const warning = describeIgnoredSignal(view.tasksOfService(service.id), spec.TaskTemplate.ContainerSpec);
    return warning === undefined ? {} : { Warnings: [`${spec.Name}: ${warning}`] };
  },
};
