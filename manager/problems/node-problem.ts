import type { Problem } from "../../model/api/live.ts";
import { type ConditionKind, conditionRules, getConditions, type NodeCondition } from "../../model/node/condition.ts";
import { formatCondition } from "../../model/node/condition-message.ts";
import { getHostname } from "../../model/node/description.ts";
import { getExhaustedDirectories } from "../../model/node/full-disk.ts";
import { isDownOrLocked, type Node } from "../../model/node/node.ts";
import { findNodesByHostname } from "../../model/node/rejoin.ts";
import { getDisabledControllers } from "../../model/service/unsupported-limits.ts";
import { startTimeout } from "../../model/task/start-failure.ts";

interface ConditionAdvice {
  readonly title: (name: string, condition: NodeCondition) => string;
  readonly command: (node: Node) => string;
  /** Set if the command must run on the affected host. */
  readonly isLocal?: true;
}

const advice: Readonly<Record<ConditionKind, ConditionAdvice>> = {
  "disk-full": {
    title: (name) => `Writes fail on ${name}: the disk is full`,
    command: () => "docker system df",
    isLocal: true,
  },
  "disk-read-only": {
    title: (name) => `Writes fail on ${name}: the disk is read-only`,
    command: () => "dmesg",
    isLocal: true,
  },
  "runtime-hung": {
    title: (name) => `The container runtime on ${name} is not responding`,
    command: () => "journalctl -u containerd -u docker",
    isLocal: true,
  },
  "no-data-path": { title: (name) => `Node ${name} has no data path`, command: () => "skein doctor" },
  "disk-hung": {
    title: (name) => `Writes hang on ${name}: the disk is not responding`,
    command: () => "dmesg",
    isLocal: true,
  },
  "raft-blocked": { title: (name) => `The leader cannot reach manager ${name}`, command: () => "skein doctor" },
  "starts-fail": {
    title: (name) => `Containers fail to start on ${name}`,
    command: ({ id }) => `skein node ps --no-trunc ${id}`,
  },
  "peer-unreachable": { title: (name) => `Node ${name} cannot reach some nodes`, command: () => "skein doctor" },
  "packet-loss": {
    // Without a third node's report, either end of the link may be at fault.
    title: (name, { state }) =>
      `Requests to ${name} are slow or fail: ${state === "unconfirmed" ? "this node or a peer" : "the node"} is losing packets`,
    command: () => "ip -s link",
    isLocal: true,
  },
  flapping: {
    title: (name) => `Tasks on ${name} keep becoming unavailable: the node is flapping`,
    command: () => "journalctl -u skeind",
    isLocal: true,
  },
  "low-memory": {
    title: (name) => `Node ${name} is nearly out of memory`,
    command: () => "docker stats --no-stream",
    isLocal: true,
  },
};

/** These conditions take a node down. They must outlast its downtime, or no alert would name the cause. */
const causesOfDowntime: readonly ConditionKind[] = ["flapping", "packet-loss", "disk-hung", "disk-read-only"];

/** Returns one problem for each condition, so that each condition triggers its own alert. */
export function findConditionProblems(node: Node): readonly Problem[] {
  const name = getHostname(node);
  // The other reports of a down node are outdated.
  const conditions = getConditions(node).filter(({ kind }) => causesOfDowntime.includes(kind) || !isDownOrLocked(node));
  return conditions.map((condition) => {
    const { kind } = condition;
    // A start that has timed out was already hanging, so the alert needs no further delay.
    const hasTimedOut = kind === "starts-fail" && node.startFailure?.error.includes(startTimeout.message) === true;
    const since = condition.since - (hasTimedOut ? startTimeout.ms : 0);
    const { title, command, isLocal } = advice[kind];
    return {
      id: `${kind}/${node.id}`,
      level: conditionRules[kind].level,
      about: { kind: "node", id: node.id, name },
      // A down node's state is "down", whatever has caused that.
      state: isDownOrLocked(node) ? undefined : conditionRules[kind].label,
      title: title(name, condition),
      cause: formatCondition(node, condition) + (isLocal ? `. On ${name}, run:` : ""),
      since,
      isContinuous: true,
      command: command(node),
    };
  });
}

/** Reports a nearly full disk, which has no effect on tasks yet. */
export function findDiskProblems(node: Node): readonly Problem[] {
  const directories = node.description?.fullDisks ?? [];
  if (directories.length === 0) return [];
  const name = getHostname(node);
  return [
    {
      id: `disk/${node.id}`,
      level: "error",
      about: { kind: "node", id: node.id, name },
      // A full disk is a condition, which has its own state.
      state: getExhaustedDirectories(node).length > 0 ? undefined : "disk nearly full",
      title: `The disk on ${name} is nearly full`,
      cause: `Space or inode usage has reached 90% on the disk that holds ${directories.join(" and ")}. On ${name}, run:`,
      since: node.meta.updatedAt,
      command: "docker system df",
    },
  ];
}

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

/**
 * Reports a stale node entry whose hostname now belongs to another node. This report replaces the "node is down"
 * problem for the stale entry.
 */
export function findPreviousEntryProblems(node: Node, nodes: readonly Node[]): readonly Problem[] {
  const { id, status, spec, meta } = node;
  if (status.state !== "down") return [];
  const name = getHostname(node);
  const [current] = findNodesByHostname(nodes, name);
  const lostLabels = Object.keys(spec.Labels).filter((key) => current?.spec.Labels[key] === undefined);
  const labelNote = lostLabels.length === 0 ? "" : `; that node lacks this entry's labels ${lostLabels.join(", ")}`;
  const removal = `skein node rm ${id}`;
  return [
    {
      id: `previous-entry/${id}`,
      level: "warning",
      about: { kind: "node", id, name },
      state: "down",
      title: `An old entry for node ${name} is still listed`,
      cause: `this entry is down, and another node has the same hostname${labelNote}`,
      since: status.downSince ?? meta.updatedAt,
      command: spec.Role === "manager" ? `skein node demote ${id} && ${removal}` : removal,
    },
  ];
}
