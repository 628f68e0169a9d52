import { monitorEventLoopDelay } from "node:perf_hooks";
import { setImmediate as nextTurn } from "node:timers/promises";
import { assertPresent } from "../../../base/assert.ts";
import type { Input } from "../../../manager/io/leader/planning-cycle.ts";
import type { Store } from "../../../manager/io/store.ts";
import type { Observation } from "../../../model/cluster/observation.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { ConfiguredService, Service } from "../../../model/service/service.ts";
import { asId } from "../../../model/shared/id.ts";
import { isDesiredAlive, isTerminal, type Task, type TaskState } from "../../../model/task/task.ts";
import { type ClusterLayout, createStore, nodeName } from "./cluster.ts";
import { Leader, type Measurement } from "./leader.ts";
import { Workers } from "./workers.ts";

/** The planning cost of one operation in one cluster. */
export interface CycleCost {
  readonly turns: number;
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
  /** The mean CPU time per planning cycle. The system's CPU clock is too coarse to measure a single cycle. */
  readonly cpu: number;
  /** The longest event loop delay, including the time to send messages to the workers. */
  readonly lagMs: number;
  readonly bytes: number;
  /**
   * Averages per operation. `computed` is the number of nodes whose assignments were computed. `messages` is the number
   * of messages sent to nodes.
   */
  readonly computed: number;
  readonly messages: number;
}

export const large: ClusterLayout = createLayout(10_000, 1_000, 10_000);
export const small: ClusterLayout = createLayout(100, 10, 10);

function createLayout(services: number, nodes: number, largest: number): ClusterLayout {
  return { services, nodes, largest, replicas: 10, isConstrained: false, tasks: "running" };
}

export const operations: Readonly<Record<string, (bench: Bench) => Promise<CycleCost>>> = {
  "one service of 10 updated": (bench) => bench.measure(50, (round) => bench.update(1 + round)),
  "one task fails": (bench) => bench.measure(90, (round) => bench.fail(1 + (round % 90))),
  "one service of 10 scaled by 1": (bench) => bench.measure(50, (round) => bench.scale(1 + round)),
  "the largest service scaled by 1": (bench) => bench.measure(50, () => bench.scale(0)),
  "one task of the largest fails": (bench) => bench.measure(50, () => bench.fail(0)),
  "one node is lost": (bench) => bench.measure(30, (round) => bench.lose(round)),
};

/**
 * A store, a leader and workers. The benchmark runs operations on this cluster one at a time, and measures each
 * operation.
 */
export class Bench {
  readonly #store: Store;
  readonly #leader: Leader;
  readonly #workers: Workers;
  readonly #nodes: number;
  #cycles: Measurement[] = [];

  constructor(layout: ClusterLayout) {
    this.#nodes = layout.nodes;
    this.#store = createStore(layout);
    this.#leader = new Leader(this.#store);
    this.#leader.settle();
    this.#workers = new Workers(this.#store);
  }

  /** Measures an operation. The first rounds are discarded as JIT warm-up. */
  async measure(rounds: number, operation: (round: number) => Promise<void>): Promise<CycleCost> {
    const first = Math.ceil(rounds / 5);
    for (let round = 0; round < first; round += 1) await operation(round);
    globalThis.gc?.();
    await nextTurn();
    this.#cycles = [];
    this.#workers.take();
    const lag = monitorEventLoopDelay({ resolution: 1 });
    lag.enable();
    for (let round = first; round < first + rounds; round += 1) await operation(round);
    lag.disable();
    const times = sorted(this.#cycles.map(({ ms }) => ms));
    const cpu = this.#cycles.reduce((sum, turn) => sum + turn.cpuMs, 0) / times.length;
    const { computed, messages } = this.#workers.take();
    const bytes = this.#cycles.reduce((sum, turn) => sum + turn.bytes, 0);
    return {
      turns: times.length / rounds,
      ...{
        p50: at(times, 0.5),
        p99: at(times, 0.99),
        max: at(times, 1),
        cpu,
        lagMs: lag.max / 1e6,
      },
      bytes: bytes / rounds,
      computed: computed / rounds,
      messages: messages / rounds,
    };
  }

  async update(number: number): Promise<void> {
    const service = getRequestedService(this.#service(number));
    const { TaskTemplate } = service.spec;
    const Image = `${TaskTemplate.ContainerSpec.Image}+`;
    await this.#change(service, {
      TaskTemplate: { ...TaskTemplate, ContainerSpec: { ...TaskTemplate.ContainerSpec, Image } },
      UpdateConfig: { Parallelism: 10 },
    });
    await this.#work(number);
    await this.#pass(5_000);
  }

