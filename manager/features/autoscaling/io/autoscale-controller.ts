import type { Duplex } from "node:stream";
import type { Instant } from "../../../../base/clock.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import { asString, getField } from "../../../../base/json.ts";
import { parseAutoscale } from "../../../../model/labels/features/autoscaling.ts";
import { isStopped } from "../../../../model/labels/stopped.ts";
import { getServingService } from "../../../../model/release/hold.ts";
import { getMode, type Service } from "../../../../model/service/service.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { asId, type NodeId, type ServiceId, type TaskId } from "../../../../model/shared/id.ts";
import type { Task } from "../../../../model/task/task.ts";
import { createEngine } from "../../../api/engine/engine.ts";
import { type Controller, type Job, type LeaderPort, runWithTimeout } from "../../../io/controller/controller.ts";
import { Autoscaler } from "../autoscaler.ts";

/** The CPU time of a container, as its engine reports it. */
interface Usage {
  /** CPU time since the container started, in nanoseconds. */
  readonly cpuNanos: number;
  readonly at: Instant;
}

/** Rejects if the container or its node does not respond. */
type UsageReader = (task: Task, signal: AbortSignal) => Promise<Usage>;

const periodMs = 10_000;
/** The maximum number of tasks sampled per service. The remaining tasks are assumed to have the same load. */
const maxSampleSize = 50;

/**
 * Measures the load of autoscaled services and adjusts their replica counts. Measurements are kept only in memory, so a
 * new leader starts with none.
 */
export function createAutoscaleController(port: LeaderPort, usageOf: UsageReader): Controller {
  return {
    name: "autoscaling",
    watches: ({ table, row }) => table === "service" && row !== undefined && isAutoscaled(row),
    plan: ({ view }) => ({ jobs: [...view.services()].some(isAutoscaled) ? [new AutoscaleJob(port, usageOf)] : [] }),
  };
}

class AutoscaleJob implements Job {
  readonly key = "autoscale";
  readonly repeatMs = periodMs;
  readonly failure = "failed to autoscale services";
  readonly #port: LeaderPort;
  readonly #usageOf: UsageReader;
  readonly #scalers = new Map<ServiceId, Autoscaler>();
  #usages = new Map<TaskId, Usage>();

  constructor(port: LeaderPort, usageOf: UsageReader) {
    this.#port = port;
    this.#usageOf = usageOf;
  }

  /** Measures and scales all services once. A service that cannot be measured is not changed. */
  async run(signal: AbortSignal): Promise<void> {
    const services = [...this.#port.view().services()].filter(isAutoscaled);
    const before = this.#usages;
    this.#usages = new Map();
    for (const id of this.#scalers.keys()) if (!services.some((service) => service.id === id)) this.#scalers.delete(id);
    for (const service of services) {
      await this.#scale(service, before, signal).catch((error: unknown) => {
        if (signal.aborted) return;
        this.#port.log("failed to autoscale service", { service: service.spec.Name, error: getErrorMessage(error) });
      });
    }
  }

  async #scale({ id }: Service, before: ReadonlyMap<TaskId, Usage>, signal: AbortSignal): Promise<void> {
    const running = [...this.#port.view().tasksOfService(id)].filter(isRunning);
    const sampledTasks = running.slice(0, maxSampleSize);
    const usageResults = await Promise.allSettled(
      sampledTasks.map((task) =>
        runWithTimeout(this.#port.clock, periodMs, signal, (timeout) => this.#usageOf(task, timeout)),
      ),
    );
    const cores: number[] = [];
    for (const [at, usage] of usageResults.entries()) {
      const task = sampledTasks[at];
      if (usage.status === "rejected" || task === undefined) continue;
      this.#usages.set(task.id, usage.value);
      const last = before.get(task.id);
      if (last === undefined || last.at >= usage.value.at) continue;
      cores.push((usage.value.cpuNanos - last.cpuNanos) / ((usage.value.at - last.at) * 1e6));
    }
    const failure = usageResults.find((result) => result.status === "rejected");
    if (failure !== undefined && usageResults.every((result) => result.status === "rejected")) throw failure.reason;
    // Read the service again, because it may have changed during the measurement.
    const service = this.#port.view().service(id);
    if (service === undefined || !isAutoscaled(service)) return;
    const scaler = this.#scalers.get(id) ?? new Autoscaler();
    this.#scalers.set(id, scaler);
    const load = { running: running.length, sampled: sampledTasks.length, cores };
    const next = scaler.evaluate(getServingService(service), load, this.#port.clock.now());
    const mode = getMode(service.spec.Mode);
    if (next === undefined || mode.kind !== "replicated") return;
    const { replicas: from } = mode;
    await this.#port.submit({ kind: "autoscaleService", id, from, ...next }, signal);
    this.#port.log("autoscaled service", { service: service.spec.Name, from, ...next });
  }
}

/** Whether the service is autoscaled. Returns false if the stored service is invalid. */
function isAutoscaled({ spec, removedAt }: Service): boolean {
  try {
    return removedAt === undefined && parseAutoscale(spec) !== undefined && !isStopped(spec);
  } catch {
    return false;
  }
}

/** Canary tasks are excluded, because they are not replicas and may receive no traffic. */
function isRunning({ desiredState, status, role }: Task): boolean {
  return desiredState === "running" && status.state === "running" && role.kind !== "canary";
}

/** Returns a function that reads a task's CPU time from the Docker Engine on its node. */
export function createUsageReader(engineOf: (node: NodeId) => Duplex): UsageReader {
  return async ({ nodeId = asId(""), status }, signal) => {
    const engine = createEngine(() => engineOf(nodeId));
    const { value } = await engine.get(`/containers/${status.containerId}/stats?stream=false&one-shot=true`, signal);
    const at = Date.parse(asString(getField(value, "read")));
    const cpuNanos = getField(getField(getField(value, "cpu_stats"), "cpu_usage"), "total_usage");
    if (typeof cpuNanos === "number" && cpuNanos > 0 && !Number.isNaN(at)) return { at, cpuNanos };
    throw new SkeinError("UNAVAILABLE", {
      reason: `the container is not running: ${asString(getField(value, "message"))}`,
    });
  };
}
