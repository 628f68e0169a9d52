import type { View } from "../../../model/cluster/view.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { Task } from "../../../model/task/task.ts";
import { isOutdated } from "../../plan/reconcile/outdated.ts";

/** Returns the service with each of its earlier specs, oldest first. */
export function listEarlierVersions(service: ConfiguredService): readonly ConfiguredService[] {
  const { previousSpec, previousSpecVersion, revisions = [] } = service;
  return [...revisions, { spec: previousSpec, specVersion: previousSpecVersion }].flatMap(({ spec, specVersion }) =>
    spec === undefined || specVersion === undefined ? [] : [{ ...service, spec, specVersion }],
  );
}

/** Returns the service with the last spec that an outdated task matched. */
export function findTaskVersion(view: View, service: ConfiguredService, task: Task): ConfiguredService | undefined {
  return listEarlierVersions(service).findLast((version) => !isOutdated(task, version, view));
}
