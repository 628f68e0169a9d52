import { assertPresent } from "../../../base/assert.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { NodeDescription, NodeSpec } from "../../../model/node/node.ts";
import type { OutageCause } from "../../../model/node/outage.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId, type NodeId } from "../../../model/shared/id.ts";
import { unhealthyError } from "../../../model/shared/unhealthy.ts";
import type { TaskReport } from "../../../model/task/assignment.ts";
import {
  compareStates,
  isAssigned,
  isDesiredAlive,
  isTerminal,
  type Task,
  type TaskState,
} from "../../../model/task/task.ts";
import { describeOperations } from "../../api/convert/operation.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { explainService } from "../explain.ts";
import { simulateOutage } from "../outage.ts";
import { previewMoves } from "../reconcile/rebalance.ts";
import { type CycleResult, getVersion, joinCommand, nodeStatus, TestLeader, type TestLeaderOptions } from "./leader.ts";
import { Printer } from "./print.ts";
import { networkSpec, serviceSpec } from "./spec.ts";
import { moveCommand, storeStatus, volumeReport } from "./volumes.ts";

/**
 * Interprets the scenario language. Each line runs one planning cycle, and prints the changes in the resulting Raft
 * entry.
 */
export class ScenarioRunner {
  readonly world: TestLeader;
  readonly print = new Printer(() => this.world.state);

  constructor(options: TestLeaderOptions = {}) {
    this.world = new TestLeader(options);
  }

  run(line: string): string {
    const [verb = "", ...args] = line.split(" ");
    const command = this.#commands[verb];
    if (command === undefined) return `unknown command ${verb}`;
    const lines = command(...args);
    return lines.length === 0 ? "no change" : lines.join("\n");
  }

