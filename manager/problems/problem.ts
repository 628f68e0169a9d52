import type { Instant } from "../../base/clock.ts";
import type { Problem } from "../../model/api/live.ts";
import type { View } from "../../model/cluster/view.ts";
import { isStopped } from "../../model/labels/stopped.ts";
import { getHostname } from "../../model/node/description.ts";
import { type Node, versionLabel } from "../../model/node/node.ts";
import { findSupersededNodes } from "../../model/node/rejoin.ts";
import { getServingService, isHeld } from "../../model/release/hold.ts";
import { isJob, type Service } from "../../model/service/service.ts";
import { chooseNodeArgument } from "../../model/shared/node-advice.ts";
import type { Feature, Notice } from "../features/feature.ts";
import { features } from "../features/registry.ts";
import { findCertificateProblems } from "./certificate-problem.ts";
import { findClockProblems } from "./clock-problem.ts";
import { findHoldProblems } from "./hold-problem.ts";
import { findJobProblems } from "./job-problem.ts";
import {
  findConditionProblems,
  findControllerProblems,
  findDiskProblems,
  findPreviousEntryProblems,
} from "./node-problem.ts";
import { findQuorumProblems } from "./quorum-problem.ts";
import { findRecoveryProblems } from "./recovery-problem.ts";
import { findRotationProblems } from "./rotation-problem.ts";
import { findTaskProblems } from "./task-problem.ts";
import { findPausedUpdateProblem, findRollbackProblems } from "./update-problem.ts";

/** Returns the problems in the given view, most severe first. */
export function findProblems(view: View, now: Instant): readonly Problem[] {
  const serviceProblems = [...view.services()].flatMap((service) => findServiceProblems(view, service, now));
  return sortBySeverity([...findNodeProblems(view, now), ...serviceProblems]);
}

/** Returns the recent events that webhooks must receive. */
export function findNotices(view: View, now: Instant): readonly Notice[] {
  return features.flatMap((feature) => feature.findNotices?.(view, now) ?? []);
}

/** Sorts by severity. Node problems come before service problems, because they are usually the cause. */
export function sortBySeverity(problems: readonly Problem[]): readonly Problem[] {
  const getSortRank = ({ level, about }: Problem): number =>
    (level === "error" ? 0 : 2) + Number(about.kind === "service");
  return problems.toSorted((left, right) => getSortRank(left) - getSortRank(right) || right.since - left.since);
}

export function findNodeProblems(view: View, now: Instant): readonly Problem[] {
  const nodes = [...view.nodes()];
  const staleNodes = findSupersededNodes(nodes);
  return [
    ...nodes.flatMap((node) =>
      staleNodes.has(node)
        ? findPreviousEntryProblems(node, nodes)
        : [...findConditionProblems(node), ...findClockProblems(node), ...checkNode(node)],
    ),
    ...findQuorumProblems(nodes, now),
    ...checkVersions(nodes),
    ...findCertificateProblems(view, now),
    ...findRotationProblems(view),
    ...features.flatMap((feature) => addTopic(feature, feature.findClusterProblems?.(view, now))),
    ...findRecoveryProblems(view, now),
  ];
}

function addTopic({ problemTopic: topic }: Feature, problems: readonly Problem[] = []): readonly Problem[] {
  return topic === undefined ? problems : problems.map((problem) => ({ ...problem, topic }));
}

function checkNode(node: Node): readonly Problem[] {
  const { status, meta } = node;
  if (status.state === "ready" || status.state === "unknown")
    return [...findDiskProblems(node), ...findControllerProblems(node)];
  const name = getHostname(node);
  const about = { kind: "node", id: node.id, name } as const;
  const cause = status.message === "" ? "the node is not sending heartbeats" : status.message;
  const since = status.downSince ?? meta.updatedAt;
  const state = status.message.startsWith("this manager is locked") ? "locked" : status.state;
  const lacksEngine = /^the node cannot run tasks: .*\bengine\b/i.test(status.message);
  return [
    {
      id: `node-down/${node.id}`,
      level: "error",
      about,
      state,
      title: `Node ${name} is ${state}`,
      cause: lacksEngine ? `${cause}. On ${name}, run:` : cause,
      since,
      command: lacksEngine ? "systemctl restart docker" : `skein node ps ${chooseNodeArgument(node.id, name, [])}`,
    },
  ];
}

function checkVersions(nodes: readonly Node[]): readonly Problem[] {
  const versions = Map.groupBy(nodes, (node) => node.description?.engineLabels[versionLabel] ?? "");
  versions.delete("");
  if (versions.size < 2) return [];
  const [[newest, upgraded] = ["", []], ...older] = [...versions].sort(([left], [right]) =>
    right.localeCompare(left, "en", { numeric: true }),
  );
  const names = older.flatMap(([, behind]) => behind.map(getHostname)).sort();
  return [
    {
      id: "versions",
      level: "warning",
      about: { kind: "swarm", id: "", name: "versions" },
      title: `${names.length} of ${nodes.length} nodes do not run Skein ${newest} yet`,
      cause: names.join(", "),
      since: Math.max(...upgraded.map(({ meta }) => meta.createdAt)),
      command: "skein machine upgrade",
    },
  ];
}

/** Returns no problems for hidden or stopped services. */
export function findServiceProblems(view: View, service: Service, now: Instant): readonly Problem[] {
  const { spec, removedAt, attachedTo } = service;
  if (removedAt !== undefined || attachedTo !== undefined || isStopped(spec)) return [];
  return [
    ...findHoldProblems(service, now),
    ...findWorkloadProblems(view, service, now),
    ...findRollbackProblems(service),
    ...features.flatMap((feature) => addTopic(feature, feature.findServiceProblems?.(view, service, now))),
  ];
}

function findWorkloadProblems(view: View, service: Service, now: Instant): readonly Problem[] {
  const reportedSlots = features.flatMap((feature) => feature.listReportedSlots?.(view, service) ?? []);
  if (isHeld(service)) return findTaskProblems(view, getServingService(service), now, reportedSlots);
  const pausedUpdate = findPausedUpdateProblem(service);
  if (pausedUpdate !== undefined) {
    // The paused update explains missing tasks, but it must not hide an outage.
    const taskProblems = isJob(service.spec) ? [] : findTaskProblems(view, service, now, reportedSlots);
    return [pausedUpdate, ...taskProblems.filter(({ level }) => level === "error")];
  }
  if (isJob(service.spec)) return findJobProblems(view, service, now);
  return findTaskProblems(view, service, now, reportedSlots);
}
