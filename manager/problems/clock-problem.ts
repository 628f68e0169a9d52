import { formatAge } from "../../base/duration.ts";
import type { Problem } from "../../model/api/live.ts";
import { getHostname } from "../../model/node/description.ts";
import type { Node } from "../../model/node/node.ts";

/** Keeps a difference of exactly three hours from being rounded down to two. */
const readingErrorMs = 2_000;

/** Also reports a node that is down, because a wrong clock can keep a node from connecting. */
export function findClockProblems(node: Node): readonly Problem[] {
  if (node.clockSkew === undefined) return [];
  const { aheadMs, reference, since } = node.clockSkew;
  const name = getHostname(node);
  const difference = `${formatAge(Math.abs(aheadMs) + readingErrorMs)} ${aheadMs > 0 ? "ahead of" : "behind"}`;
  return [
    {
      id: `clock/${node.id}`,
      level: "warning",
      about: { kind: "node", id: node.id, name },
      title: `The clock of ${name} is wrong`,
      cause: `Its tasks see the wrong time, and it may reject certificates: its clock is ${difference} the clock of ${reference}. On ${name}, run:`,
      since,
      isContinuous: true,
      command: "timedatectl set-ntp true",
    },
  ];
}
