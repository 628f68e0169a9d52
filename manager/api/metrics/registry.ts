import { collectDefaultMetrics, type Gauge, Registry } from "prom-client";
import type { View } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import { getConditions } from "../../../model/node/condition.ts";
import { getExhaustedDirectories } from "../../../model/node/full-disk.ts";
import type { Node } from "../../../model/node/node.ts";
import { findSupersededNodes } from "../../../model/node/rejoin.ts";
import { getReportedUpdateState } from "../../../model/release/hold.ts";
import { findLastRun } from "../../../model/service/job-run.ts";
import { getMode, type Service } from "../../../model/service/service.ts";
import { getAutomaticRollback, getUpdateFailure } from "../../../model/service/update-failure.ts";
import { isOutOfMemoryError } from "../../../model/task/out-of-memory.ts";
import { taskStates } from "../../../model/task/task.ts";
import { features } from "../../features/registry.ts";
import { countRunning } from "../../problems/task-problem.ts";
import type { ManagerBackend, NodeBackend } from "../backend.ts";
import { parseLenientBoolean } from "../http/query.ts";
import { listVisibleServices } from "../rows.ts";
import { createClusterGauges, createNodeGauges } from "./gauges.ts";
import { listMonitoredServices } from "./services.ts";

const hourMs = 3_600_000;

/**
 * This node's Prometheus metrics. Metrics whose names begin with `swarm_` are the same as in Docker Engine. Only the
 * leader reports cluster-wide metrics, so that a sum over all nodes counts them once.
 */
export class Metrics {
  readonly #registry = new Registry();
  readonly #node: NodeBackend;
  readonly #gauges = { ...createNodeGauges(this.#registry), ...createClusterGauges(this.#registry) };

  constructor(node: NodeBackend, version: string) {
    this.#node = node;
    this.#measureProcess();
    this.#gauges.build.set({ version }, 1);
  }

  /**
   * Renders the metrics in the text format of https://prometheus.io/docs/instrumenting/exposition_formats/. With
   * `usage=1`, the leader adds the resource usage of all nodes and tasks, and the traffic of all routes.
   */
  async text(query = new URLSearchParams()): Promise<string> {
    const { build: _, ...current } = this.#gauges;
    for (const gauge of Object.values(current)) gauge.reset();
    const { local, role, nodeId = "", clusterId = "", isDiskFull, lastLogEntry } = this.#node.state();
    if (nodeId !== "") current.node.set({ node_id: nodeId, swarm_id: clusterId }, 1);
    current.isManager.set(role === "manager" ? 1 : 0);
    current.isLocked.set(local === "locked" ? 1 : 0);
    current.logFull.set(isDiskFull ? 1 : 0);
    current.logTerm.set(lastLogEntry?.term ?? 0);
    current.logIndex.set(lastLogEntry?.index ?? 0);
    const leader = this.#node.presumedLeader();
    current.isLeader.set(leader === undefined ? 0 : 1);
    const view = leader?.manager.view();
    countStates(current.nodes, nodeStates, view?.nodes() ?? []);
    countStates(current.tasks, Object.keys(taskStates), view?.tasks() ?? []);
    if (leader !== undefined && view !== undefined) this.#readCluster(leader.manager, view);
    const own = await this.#registry.metrics();
    if (leader === undefined) return own;
    const shouldQueryNodes = parseLenientBoolean(query, "usage");
    const parts = features.map(async ({ loadMetrics }) =>
      (await loadMetrics?.())?.renderMetrics(leader.manager, shouldQueryNodes),
    );
    return own + (await Promise.all(parts)).join("");
  }

