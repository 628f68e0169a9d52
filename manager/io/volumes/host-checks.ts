import { withTimeout } from "../../../base/io/with-timeout.ts";
import type { View } from "../../../model/cluster/view.ts";
import { describeUsedPort } from "../../../model/network/host-ports.ts";
import { getNodeName } from "../../../model/node/description.ts";
import type { NodeQuery } from "../../../model/node/query.ts";
import { missingPathsQuery, usedPortsQuery } from "../../../model/parse/node-queries.ts";
import type { Service } from "../../../model/service/service.ts";
import { times } from "../../../model/shared/limit.ts";
import type { MoveSwitch } from "../../../model/volume/switch.ts";
import type { ManagerBackend } from "../../api/backend.ts";
import { listHostPorts, listRequiredPaths } from "../../operations/task-needs.ts";

type Strings = readonly string[];

/** Describes a path or port that the slot's next task needs and the node cannot provide. */
export async function findHostObstacle(
  view: View,
  service: Service,
  place: Pick<MoveSwitch, "slot" | "to">,
  queryNode: (query: NodeQuery<Strings, Strings>, request: Strings) => Promise<Strings | undefined>,
): Promise<string | undefined> {
  const hostname = getNodeName(view, place.to);
  const required = listRequiredPaths(view, service, place);
  const paths = required.map(({ path }) => path);
  const missing = paths.length === 0 ? [] : await queryNode(missingPathsQuery, paths);
  const first = required.find(({ path }) => missing?.includes(path));
  if (first !== undefined) return `${first.kind} ${first.path} does not exist on ${hostname}: add it there`;
  const ports = listHostPorts(service);
  const used = ports.length === 0 ? [] : await queryNode(usedPortsQuery, ports);
  const port = ports.find((each) => used?.includes(each));
  return port && describeUsedPort(port, hostname);
}

/** Runs `findHostObstacle` for an API request. A node without a session is not checked. */
export function queryHostObstacle(
  manager: ManagerBackend,
  service: Service,
  place: Pick<MoveSwitch, "slot" | "to">,
  signal: AbortSignal,
): Promise<string | undefined> {
  return findHostObstacle(manager.view(), service, place, async (query, request) => {
    const client = manager.queryClientOf(place.to);
    if (!query.isSupportedBy(client)) return undefined;
    return await withTimeout(times.requestMs, signal, (within) => query.send(client, request, within));
  });
}
