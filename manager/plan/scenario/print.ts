import { isStopped } from "../../../model/labels/stopped.ts";
import type { Network } from "../../../model/network/network.ts";
import type { JobRun } from "../../../model/service/job-run.ts";
import type { Move } from "../../../model/service/rebalance.ts";
import { getCurrentRevision, listRevisions } from "../../../model/service/revision.ts";
import type { Service } from "../../../model/service/service.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { type AssignmentItem, getItemKey } from "../../../model/task/assignment.ts";
import { listDnsOnlyTasks, selectBackends } from "../../../model/task/backends.ts";
import { failsReadyCheck, passesPrimaryCheck } from "../../../model/task/checks.ts";
import { isCommand } from "../../../model/task/role.ts";
import { compareStates, type Task } from "../../../model/task/task.ts";
import { attractsTasks, isChosenCopy, mayBeMounted } from "../../../model/volume/copy-state.ts";
import type { AppliedChange, State } from "../../store/state.ts";
import { getAvailability } from "../../volume/copies.ts";
import { computeItems } from "./items.ts";

/**
 * Prints rows compactly. Tasks are named like `web.1a` and `web.1b`: the slot number, then a letter for each successive
 * task.
 */
export class Printer {
  readonly #state: () => State;
  readonly #aliases = new Map<string, string>();
  readonly #taskCounts = new Map<string, number>();

  constructor(state: () => State) {
    this.#state = state;
  }

