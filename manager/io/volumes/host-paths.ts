import type { View } from "../../../model/cluster/view.ts";
import { getNodeName } from "../../../model/node/description.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ActiveMove } from "../../../model/volume/move.ts";
import { listRequiredPaths } from "../../operations/task-needs.ts";

/** Describes the first path that the slot's next task needs and the node lacks. `queryNode` runs `missingPathsQuery`. */
export async function findMissingPath(
  view: View,
  service: Service,
  place: Pick<ActiveMove, "slot" | "to">,
  queryNode: (paths: readonly string[]) => Promise<readonly string[] | undefined>,
): Promise<string | undefined> {
  const required = listRequiredPaths(view, service, place);
  const missing = required.length === 0 ? [] : await queryNode(required.map(({ path }) => path));
  const first = required.find(({ path }) => missing?.includes(path));
  return first && `${first.kind} ${first.path} does not exist on ${getNodeName(view, place.to)}: add it there`;
}
