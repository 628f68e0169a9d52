import type { Instant } from "../../base/clock.ts";
import type { Node } from "./node.ts";

/** A node is flapping if it went down this often within this time. Two ordinary reboots match neither limit. */
const flapLimits = [
  { downs: 2, withinMs: 60_000 },
  { downs: 3, withinMs: 600_000 },
] as const;
const maxRecordedDowns = 3;
/** A node that has stayed up this long gets new tasks again. Its earlier failures still count toward `flapLimits`. */
const recoveryMs = 300_000;

/** Records that the node is going down. A paused or drained node is under maintenance, so its downtime is expected. */
export function recordDown(node: Node, now: Instant): Node {
  if (node.status.state === "down" || node.spec.Availability !== "active") return node;
  return { ...node, recentDowns: [...(node.recentDowns ?? []), now].slice(-maxRecordedDowns) };
}

/** Returns the time until which the node counts as flapping, or 0. */
export function getFlappingEnd({ recentDowns = [] }: Node): Instant {
  const last = recentDowns.at(-1) ?? 0;
  const isFlapping = flapLimits.some(
    ({ downs, withinMs }) => recentDowns.filter((at) => last - at <= withinMs).length >= downs,
  );
  return isFlapping ? last + recoveryMs : 0;
}
