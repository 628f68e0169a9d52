import type { Problem } from "../../../model/api/live.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { Node } from "../../../model/node/node.ts";
import { getDisabledControllers } from "../../../model/service/unsupported-limits.ts";

/** Returns a problem for each cgroup controller that the node lacks. */
export function findControllerProblems(node: Node): readonly Problem[] {
  const name = getHostname(node);
  return getDisabledControllers(node).map((controller) => ({
    id: `cgroup-${controller.name}/${node.id}`,
    level: "warning",
    about: { kind: "node", id: node.id, name },
    title: `Node ${name} does not enforce ${controller.name} limits`,
    cause: `${controller.cause}: ${controller.fix}. To check the result on ${name}, run:`,
    since: node.meta.createdAt,
    command: "docker info",
  }));
}
