import type { Instant } from "../base/clock.ts";
import { getFamily } from "../base/ip/address.ts";
import { isInRange, parseIpRange } from "../base/ip/range.ts";
import { listExclusivePorts, parseExclusivePort } from "../model/network/host-ports.ts";
import type { TaskItem } from "../model/task/assignment.ts";
import type { ListeningSocket } from "./awaited-ports.ts";
import type { TaskContext } from "./step.ts";

/** How long a service keeps its ports on a node after its task has exited. This covers restarts and rolling updates. */
const retentionMs = 300_000;

/**
 * Returns the task's host-mode ports that its service does not hold on this node yet. Skein does not bind these ports,
 * so a host process can bind one later. That process receives no connections, and must not block the task's restart.
 */
export function listNewHostPorts(
  task: TaskItem,
  others: readonly Pick<TaskContext, "item" | "container" | "report">[],
  now: Instant,
): readonly string[] {
  const held = others.flatMap(({ item, container, report }) => {
    const hasJustExited = container?.state === "exited" && now - (report?.timestamp ?? 0) < retentionMs;
    const holdsPorts = item?.serviceId === task.serviceId && (container?.state === "running" || hasJustExited);
    return holdsPorts ? listExclusivePorts(item.ports, {}) : [];
  });
  return listExclusivePorts(task.ports, task.serviceLabels).filter(
    (port) => !held.includes(parseExclusivePort(port).port),
  );
}

/** Whether a port that is published on the address or subnet would take the connections of the socket. */
export function isIntercepted({ address }: ListeningSocket, publishedOn = "0.0.0.0/0"): boolean {
  if (address === "0.0.0.0" || address === "::") return true;
  // A socket on one IPv6 address may belong to skeind's own relay.
  const range = getFamily(address) === 4 ? parseIpRange(publishedOn) : undefined;
  return range !== undefined && isInRange(address, range);
}
