import { assertPresent } from "../../base/assert.ts";
import type { Instant } from "../../base/clock.ts";
import { addToCount } from "../../base/count.ts";
import { asId, type Id, type NodeId } from "../../base/id.ts";
import { times } from "../../base/limit.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import type { Node } from "../../model/node/node.ts";
import type { OutageCause, ServiceOutage } from "../../model/node/outage.ts";
import { getMode } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { isAssigned, isLive, type Task } from "../../model/task/task.ts";
import { type Draft, draftOf } from "../store/draft.ts";
import type { IndexedView } from "../store/reads.ts";
import { Aside } from "./aside/aside.ts";
import { blame } from "./fault/blame.ts";
import { plan } from "./plan.ts";

/** The maximum number of simulated planning cycles. Each cycle processes thousands of tasks. */
const turnsMax = 20;

/**
 * Predicts where a node's tasks would be rescheduled if it failed or were drained, by planning on a throwaway draft.
 * Like `explainService`, it runs only on user request.
 */
export function outageOf(
  view: IndexedView,
  nodeId: NodeId,
  now: Instant,
  cause: OutageCause = "failure",
): readonly ServiceOutage[] {
  const lost = view.tasksOfNode(nodeId).filter((task) => isServing(task, view));
  if (lost.length === 0) return [];
  const after = planned(view, withdrawn(assertPresent(view.node(nodeId), "the node"), cause, now), now);
  return [...Map.groupBy(lost, ({ serviceId }) => serviceId)].map(([serviceId, tasks]) => {
    const { spec } = assertPresent(view.service(serviceId), "the task's service");
    const outage = { serviceId, tasks: tasks.length, moves: new Map<NodeId, number>() };
    if (getMode(spec.Mode).kind.startsWith("global"))
      return { ...outage, reasons: ["global tasks are not rescheduled"] };
    const reasons = new Set<string>();
    for (const heir of heirsOf(tasks, after)) {
      if (heir === undefined) reasons.add(whyNone(spec, cause));
      else if (heir.nodeId === undefined || !isAssigned(heir)) reasons.add(heir.status.error ?? "not scheduled yet");
      else addToCount(outage.moves, heir.nodeId, 1);
    }
    return { ...outage, reasons: [...reasons] };
  });
}

/** Waiting successors and standalone containers do not count as lost service tasks. */
function isServing(task: Task, view: IndexedView): boolean {
  if (!isLive(task) || !isAssigned(task) || task.desiredState === "ready") return false;
  const service = view.service(task.serviceId);
  return service !== undefined && service.removedAt === undefined && service.attachedTo === undefined;
}

function withdrawn(node: Node, cause: OutageCause, now: Instant): Node {
  // Stay just under a day, after which even tasks that wait for the node's return would be orphaned.
  if (cause === "failure")
    return { ...node, status: { ...node.status, state: "down", downSince: now - times.orphanMs + 1 } };
  // A gradual drain needs the same capacity as an immediate drain, which a single plan can simulate.
  return {
    ...node,
    spec: { ...node.spec, Availability: "drain", Labels: { ...node.spec.Labels, "skein.drain": "now" } },
  };
}

/** Returns the state as it would be after all services have left the node. */
function planned(view: IndexedView, node: Node, now: Instant): Draft {
  const aside = new Aside();
  for (;;) {
    const draft = draftOf(view);
    draft.put("node", node);
    const covered = aside.cover(draft);
    try {
      settle(covered, now);
      return draft;
    } catch (error) {
      if (aside.add(blame(error, covered).culprits, view, now) === undefined) throw error;
    }
  }
}

function settle(draft: Draft, now: Instant): void {
  let minted = 0;
  const mint = <Kind extends string>(): Id<Kind> => {
    minted += 1;
    return asId(`outage${minted}`);
  };
  for (let turn = 0; turn < turnsMax; turn += 1) {
    if (plan(draft, { now, mint, dirty: "everything" }).wakeAt > now) return;
  }
}

/** Returns each lost task's replacement in the same slot, if any. */
function heirsOf(lost: readonly Task[], after: IndexedView): readonly (Task | undefined)[] {
  const isGone = new Set(lost.map(({ id }) => id));
  const others = lost.slice(0, 1).flatMap(({ serviceId }) => after.tasksOfService(serviceId));
  const heirs = new Map(others.filter((task) => isLive(task) && !isGone.has(task.id)).map((task) => [task.slot, task]));
  return lost.map(({ slot }) => heirs.get(slot));
}

function whyNone(spec: ServiceSpec, cause: OutageCause): string {
  const { onLost } = getServiceSettings(spec);
  return cause === "drain" || onLost.kind === "replace"
    ? "no replacement task would be started"
    : `waits for the node (label skein.on-lost=${onLost.kind})`;
}