  task(alias: string): Task | undefined {
    return [...this.#state().tasks()].find((task) => this.#getAlias(task) === alias);
  }

  changes(changes: readonly AppliedChange[]): readonly string[] {
    return changes.flatMap((change) => this.#line(change)).sort();
  }

  tasks(service: string): readonly string[] {
    const tasks = [...this.#state().tasks()].filter((task) => service === "" || task.serviceName === service);
    return tasks.map((task) => `${this.#formatTask(task)}${this.#addresses(task)}`).sort();
  }

  services(): readonly string[] {
    return [...this.#state().services()].map((service) => this.#formatService(service)).sort();
  }

  revisions(service: Service): readonly string[] {
    const { number } = getCurrentRevision(service);
    return listRevisions(service).map((revision) => {
      const { Replicated } = revision.spec.Mode;
      const image = revision.spec.TaskTemplate.ContainerSpec.Image;
      const currentMarker = revision.number === number ? " runs" : "";
      return `${revision.number} ${image} replicas=${Replicated?.Replicas ?? 1} v${revision.specVersion}${currentMarker}`;
    });
  }

  moves(moves: readonly Move[]): readonly string[] {
    return moves.map(({ task, from, to }) => `${this.#getAlias(task)} ${from} to ${to}`);
  }

  volumes(): readonly string[] {
    return [...this.#state().volumes()]
      .map((copy) => {
        const flags = `${attractsTasks(copy) ? "" : " stale"}${mayBeMounted(copy) ? "" : " superseded"}${isChosenCopy(copy) ? " chosen" : ""}`;
        return `${copy.name} on ${copy.nodeId} ${copy.content} ${getAvailability(this.#state(), copy)}${flags}`;
      })
      .sort();
  }

  networks(): readonly string[] {
    const userNetworks = [...this.#state().networks()].filter((network) => network.kind !== "predefined");
    return userNetworks.map(
      ({ spec, subnet, vni, removedAt }) => `${spec.Name} ${subnet} vni=${vni}${removedAt ? " hidden" : ""}`,
    );
  }

  assigned(node: NodeId): readonly string[] {
    // Omit the node's own peer item, which is always present.
    const items = [...computeItems(this.#state(), node).values()].filter((item) => getItemKey(item) !== `peer/${node}`);
    return items.map((item) => this.#item(item)).sort();
  }

  #line({ change, before }: AppliedChange): readonly string[] {
    const row = change.row ?? before;
    switch (change.table) {
      case "task": {
        // The cast is safe because a task change has a task row before or after the change.
        const task = (change.row ?? before) as Task;
        return [change.row === undefined ? `${this.#getAlias(task)} gone` : this.#formatTask(task)];
      }
      case "service": {
        const service = (change.row ?? before) as Service; // The cast is safe because the row matches the table.
        return [change.row === undefined ? `service ${service.spec.Name} gone` : this.#formatService(service)];
      }
      case "node":
        if (change.row === undefined) return [`node ${change.id} gone`];
        return [`node ${change.id} ${change.row.status.state} ${change.row.spec.Availability} ${change.row.spec.Role}`];
      case "volume":
      case "volumeReport":
      case "replica":
        return []; // Print nothing here, because the scenario command `volumes` prints these records.
      case "network": {
        if (change.row === undefined) return [`network ${(before as Network).spec.Name} gone`]; // The cast is safe because the row matches the table.
        const isNew = before === undefined || change.row.removedAt !== undefined;
        return isNew
          ? [`network ${change.row.spec.Name} ${change.row.subnet}${change.row.removedAt ? " hidden" : ""}`]
          : [];
      }
      default:
        return row === undefined ? [] : [`${change.table} ${change.row === undefined ? "gone" : "changed"}`];
    }
  }

  backends(service: Service): readonly string[] {
    const tasks = this.#state().tasksOfService(service.id);
    const format = (group: readonly Task[]): string =>
      group
        .map((task) => this.#getAlias(task))
        .sort()
        .join(" ") || "none";
    return [
      `traffic: ${format(selectBackends(service, tasks))}`,
      `DNS only: ${format(listDnsOnlyTasks(service, tasks))}`,
    ];
  }

  #formatTask(task: Task): string {
    const { desiredState, status, nodeId, startAfter, startAfterTask } = task;
    const after = startAfterTask === undefined ? undefined : (this.#aliases.get(startAfterTask) ?? "?");
    return [
      this.#getAlias(task),
      status.state,
      ...(nodeId === undefined ? [] : [`on ${nodeId}`]),
      ...(desiredState === "running" ? [] : [`want=${desiredState}`]),
      ...(desiredState === "ready" && startAfter !== undefined && startAfter > status.timestamp
        ? [`in=${startAfter - status.timestamp}`]
        : []),
      ...(task.away === undefined ? [] : ["away"]),
      ...(failsReadyCheck(task) ? ["unready"] : []),
      ...(passesPrimaryCheck(task) ? ["primary"] : []),
      ...(task.withdrawal === undefined ? [] : [`withdrawal=${task.withdrawal.state}`]),
      ...(task.withdrawal !== undefined && task.isAbandoned === true ? ["fenced"] : []),
      ...(task.crowded === true ? ["crowded"] : []),
      ...(desiredState === "ready" && after !== undefined ? [`after=${after}`] : []),
      ...(task.replaces !== undefined && compareStates(status.state, "running") < 0
        ? [`for=${this.#aliases.get(task.replaces.taskId) ?? "?"}`]
        : []),
      ...(desiredState === "ready" && (task.restart?.attempt ?? 0) > 1 ? [`attempt=${task.restart?.attempt}`] : []),
      ...(task.specVersion <= 1 ? [] : [`v${task.specVersion}`]),
      ...(task.role.kind !== "canary" ? [] : [task.role.receivesTraffic ? "canary" : "dark"]),
      ...(status.error === undefined ? [] : [`(${status.error})`]),
    ].join(" ");
  }

  #addresses(task: Task): string {
    const addresses = task.attachments.map(({ address }) => address);
    const ports = task.ports.map((port) => `${port.PublishedPort ?? 0}:${port.TargetPort}:${port.PublishMode}`);
    const resources = (task.genericResources ?? []).map(
      ({ NamedResourceSpec: named, DiscreteResourceSpec: counted }) =>
        `${named?.Kind ?? counted?.Kind}=${named?.Value ?? counted?.Value}`,
    );
    return [...addresses, ...ports, ...resources].map((text) => ` ${text}`).join("");
  }

  #formatService(service: Service): string {
    const { spec, specVersion, endpoint, updateStatus, rebalance, removedAt, runs } = service;
    const alias = (id: string) => this.#aliases.get(id) ?? id;
    const run = runs?.history.at(-1);
    const message = updateStatus?.message.replace(/\bid\d+\b/g, alias);
    return [
      `service ${spec.Name} v${specVersion}`,
      ...endpoint.ports.map((port) => `${port.PublishedPort ?? 0}:${port.TargetPort}:${port.PublishMode}`),
      ...endpoint.virtualIps.map(({ address }) => address),
      ...(updateStatus === undefined ? [] : [`${updateStatus.hold?.phase ?? updateStatus.state} (${message})`]),
      ...(rebalance === undefined
        ? []
        : [`rebalance ${rebalance.state} (${rebalance.message.replace(/\bid\d+\b/g, alias)})`]),
      ...(isStopped(spec) ? ["stopped"] : []),
      ...(run === undefined ? [] : [formatRun(run)]),
      ...(runs?.queued === undefined ? [] : [`queued=${runs.queued / 1000}`]),
      ...(removedAt === undefined ? [] : ["hidden"]),
    ].join(" ");
  }

  /** Prints the runs of a scheduled job, with times in seconds. */
  runs(name: string): readonly string[] {
    const runs = this.#state().serviceByName(name)?.runs;
    const past = (runs?.history ?? []).map((run) => formatRun(run));
    return runs?.queued === undefined ? past : [...past, `due=${runs.queued / 1000} queued`];
  }

  #item(item: AssignmentItem): string {
    switch (item.kind) {
      case "self":
        return `self slice=${item.slice}`;
      case "task":
        return `task ${this.#aliases.get(item.id)} want=${item.desiredState}`;
      case "peer":
        return `peer ${item.nodeId} slice=${item.slice} ${item.dataPathAddress}`;
      case "network":
        return `network ${item.name} ${item.subnet} vni=${item.vni}`;
      case "endpoint":
        return `endpoint ${this.#aliases.get(item.taskId)} ${item.address} at ${item.dataPathAddress}`;
      case "service":
        return `service ${item.names.join(",")} vip=${item.virtualIp ?? "none"}${formatSticky(item)} backends=${this.#backends(item)}`;
      case "port":
        return `port ${item.publishedPort} ${item.mode}${on(item.on)}${formatSticky(item)} backends=${this.#backends(item)}`;
      case "routes":
      case "proxyFile":
      case "proxySettings":
      case "image":
      case "blob":
        return getItemKey(item);
      case "backupJob":
        return `backup job ${item.job.kind}`;
      default:
        return `${item.kind} ${item.name}`;
    }
  }

  #backends({ backends }: { readonly backends: readonly { readonly taskId: string }[] }): string {
    return (
      backends
        .map(({ taskId }) => this.#aliases.get(taskId))
        .sort()
        .join(",") || "none"
    );
  }

  #getAlias(task: Task): string {
    const known = this.#aliases.get(task.id);
    if (known !== undefined) return known;
    const place = task.slot === 0 ? (task.nodeId ?? 0) : task.slot;
    const slot = `${task.serviceName}.${!isCommand(task) ? place : "release-"}`;
    const taskCount = this.#taskCounts.get(slot) ?? 0;
    this.#taskCounts.set(slot, taskCount + 1);
    const alias = `${slot}${String.fromCharCode(97 + taskCount)}`;
    this.#aliases.set(task.id, alias);
    return alias;
  }
}

function formatRun({ due, iteration, startedAt, endedAt, outcome, error }: JobRun): string {
  const times = { due, started: startedAt, ended: endedAt };
  const args = Object.entries(times).flatMap(([name, at]) => (at === undefined ? [] : [`${name}=${at / 1000}`]));
  const end = error === undefined ? outcome : `${outcome} (${error})`;
  return [...(iteration === undefined ? [] : [`run ${iteration}`]), ...args, end].join(" ");
}

function formatSticky({ isSticky }: { readonly isSticky?: true }): string {
  return isSticky === true ? " sticky" : "";
}

function on(addresses: readonly string[] | undefined): string {
  return addresses === undefined ? "" : ` on=${addresses.join(",")}`;
}
