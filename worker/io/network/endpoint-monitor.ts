import type { Clock, MonotonicTime } from "../../../base/clock.ts";
import { isEngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { waitCoalesced } from "../../../base/io/coalesced-wait.ts";
import type { ContainerNetworking, SandboxState } from "../../../model/network/container-networking.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { Assignments, TaskItem } from "../../../model/task/assignment.ts";
import type { ContainerNetwork } from "../../container.ts";
import type { DataPlane } from "../../data-plane.ts";
import { findInterfaceFault, getRequiredNetworks, planReconnections } from "../../task-endpoints.ts";
import type { ContainerActions } from "../executor/actions.ts";
import type { Executor } from "../executor/executor.ts";
import type { TaskRecord } from "../executor/task-record.ts";
import { readKernelFile } from "../host/kernel-files.ts";
import type { Log } from "../log.ts";

/** Reads the network namespace at a path. Returns undefined if the namespace no longer exists. */
export type SandboxReader = (namespace: string) => Promise<SandboxState | undefined>;

export interface EndpointMonitorOptions {
  readonly executor: Pick<Executor, "records" | "advance">;
  readonly actions: Pick<ContainerActions, "reconnect" | "reconnectGatewayNetwork" | "networks">;
  readonly dataplane: Pick<DataPlane, "getContainerNetworking">;
  readonly readSandbox: SandboxReader | undefined;
  /** The procfs mount point, normally "/proc". */
  readonly processes: string;
  readonly clock: Pick<Clock, "monotonic">;
  readonly log: Log;
  assignments(): Assignments;
}

const periodMs = 5_000;
/**
 * How often a container is checked even if its routing table is unchanged. This check is needed because an interface
 * can lose its carrier without any route changing.
 */
const fullCheckIntervalMs = 30_000;
/**
 * For each kind of fault, the task is replaced after this many consecutive failed checks. A single failure is not
 * enough, because a check may run while the network is being reconfigured.
 */
const maxFailures = { inside: 2, outside: 4, reconnect: 3 } as const;

/** A container's state at the last check that found all its endpoints working. */
interface LastHealthyState {
  readonly routes: string;
  readonly at: MonotonicTime;
  readonly hasDefaultRoute: boolean;
}

interface RunningTask {
  readonly task: TaskItem;
  readonly id: string;
  readonly pid: number;
  readonly network: ContainerNetwork;
}

/**
 * Finds running tasks that have lost a network endpoint. If the engine has disconnected the container, the monitor
 * reconnects it. For other faults, the monitor marks the task as failed, so that the managers replace it. Most checks
 * only read the container's routing table, because almost every endpoint fault changes that table.
 */
export class EndpointMonitor {
  readonly #options: EndpointMonitorOptions;
  readonly #healthyStates = new WeakMap<TaskRecord, LastHealthyState>();
  readonly #failures = new WeakMap<TaskRecord, number>();

  constructor(options: EndpointMonitorOptions) {
    this.#options = options;
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await waitCoalesced(periodMs, signal).catch(() => undefined); // The wait rejects only when the signal aborts. The loop then ends anyway, so ignore the error.
      await this.check(signal);
    }
  }

  async check(signal?: AbortSignal): Promise<void> {
    for (const record of [...this.#options.executor.records.values()]) {
      if (signal?.aborted) return;
      try {
        await this.#checkTask(record);
      } catch (error) {
        if (isEngineError(error, "away")) return;
        // A SkeinError means that the assignments are still incomplete.
        const level = error instanceof SkeinError ? "debug" : "warn";
        this.#options.log(level, "failed to check network endpoints", {
          task: record.id,
          reason: getErrorMessage(error),
        });
      }
    }
  }

  async #checkTask(record: TaskRecord): Promise<void> {
    const { executor, actions, dataplane, assignments, processes, clock } = this.#options;
    const before = getRunningTask(record);
    if (before === undefined) return;
    const routes = readKernelFile(`${processes}/${before.pid}/net/route`);
    const lastHealthyState = this.#healthyStates.get(record);
    const hasChanged = lastHealthyState?.routes !== routes || this.#failures.has(record);
    if (!hasChanged && clock.monotonic() - lastHealthyState.at < fullCheckIntervalMs) return;
    if (hasChanged) {
      await record.refresh();
      executor.advance(record);
    }
    const running = getRunningTask(record);
    if (running === undefined) return;
    const { task, network } = running;
    const networking = dataplane.getContainerNetworking(task, assignments());
    const requiredNetworks = getRequiredNetworks(task, networking, network);
    const connectedNetworks = network.endpoints.map((endpoint) => endpoint.network);
    const disconnectedNetworks = requiredNetworks.filter((name) => !connectedNetworks.includes(name));
    if (disconnectedNetworks.length > 0)
      return await this.#reconnect(record, running, { networking, disconnectedNetworks });
    await actions.reconnectGatewayNetwork(task, running.id, connectedNetworks);

    const managedNetworks = [
      ...requiredNetworks,
      ...networking.attachments.map((entry) => entry.network.name),
      networking.gateway?.network.name,
    ];
    const endpoints =
      requiredNetworks.length === 0 ? [] : network.endpoints.filter((entry) => managedNetworks.includes(entry.network));
    const sandbox = endpoints.length === 0 ? undefined : await this.#options.readSandbox?.(network.namespace);
    const fault = sandbox && findInterfaceFault(endpoints, sandbox, network.isSelfManaged);
    if (fault !== undefined) return this.#recordFailure(record, fault.reason, fault.isOutside ? "outside" : "inside");
    // Linux deletes an interface's routes when the interface goes down, and does not restore them when it comes back
    // up.
    if (sandbox?.hasDefaultRoute === false && lastHealthyState?.hasDefaultRoute === true && !network.isSelfManaged)
      return this.#recordFailure(record, "the default route was deleted", "inside");
    this.#failures.delete(record);
    this.#healthyStates.set(record, {
      routes,
      at: clock.monotonic(),
      hasDefaultRoute: sandbox?.hasDefaultRoute ?? false,
    });
  }

  async #reconnect(
    record: TaskRecord,
    { task, id }: RunningTask,
    {
      networking,
      disconnectedNetworks,
    }: { readonly networking: ContainerNetworking; readonly disconnectedNetworks: readonly string[] },
  ): Promise<void> {
    const { actions, log } = this.#options;
    const reason = `the container was disconnected from network ${disconnectedNetworks.join(", ")}`;
    const attachments = planReconnections(task, networking, disconnectedNetworks);
    if (attachments === undefined) return this.#replaceTask(record, reason);
    if ((this.#failures.get(record) ?? 0) >= maxFailures.reconnect) return this.#replaceTask(record, reason);
    try {
      await actions.reconnect(id, attachments);
      log("warn", "reconnected a task to its networks", { task: task.id, reason });
    } catch (error) {
      if (isEngineError(error, "away")) throw error;
      this.#recordFailure(record, `${reason}, and reconnecting it failed: ${getErrorMessage(error)}`, "reconnect");
      return;
    }
    // Treat the reconnect as a failure until the next check confirms that the endpoints work. The engine may report
    // success even though an endpoint is stale.
    this.#failures.set(record, (this.#failures.get(record) ?? 0) + 1);
  }

  #recordFailure(record: TaskRecord, reason: string, kind: keyof typeof maxFailures): void {
    const failures = (this.#failures.get(record) ?? 0) + 1;
    this.#failures.set(record, failures);
    if (failures >= maxFailures[kind]) this.#replaceTask(record, reason);
  }

  /**
   * Stops the container as if it were unhealthy. This ensures that the replacement task starts only after the container
   * has released its volumes.
   */
  #replaceTask(record: TaskRecord, reason: string): void {
    const { executor, actions, clock, log } = this.#options;
    if (getRunningTask(record) === undefined) return;
    log("warn", "stopping a task that has lost a network endpoint", { task: record.id, reason });
    actions.networks.invalidate(); // The network itself may have been removed, so check it again before the replacement task starts.
    record.update({
      stop: { because: "unhealthy", since: clock.monotonic(), cause: `network endpoint lost: ${reason}` },
    });
    executor.advance(record);
  }
}

/**
 * Returns the task if its container is running and should keep running. Standalone containers are excluded, because
 * users manage their networks.
 */
function getRunningTask({
  context: { item, container, report, isUnassigned, stop },
}: TaskRecord): RunningTask | undefined {
  // A job's task should also keep running, although its desired state is "complete".
  if (item?.desiredState !== "running" && item?.desiredState !== "complete") return undefined;
  if (item.spec.Runtime === "attachment" || isUnassigned || stop !== undefined) return undefined;
  if (report?.state !== "running" && report?.state !== "starting") return undefined;
  if (container?.state !== "running" || container.network === undefined) return undefined;
  return { task: item, id: container.id, pid: container.pid, network: container.network };
}
