import { getMaximum } from "../../../base/collections.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import type { Draft } from "../../store/draft.ts";

/**
 * If the caller changed the ForceUpdate counter, raises the counter above the highest value that any existing task has.
 * After a rollback, some tasks may have a higher counter than the spec. Without this step, those tasks would not be
 * restarted.
 */
export function withForcedRestart(
  draft: Pick<Draft, "tasksOfService">,
  service: ConfiguredService,
  spec: ServiceSpec,
): ServiceSpec {
  const { ForceUpdate } = spec.TaskTemplate;
  if (ForceUpdate === service.spec.TaskTemplate.ForceUpdate) return spec;
  const used = draft.tasksOfService(service.id).map((task) => task.spec.ForceUpdate + 1);
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ForceUpdate: getMaximum([ForceUpdate, ...used]) } };
}
