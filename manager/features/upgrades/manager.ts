import { isDataShareable } from "../../../model/labels/volume-sharing.ts";
import { findUnsupportedWork } from "../../../model/node/version.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { precondition } from "../../../model/shared/error.ts";
import { isTerminal } from "../../../model/task/task.ts";
import { Assigner } from "../../assign/assigner.ts";
import type { Draft } from "../../store/draft.ts";
import type { ManagerFeature, ServiceCheck } from "../feature.ts";

export const managerFeature: ManagerFeature = { commands: {}, checkService: requireUpgradedNodes };

/**
 * Rejects the replacement of a task that relies on something that its node would ignore, such as keeping its data. A node
 * that is down holds nothing back, and neither restarts nor rollbacks wait. The scheduler holds back new replicas.
 */
function requireUpgradedNodes(draft: Draft, spec: ServiceSpec, check: ServiceCheck): readonly string[] {
  const { service, isRollback, context } = check;
  if (service === undefined || isRollback === true) return [];
  const olderNodes = draft.find("node", "version", "older").filter(({ status }) => status.state === "ready");
  const before = getRequestedService(service).spec.TaskTemplate;
  if (olderNodes.length === 0 || isSame(before, spec.TaskTemplate)) return [];
  // A forced restart adds no writer.
  const isExclusive =
    !isDataShareable(spec) && !isSame({ ...spec.TaskTemplate, ForceUpdate: before.ForceUpdate }, before);
  const assigner = new Assigner(() => draft, context.features);
  for (const task of draft.tasksOfService(service.id)) {
    const node = olderNodes.find(({ id }) => id === task.nodeId);
    if (node === undefined || isTerminal(task)) continue;
    const item = assigner.getAssignments(node.id)?.own.get(`task/${task.id}`);
    if (item?.kind !== "task") continue;
    const successor = { ...item, spec: spec.TaskTemplate, data: item.data && { ...item.data, isExclusive } };
    const problem = findUnsupportedWork(node.description, successor);
    if (problem !== undefined) throw precondition(`failed to update service ${spec.Name}: ${problem}`);
  }
  return [];
}