  readonly #commands: Readonly<Record<string, (...args: string[]) => readonly string[]>> = {
    nodes: (...names) => names.flatMap((name) => this.#join(name)),
    create: (name = "", ...args) =>
      this.#command({ kind: "createService", spec: serviceSpec(name, this.#withSecretIds(args)) }),
    update: (name = "", ...args) =>
      this.#update(name, (before) => serviceSpec(name, this.#withSecretIds(args), before)),
    scale: (name = "", count = "1") => this.#update(name, (before) => serviceSpec(name, [`replicas=${count}`], before)),
    autoscale: (name = "", from = "1", to = "1") =>
      this.#command({
        kind: "autoscaleService",
        id: this.#service(name).id,
        from: Number(from),
        replicas: Number(to),
        reason: "busy",
      }),
    stale: (name = "", ...args) => this.#update(name, (before) => serviceSpec(name, args, before), { behind: 1 }),
    twice: (name = "", ...args) => this.#updateTwice(name, args),
    rebalance: (name = "") => this.#command({ kind: "rebalanceService", id: this.#service(name).id }),
    moves: (name = "") => this.print.moves(previewMoves(this.world.state, this.#service(name), this.world.now)),
    rollbackto: (name = "", to = "1") =>
      this.#command({ kind: "rollBackService", id: this.#service(name).id, revision: Number(to) }),
    revisions: (name = "") => this.print.revisions(this.#service(name)),
    rollback: (name = "") => this.#update(name, (before) => before, { rollback: true }),
    stop: (name = "") => this.#command({ kind: "stopService", id: this.#service(name).id, stopped: true }),
    start: (name = "") => this.#command({ kind: "stopService", id: this.#service(name).id, stopped: false }),
    restart: (name = "") => this.#command({ kind: "restartService", id: this.#service(name).id }),
    promote: (name = "", force = "") =>
      this.#command({ kind: "promoteService", id: this.#service(name).id, force: force === "force" }),
    retry: (name = "") => this.#update(name, (before) => before, { retriesHold: true }),
    rm: (name = "") => this.#command({ kind: "removeService", id: this.#service(name).id }),
    attach: (node = "", network = "", ...Aliases) =>
      this.#command({
        kind: "attach",
        nodeId: asId(node),
        networks: [{ Target: this.#network(network).id, Aliases }],
      }),
    network: (name = "", ...args) => this.#command({ kind: "createNetwork", spec: networkSpec(name, args) }),
    netrm: (name = "") => this.#command({ kind: "removeNetwork", id: this.#network(name).id }),
    secret: (name = "") => this.#command({ kind: "createSecret", spec: { Name: name, Labels: {}, Data: "eA==" } }),
    secretrm: (name = "") => this.#command({ kind: "removeSecret", id: this.#secret(name) }),
    availability: (name = "", to = "active") => this.#node(name, { Availability: parseAvailability(to) }),
    label: (name = "", ...args) => this.#node(name, { Labels: Object.fromEntries(args.map((arg) => arg.split("="))) }),
    leave: (name = "") => this.#command({ kind: "setManager", nodeId: asId(name) }),
    role: (name = "", to = "worker") => this.#node(name, { Role: to === "manager" ? "manager" : "worker" }),
    kill: (...names) =>
      this.#show(this.world.observe(...names.map((name) => nodeStatus(asId(name), "down", "heartbeat failure")))),
    unknown: (...names) => this.#show(this.world.observe(...names.map((name) => nodeStatus(asId(name), "unknown")))),
    revive: (...names) => this.#show(this.world.observe(...names.map((name) => nodeStatus(asId(name), "ready")))),
    back: (name = "") => this.#reconnectNode(asId(name)),
    describe: (name = "", ...args) => this.#describe(name, args),
    noderm: (name = "", force = "") => this.#command({ kind: "removeNode", id: asId(name), force: force === "force" }),
    store: (name = "", storeId = name, hostname = name) =>
      this.#show(this.world.observe(storeStatus(this.world, name, { storeId, hostname }))),
    holds: (name = "", ...args) => this.#command(volumeReport(this.world, name, args)),
    use: (name = "", node = "", empty = "") =>
      this.#command({ kind: "useVolume", name, nodeId: asId(node), allowEmpty: empty === "empty" }),
    forget: (name = "", node = "") => this.#command({ kind: "forgetVolume", name, nodeId: asId(node) }),
    move: (name = "", ...args) => this.#command(moveCommand(this.world.state, this.#service(name), args)),
    volumes: () => this.print.volumes(),
    history: (limit = "5") => this.#history(Number(limit)),
    work: (...nodes) => this.#work(nodes),
    report: (...pairs) => this.#report(pairs),
    check: (...pairs) => this.#check(pairs),
    backends: (name = "") => this.print.backends(this.#service(name)),
    operations: (name = "") => describeOperations(this.world.state, this.#service(name)).map(({ Message }) => Message),
    unkillable: (alias = "") => this.#report([`${alias}=running`], "the engine cannot kill this container"),
    unhealthy: (alias = "") => this.#report([`${alias}=failed`], unhealthyError),
    nospace: (alias = "") => this.#report([`${alias}=rejected`], "mkdir /var/lib/docker/x: no space left on device"),
    noimage: (alias = "") => this.#report([`${alias}=rejected`], "No such image"),
    leader: () => this.#show(this.world.changeLeader()),
    wait: (ms = "0") => this.#wait(Number(ms)),
    away: (ms = "0") => this.#advanceWithoutLeader(Number(ms)),
    tasks: (service = "") => this.print.tasks(service),
    runs: (name = "") => this.print.runs(name),
    services: () => this.print.services(),
    networks: () => this.print.networks(),
    explain: (name = "") => this.#explain(name),
    outage: (node = "", cause = "") => this.#outage(asId(node), cause === "drain" ? cause : "failure"),
    assigned: (node = "") => this.print.assigned(asId(node)),
  };

  #join(name: string): readonly string[] {
    const nodeId = asId<"node">(name);
    const manager = { raftId: Number(name.slice(1)), address: name };
    const joinOutput = name.startsWith("m")
      ? this.#show(this.world.turn([joinCommand(name, "manager"), { kind: "setManager", nodeId, manager }]))
      : this.#command(joinCommand(name, "worker"));
    return [...joinOutput, ...this.#show(this.world.observe(nodeStatus(asId(name), "ready")))];
  }

  #update(
    name: string,
    change: (before: ServiceSpec) => ServiceSpec,
    {
      behind = 0,
      rollback = false,
      retriesHold = false,
    }: { behind?: number; rollback?: boolean; retriesHold?: boolean } = {},
  ): readonly string[] {
    const { id, spec } = this.#service(name);
    const version = getVersion(this.world.state, "service", id) - behind;
    return this.#command({
      kind: "updateService",
      id,
      version,
      spec: change(spec),
      registryAuthFrom: "spec",
      rollback,
      retriesHold,
    });
  }

  /** Submits two updates with the same version in one cycle. Only one may succeed. */
  #updateTwice(name: string, args: readonly string[]): readonly string[] {
    const { id, spec } = this.#service(name);
    const version = getVersion(this.world.state, "service", id);
    const next = serviceSpec(name, args, spec);
    const command = {
      kind: "updateService",
      id,
      version,
      spec: next,
      registryAuthFrom: "spec",
      rollback: false,
    } as const;
    return this.#show(this.world.turn([command, command]));
  }

  #node(name: string, part: Partial<NodeSpec>): readonly string[] {
    const id = asId<"node">(name);
    const { spec } = assertPresent(this.world.state.node(id), `node ${name}`);
    const version = getVersion(this.world.state, "node", id);
    return this.#command({ kind: "updateNode", id, version, spec: { ...spec, ...part } });
  }

  /**
   * Reports a new node description, for example cpus=2, named=gpu:a,b, counted=disk:3, full=/var/lib/docker or
   * at=192.168.1.9.
   */
  #describe(name: string, args: readonly string[]): readonly string[] {
    const id = asId<"node">(name);
    const before = assertPresent(
      assertPresent(this.world.state.node(id), `node ${name}`).description,
      "the node's description",
    );
    const description = args.reduce((now, arg) => applyDescriptionOption(now, arg), before);
    const at = args.find((arg) => arg.startsWith("at="))?.slice("at=".length);
    const status = { ...nodeStatus(id, "ready"), description, ...(at === undefined ? {} : { dataPathAddress: at }) };
    return this.#show(this.world.observe(status));
  }

  #history(limit: number): readonly string[] {
    const cluster = assertPresent(this.world.state.cluster(), "cluster");
    const spec = { ...cluster.spec, Orchestration: { TaskHistoryRetentionLimit: limit } };
    return this.#command({ kind: "updateCluster", version: cluster.meta.version, spec });
  }

  #explain(name: string): readonly string[] {
    return explainService(this.world.state, this.#service(name)).map(
      ({ nodeId, tasks, reasons }) => `${nodeId} has ${tasks}: ${reasons.length === 0 ? "fits" : reasons.join("; ")}`,
    );
  }

  #outage(nodeId: NodeId, cause: OutageCause): readonly string[] {
    const context = { now: this.world.now, features: managerFeatures };
    return simulateOutage(this.world.state, nodeId, context, cause).map(({ serviceId, tasks, moves, reasons }) => {
      const name = this.world.state.service(serviceId)?.spec.Name;
      const destinations = [...moves].map(([id, moved]) => `${moved} to ${id}`);
      return `${name} loses ${tasks}: ${[...destinations, ...reasons].join("; ")}`;
    });
  }

  #command(command: Command): readonly string[] {
    return this.#show(this.world.turn([command]));
  }

  /**
   * Simulates the workers. Every ready node reports the tasks that were marked `away` while the node was down. The node
   * also moves all other tasks to their desired state. This repeats until nothing changes.
   */
  #work(names: readonly string[]): readonly string[] {
    const lines: string[] = [];
    for (let round = 0; round < 20; round += 1) {
      const reports = this.#due(names);
      if (reports.length === 0) break;
      lines.push(...this.#show(this.world.observe(...reports)));
    }
    return lines;
  }

  /** Reports a task as failed. */
  fail(task: Task): void {
    this.end(task, "failed");
  }

  /** Reports a task as terminated. */
  end(task: Task, state: "complete" | "failed"): void {
    this.world.observe(this.#buildReport(assertPresent(task.nodeId, "the task's node"), task, state));
  }

  #due(names: readonly string[]) {
    const nodes = [...this.world.state.nodes()].filter(
      (node) => node.status.state === "ready" && (names.length === 0 || names.includes(node.id)),
    );
    return nodes.flatMap((node) =>
      this.world.state.tasksOfNode(node.id).flatMap((task) => {
        const to = getTargetState(task);
        return to === undefined || !isAssigned(task) ? [] : [this.#buildReport(node.id, task, to)];
      }),
    );
  }

  #report(pairs: readonly string[], taskError?: string): readonly string[] {
    const observations = pairs.map((pair) => {
      const [alias = "", state = "", exitCode] = pair.split(/[=:]/);
      const task = assertPresent(this.print.task(alias), `task ${alias}`);
      const error = exitCode === undefined ? taskError : `task: non-zero exit (${exitCode})`;
      // Only a task that had a container has an exit code.
      const extraFields = {
        ...(error !== undefined && { error }),
        ...(exitCode !== undefined && { containerId: task.id }),
      };
      return this.#buildReport(assertPresent(task.nodeId, `node of ${alias}`), task, state as TaskState, extraFields); // The cast trusts the state name in the scenario file.
    });
    return this.#show(this.world.observe(...observations));
  }

  /** Reports tasks as running, with the results of their checks. */
  #check(pairs: readonly string[]): readonly string[] {
    const observations = pairs.map((pair) => {
      const [alias = "", result = ""] = pair.split("=");
      const task = assertPresent(this.print.task(alias), `task ${alias}`);
      const failure = { isPassing: false, output: "HTTP 503", ...(result === "unproven" && { keepsTraffic: true }) };
      const checks = {
        ready: ["unready", "unproven", "unready-primary"].includes(result ?? "")
          ? failure
          : { isPassing: true, output: "" },
        primary: { isPassing: result === "primary" || result === "unready-primary", output: "" },
      };
      return this.#buildReport(assertPresent(task.nodeId, `node of ${alias}`), task, "running", { checks });
    });
    return this.#show(this.world.observe(...observations));
  }

  /** Reconnects a node like a real worker, which starts its session by reporting the status of all its tasks. */
  #reconnectNode(nodeId: NodeId): readonly string[] {
    const reconnectOutput = this.#show(this.world.observe(nodeStatus(nodeId, "ready")));
    const acceptedTasks = this.world.state
      .tasksOfNode(nodeId)
      .filter((task) => compareStates(task.status.state, "accepted") >= 0);
    const reports = acceptedTasks.map((task) => this.#buildReport(nodeId, task, task.status.state));
    return [...reconnectOutput, ...this.#show(this.world.observe(...reports))];
  }

  #buildReport(
    nodeId: NodeId,
    task: Task,
    state: TaskState,
    extraFields: Pick<TaskReport, "error" | "containerId" | "checks"> = {},
  ) {
    const { checks } = task.status;
    const report = {
      taskId: task.id,
      state,
      timestamp: this.world.now,
      message: state,
      ...(checks && { checks }),
      ...extraFields,
    };
    return { kind: "reports", nodeId, reports: [report] } as const;
  }

  #wait(ms: number): readonly string[] {
    const start = this.world.now;
    const until = start + ms;
    const lines: string[] = [];
    while (this.world.wakeAt <= until) {
      this.world.now = Math.max(this.world.now, this.world.wakeAt);
      const shown = this.#show(this.world.turn([]));
      lines.push(...shown.map((line) => `+${this.world.now - start} ${line}`));
    }
    this.world.now = until;
    return lines;
  }

  /** Advances the time without a leader. */
  #advanceWithoutLeader(ms: number): readonly string[] {
    this.world.now += ms;
    return [];
  }

  #show({ changes, results }: CycleResult): readonly string[] {
    const errors = results.flatMap((result) =>
      result instanceof SkeinError ? [`${result.http} ${result.clientText}`] : [],
    );
    return [...errors, ...this.print.changes(changes)];
  }

  /** Adds secret IDs, which specs require but scenario files omit. */
  #withSecretIds(args: readonly string[]): readonly string[] {
    return args.map((arg) => {
      const name = arg.startsWith("secret=") ? arg.slice("secret=".length) : undefined;
      const secret = [...this.world.state.secrets()].find((row) => row.spec.Name === name);
      return secret === undefined ? arg : `secret=${secret.id}:${secret.spec.Name}`;
    });
  }

  #service(name: string) {
    return getRequestedService(assertPresent(this.world.state.serviceByName(name), `service ${name}`));
  }
  #network(name: string) {
    return assertPresent(this.world.state.networkByName(name), `network ${name}`);
  }
  #secret(name: string) {
    return assertPresent(
      [...this.world.state.secrets()].find((row) => row.spec.Name === name),
      `secret ${name}`,
    ).id;
  }
}

