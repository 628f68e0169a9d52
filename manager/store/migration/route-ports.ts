import { getServiceSettings } from "../../../model/labels/settings.ts";
import { tolerateInvalidSpec } from "../../../model/service/invalid-spec.ts";
import { isTerminal } from "../../../model/task/task.ts";
import type { StateMigration } from "./migration.ts";

/** Version 0.1 did not record the route ports of the tasks that an update has yet to replace. */
export const recordOlderRoutePorts: StateMigration = (draft) => {
  for (const service of [...draft.services()]) {
    const { previousSpec, previousSpecVersion: specVersion, olderRoutePorts } = service;
    if (previousSpec === undefined || specVersion === undefined || specVersion === service.specVersion) continue;
    const isRunning = draft
      .tasksOfService(service.id)
      .some((task) => task.specVersion === specVersion && !isTerminal(task));
    if (olderRoutePorts !== undefined || !isRunning) continue;
    const routes = tolerateInvalidSpec(() => getServiceSettings(previousSpec).routes, []).map(({ name, port }) => ({
      name,
      port,
    }));
    if (routes.length > 0) draft.put("service", { ...service, olderRoutePorts: [{ specVersion, routes }] });
  }
};