  async scale(number: number): Promise<void> {
    const service = getRequestedService(this.#service(number));
    await this.#change(service, {
      Mode: { Replicated: { Replicas: (service.spec.Mode.Replicated?.Replicas ?? 1) + 1 } },
    });
    await this.#work(number);
  }

  async fail(number: number): Promise<void> {
    const { id } = this.#service(number);
    const task = assertPresent(
      this.#store.state.tasksOfService(id).find((item) => item.status.state === "running"),
      "a task to fail",
    );
    await this.#cycle([buildReport(task, "failed")]);
    await this.#work(number);
    await this.#pass(5_000);
    await this.#work(number);
  }

  /** Simulates a node that loses power, has its tasks rescheduled, and then returns without those tasks. */
  async lose(round: number): Promise<void> {
    const node = asId<"node">(nodeName(1 + (round % (this.#nodes - 1))));
    await this.#cycle([{ kind: "nodeStatus", nodeId: node, state: "down", message: "heartbeat failure" }]);
    await this.#cycle([{ kind: "nodeStatus", nodeId: node, state: "ready", message: "" }]);
    const held = this.#store.state.tasksOfNode(node).filter((task) => !isTerminal(task));
    await this.#cycle(held.map((task) => buildReport(task, "failed")));
  }

  /** Simulates worker reports until the service's tasks reach their desired states. */
  async #work(number: number): Promise<void> {
    const { id } = this.#service(number);
    for (let round = 0; round < 4; round += 1) {
      const reports = this.#store.state.tasksOfService(id).flatMap((task) => {
        const to = getTargetState(task);
        return to === undefined ? [] : [buildReport(task, to)];
      });
      if (reports.length === 0) return;
      await this.#cycle(reports);
    }
  }

  async #change(service: ConfiguredService, part: Partial<ConfiguredService["spec"]>): Promise<void> {
    const spec = { ...service.spec, ...part };
    const { id, meta } = service;
    const command = {
      kind: "updateService",
      id,
      version: meta.version,
      spec,
      registryAuthFrom: "spec",
      rollback: false,
    };
    await this.#take([{ kind: "command", command: { ...command, kind: "updateService", registryAuthFrom: "spec" } }]);
  }

  async #cycle(observations: readonly Observation[]): Promise<void> {
    await this.#take(observations.map((observation) => ({ kind: "observation", observation })));
  }

  async #pass(ms: number): Promise<void> {
    this.#leader.now += ms;
    if (this.#leader.wakeAt <= this.#leader.now) await this.#take([]);
  }

  /**
   * Runs a planning cycle and any immediate follow-up cycles. Yields to the event loop after each cycle, so that the
   * leader can send its messages.
   */
  async #take(inputs: readonly Input[]): Promise<void> {
    this.#cycles.push(this.#leader.turn(inputs));
    await nextTurn();
    while (this.#leader.wakeAt <= this.#leader.now) {
      this.#cycles.push(this.#leader.turn());
      await nextTurn();
    }
  }

  #service(number: number): Service {
    return assertPresent(this.#store.state.serviceByName(`service-${String(number).padStart(6, "0")}`), "a service");
  }
}

function sorted(values: readonly number[]): readonly number[] {
  return values.toSorted((left, right) => left - right);
}

function at(ordered: readonly number[], share: number): number {
  return ordered[Math.min(ordered.length - 1, Math.floor(ordered.length * share))] ?? 0;
}

function getTargetState(task: Task): TaskState | undefined {
  if (isTerminal(task) || task.nodeId === undefined) return undefined;
  const target = isDesiredAlive(task) ? (task.desiredState === "ready" ? "ready" : "running") : "shutdown";
  return task.status.state === target ? undefined : target;
}

function buildReport(task: Task, state: TaskState): Observation {
  const nodeId = assertPresent(task.nodeId, "the task's node");
  return { kind: "reports", nodeId, reports: [{ taskId: task.id, state, timestamp: 0, message: state }] };
}
