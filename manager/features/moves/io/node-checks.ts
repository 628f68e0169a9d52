import { assertPresent } from "../../../../base/assert.ts";
import { omit } from "../../../../base/collections.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { getHostname } from "../../../../model/node/description.ts";
import type { NodeQuery } from "../../../../model/node/query.ts";
import { outsideDataQuery } from "../../../../model/parse/node-queries.ts";
import { getRequestedService, getServingService, isHeld } from "../../../../model/release/hold.ts";
import type { ConfiguredService, Service } from "../../../../model/service/service.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import { findHostObstacle } from "../../../io/volumes/host-checks.ts";
import { findOutsideDataProblem } from "../../../operations/task-needs.ts";
import { createPlacementCheck } from "../../../plan/explain.ts";
import type { MovePlan } from "../../../volume/move-checks.ts";
import { describeSharingProblem, listSharingSlots } from "../../../volume/sharing-services.ts";
import { listSidecarTasks } from "../../../volume/sidecars.ts";
import { getSlotVolumes } from "../../../volume/slot-data.ts";

/** Resolves with undefined if the node runs a version without the query. */
export type QueryNode = <Request, Reply>(
  node: NodeId,
  query: NodeQuery<Request, Reply>,
  request: Request,
) => Promise<Reply | undefined>;

/** Returns the reason why a task that uses the volumes could not start on the target, or would lose data there. */
export async function findNodeProblem(
  view: View,
  moved: Service,
  plan: MovePlan,
  queryNode: QueryNode,
): Promise<string | undefined> {
  const node = assertPresent(view.node(plan.to), "the target node of a volume move");
  const reasons = [...new Set(listConfigs(moved).flatMap((service) => createPlacementCheck(view, service)(node)))];
  if (reasons.length > 0) return `the task cannot run on ${getHostname(node)}: ${reasons.join("; ")}`;
  const problem = await findHostProblem(view, moved, plan, queryNode);
  if (problem !== undefined) return problem;
  const sidecars = listSidecarTasks(view, moved, plan.from, plan.volumes);
  for (const { service, slot } of listSharingSlots(view, moved, plan)) {
    const [reason] = sidecars.some(({ serviceId }) => serviceId === service.id)
      ? createPlacementCheck(view, service)(node)
      : [];
    if (reason !== undefined)
      return describeSharingProblem(moved, service, `it cannot run on ${getHostname(node)}: ${reason}`);
    const cause = await findHostProblem(view, service, { ...plan, slot }, queryNode);
    if (cause !== undefined) return describeSharingProblem(moved, service, cause);
  }
  return undefined;
}

async function findHostProblem(
  view: View,
  service: Service,
  { slot, from, to, volumes }: MovePlan,
  queryNode: QueryNode,
): Promise<string | undefined> {
  const names = getSlotVolumes(view, service, slot, from).filter((name) => volumes.includes(name));
  const obstacle = await findHostObstacle(view, service, { slot, to }, (query, request) =>
    queryNode(to, query, request),
  );
  if (obstacle !== undefined) return `${obstacle} first`;
  const report = await queryNode(from, outsideDataQuery, { serviceId: service.id, names });
  return findOutsideDataProblem(view, service, { slot, from }, report ?? { hasContainer: false, data: [] });
}

/** Returns the service as its replicas run it, followed by the service as it will be once a held update continues. */
export function listConfigs(service: Service): readonly ConfiguredService[] {
  const pending = isHeld(service) ? [getRequestedService(omit(service, ["updateStatus"]))] : [];
  return [getServingService(service), ...pending];
}