function applyDescriptionOption(before: NodeDescription, arg: string): NodeDescription {
  const [key = "", value = ""] = arg.split("=");
  const [kind = "", amount = ""] = value.split(":");
  const { genericResources = [] } = before;
  const named = amount.split(",").map((Value) => ({ NamedResourceSpec: { Kind: kind, Value } }));
  if (key === "cpus") return { ...before, nanoCpus: Number(value) * 1e9 };
  if (key === "full") return { ...before, exhaustedDisks: value === "" ? [] : [value] };
  if (key === "hung") return { ...before, hungDisks: value === "" ? [] : [value] };
  if (key === "readonly") return { ...before, readOnlyDisks: value === "" ? [] : [value] };
  if (key === "hang") return { ...before, runtimeHang: value };
  if (key === "mesh") return { ...before, meshReach: value === "none" ? "none" : "managers" };
  if (key === "unreachable") return { ...before, unreachablePeers: value.split(",").filter(Boolean) };
  if (key === "lossy") return { ...before, lossyPeers: value.split(",").filter(Boolean) };
  if (key === "memory") return { ...before, isLowOnMemory: value === "low" };
  if (key === "named") return { ...before, genericResources: [...genericResources, ...named] };
  if (key !== "counted") return before;
  const discreteResource = { DiscreteResourceSpec: { Kind: kind, Value: Number(amount) } };
  return { ...before, genericResources: [...genericResources, discreteResource] };
}

function parseAvailability(arg: string): NodeSpec["Availability"] {
  return arg === "drain" || arg === "pause" ? arg : "active";
}

/**
 * Returns the state that a healthy worker would report next for this task, or undefined if there is nothing to report.
 */
function getTargetState(task: Task): TaskState | undefined {
  if (isTerminal(task)) return undefined;
  if (task.away !== undefined) return task.status.state;
  const target = isDesiredAlive(task) ? (task.desiredState === "ready" ? "ready" : "running") : "shutdown";
  return task.status.state === target ? undefined : target;
}