  /**
   * Collects the process metrics, except for the event loop lag histogram. Node.js samples that histogram with a timer
   * that fires a hundred times a second, which would dominate an idle node's CPU usage.
   */
  #measureProcess(): void {
    collectDefaultMetrics({ register: this.#registry, eventLoopMonitoringPrecision: hourMs });
    for (const name of ["min", "max", "mean", "stddev", "p50", "p90", "p99"]) {
      this.#registry.removeSingleMetric(`nodejs_eventloop_lag_${name}_seconds`);
    }
  }

  #readCluster(manager: ManagerBackend, view: View): void {
    const gauges = this.#gauges;
    // A host that rejoined the swarm has two node entries with the same hostname. Use the node ID as the label of the
    // old entry, so that its samples do not overwrite the samples of the current node.
    const previous = findSupersededNodes(view.nodes());
    const getNodeLabel = (node: Node): string =>
      previous.has(node) ? node.id : (node.description?.hostname ?? node.id);
    for (const [id, { reachable }] of manager.managerStates()) {
      const node = view.node(id);
      gauges.reachable.set({ node: node === undefined ? id : getNodeLabel(node) }, reachable ? 1 : 0);
    }
    for (const node of view.nodes()) {
      const name = getNodeLabel(node);
      for (const { kind } of getConditions(node)) gauges.condition.set({ node: name, condition: kind }, 1);
      for (const directory of getExhaustedDirectories(node)) gauges.diskFull.set({ node: name, directory }, 1);
    }
    gauges.services.set(listVisibleServices(view).length);
    gauges.networks.set([...view.networks()].filter(({ removedAt }) => removedAt === undefined).length);
    gauges.secrets.set([...view.secrets()].length);
    gauges.configs.set([...view.configs()].length);
    const services = listMonitoredServices(view);
    for (const service of services) this.#readService(view, service);
    for (const stack of new Set(services.flatMap(({ spec }) => spec.Labels[stackLabel] ?? []))) {
      const failed = view.stack(stack)?.revisions.filter(({ kind, state }) => kind !== "import" && state === "failed");
      const times = failed?.flatMap(({ finishedAt }) => finishedAt ?? []) ?? [];
      if (times.length > 0) gauges.stackFailure.set({ stack }, Math.max(...times) / 1_000);
    }
  }

  #readService(view: View, service: Service): void {
    const { running, desired, update, updateFailed, rolledBack, outOfMemory, run } = this.#gauges;
    const name = { service: service.spec.Name };
    const last = service.runs && findLastRun(service.runs);
    if (last !== undefined) run.set({ ...name, outcome: last.outcome }, 1);
    if (service.updateStatus !== undefined)
      update.set({ ...name, state: getReportedUpdateState(service.updateStatus) }, 1);
    updateFailed.set(name, getUpdateFailure(service) === undefined ? 0 : 1);
    const rollback = getAutomaticRollback(service);
    if (rollback !== undefined) rolledBack.set(name, rollback.at / 1_000);
    const tasks = [...view.tasksOfService(service.id)];
    // The counter of a task's OOM kills ends with the task, so it misses the kill of the main process.
    let oomExitAt = 0;
    for (const { status } of tasks)
      if (isOutOfMemoryError(status.error ?? "")) oomExitAt = Math.max(oomExitAt, status.timestamp);
    if (oomExitAt > 0) outOfMemory.set(name, oomExitAt / 1_000);
    if (!["replicated", "global"].includes(getMode(service.spec.Mode).kind)) return;
    const taskCounts = countRunning(view, service, tasks);
    running.set(name, taskCounts.running);
    desired.set(name, isStopped(service.spec) ? 0 : taskCounts.desired);
  }
}

const nodeStates: readonly Node["status"]["state"][] = ["unknown", "down", "ready", "disconnected"];

/**
 * Counts objects by state. A state with no objects is reported as 0, so that an alert can distinguish it from missing
 * data.
 */
function countStates(
  gauge: Gauge<"state">,
  states: readonly string[],
  rows: Iterable<{ readonly status: { readonly state: string } }>,
): void {
  const counts = new Map(states.map((state) => [state, 0]));
  for (const { status } of rows) counts.set(status.state, (counts.get(status.state) ?? 0) + 1);
  for (const [state, count] of counts) gauge.set({ state }, count);
}
