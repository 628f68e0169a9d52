import { ApiError } from "../../../client/api/api.ts";
import type { VolumeCopy } from "../../../model/api/volume-responses.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";

interface FakeNode {
  readonly ID: string;
  readonly Description: { readonly Hostname: string };
  readonly Version: { readonly Index: number };
  readonly Status: { State: string };
  Spec: { readonly Role: string; readonly Availability: string };
}

interface FakeService {
  readonly ID: string;
  readonly Version: { Index: number };
  readonly Endpoint: object;
  Spec: ServiceSpec;
}

export interface FakeTask {
  readonly ID: string;
  readonly ServiceID: string;
  readonly CreatedAt: string;
  readonly Slot: number;
  readonly Spec: ServiceSpec;
  readonly attempt: number;
  NodeID: string;
  DesiredState: string;
  Status: { State: string; Err?: string; Timestamp?: string; ContainerStatus?: object };
}

/** Returns the error with which the task fails on the host, or undefined if it runs. */
type Runtime = (spec: ServiceSpec, hostname: string) => string | undefined;

/**
 * A minimal orchestrator with Swarm's rules: it fills the lowest free slot, chooses the eligible node with the fewest
 * tasks of the service, and ignores volumes. Each node has two CPUs.
 */
export class FakeCluster {
  nodes: FakeNode[] = [];
  services: FakeService[] = [];
  tasks: FakeTask[] = [];
  volumes: Partial<VolumeCopy>[] = [];
  hasQuorum = true;
  now = 0;
  #count = 0;

  addNode(ID: string, Hostname: string, Availability: string): void {
    const Spec = { Role: "worker", Availability };
    this.nodes.push({ ID, Description: { Hostname }, Version: { Index: 1 }, Status: { State: "ready" }, Spec });
  }

  find(name: string): FakeService {
    const service = this.services.find(({ Spec }) => Spec.Name === name);
    if (service === undefined) throw new Error(`no service ${name}`);
    return service;
  }

  update(name: string, change: (spec: ServiceSpec) => ServiceSpec): void {
    const service = this.find(name);
    service.Spec = change(service.Spec);
    service.Version.Index += 1;
  }

  remove(name: string): void {
    this.services = this.services.filter(({ Spec }) => Spec.Name !== name);
  }

  /** Lists the tasks that have a running container, with their hosts. */
  listRunning(): readonly (FakeTask & { readonly hostname: string })[] {
    return this.tasks.flatMap((task) => {
      const node = this.#findReadyNode(task.NodeID);
      return node && task.Status.State === "running" ? [{ ...task, hostname: node.Description.Hostname }] : [];
    });
  }

  handle(method: string, url: string, body?: unknown): unknown {
    if (!this.hasQuorum) throw new ApiError(503, "The swarm does not have a leader");
    const [, kind = "", id, action] = url.split(/[/?]/);
    if (kind === "services" && id === "create") {
      this.#count += 1;
      return this.services.push({
        ID: `s${this.#count}`,
        Version: { Index: 1 },
        Endpoint: {},
        Spec: body as ServiceSpec,
      });
    }
    const lists: Record<string, readonly { readonly ID: string }[]> = { ...(this as object) };
    if (kind === "swarm") return { Spec: { EncryptionConfig: {} } };
    if (kind === "info") return { SystemTime: new Date(this.now).toISOString() };
    if (url.startsWith("/skein/v1/volumes?")) return this.volumes;
    if (id === undefined || kind === "skein") return lists[kind] ?? [];
    const found = lists[kind]?.find(({ ID }) => ID === id);
    if (found === undefined) throw new ApiError(404, `${id} not found`);
    if (method === "DELETE") this.services = this.services.filter((service) => service !== found);
    if (action === "update") Object.assign(found, { Spec: body });
    return found;
  }

  /** Advances every task by one state, and the clock by one second. */
  tick(run: Runtime): void {
    this.now += 1_000;
    for (const task of this.tasks) this.#advance(task, run);
    for (const service of this.services) this.#reconcile(service);
    for (const task of this.tasks.filter(({ Status }) => Status.State === "pending")) this.#schedule(task);
    this.tasks = this.tasks.filter((task) => task.DesiredState !== "remove" || task.Status.State === "running");
  }

  #advance(task: FakeTask, run: Runtime): void {
    if (!this.services.some(({ ID }) => ID === task.ServiceID)) task.DesiredState = "remove";
    const hostname = this.#findReadyNode(task.NodeID)?.Description.Hostname;
    if (hostname === undefined) return;
    if (task.DesiredState !== "running") {
      if (!hasExited(task)) task.Status = { ...task.Status, State: "shutdown" };
    } else if (task.Status.State === "assigned") {
      const Err = run(task.Spec, hostname);
      const Timestamp = new Date(this.now).toISOString();
      task.Status =
        Err === undefined
          ? { State: "running", Timestamp, ContainerStatus: { ContainerID: "c" } }
          : { State: "failed", Timestamp, Err };
    }
  }

  #reconcile({ ID, Spec }: FakeService): void {
    const isStopped = Spec.Labels["skein.stopped"] === "true";
    const slots = Array.from({ length: isStopped ? 0 : (Spec.Mode.Replicated?.Replicas ?? 0) }, (_, index) => ({
      Slot: index + 1,
      NodeID: "",
    }));
    if (Spec.Mode.Global && !isStopped)
      for (const node of this.nodes) if (isAllowed(Spec, node)) slots.push({ Slot: 0, NodeID: node.ID });
    const own = this.tasks.filter((task) => task.ServiceID === ID && task.DesiredState !== "remove");
    const isIn = (task: FakeTask, slot: (typeof slots)[number]) =>
      task.Slot === slot.Slot && (task.Slot > 0 || task.NodeID === slot.NodeID);
    for (const task of own) if (!slots.some((slot) => isIn(task, slot))) task.DesiredState = "remove";
    for (const slot of slots) {
      const last = own.findLast((task) => isIn(task, slot));
      const isOutdated = last !== undefined && getContainerKey(last.Spec) !== getContainerKey(Spec);
      const node = this.#findReadyNode(last?.NodeID ?? "");
      const isPending = last?.Status.State === "pending";
      const isMisplaced = last !== undefined && !isPending && (node === undefined || !isAllowed(Spec, node));
      const isExited = last !== undefined && hasExited(last);
      const [oldRules, newRules] = [last?.Spec, Spec].map(
        (spec) => `${spec?.TaskTemplate.Placement?.Constraints ?? []}`,
      );
      if (isPending && (oldRules !== newRules || !last.Status.Err)) Object.assign(last, { Spec });
      if (last !== undefined && !isOutdated && !isMisplaced && !isExited) continue;
      if (last !== undefined) last.DesiredState = "shutdown";
      if (node !== undefined && last?.Status.State === "running") continue;
      const { Condition } = Spec.TaskTemplate.RestartPolicy ?? {};
      const isDone = Condition === "none" ? isExited : Condition === "on-failure" && last?.Status.State === "complete";
      if (isDone && !isOutdated) continue;
      const attempt = isExited && !isOutdated ? last.attempt + 1 : 0;
      if (attempt > (Spec.TaskTemplate.RestartPolicy?.MaxAttempts || Infinity)) continue;
      this.#count += 1;
      const CreatedAt = new Date(this.now).toISOString();
      const Status = { State: "pending" };
      this.tasks.push({
        ID: `t${this.#count}`,
        ServiceID: ID,
        CreatedAt,
        Spec,
        attempt,
        ...slot,
        DesiredState: "running",
        Status,
      });
    }
  }

  #schedule(task: FakeTask): void {
    if (task.DesiredState !== "running") return;
    // Swarm drops a task from its queue if the task fits on no node and belongs to an older revision of its service.
    if (task.Status.Err && !this.services.some(({ Spec }) => Spec === task.Spec)) return;
    const listTasks = ({ ID }: FakeNode) =>
      this.tasks.filter(
        ({ NodeID, DesiredState, Status }) => NodeID === ID && DesiredState === "running" && Status.State !== "pending",
      );
    const getCpus = ({ Spec }: FakeTask): number => Spec.TaskTemplate.Resources?.Reservations?.NanoCPUs ?? 0;
    const countOwn = (node: FakeNode): number =>
      listTasks(node).filter((other) => other.ServiceID === task.ServiceID).length;
    const [node] = this.nodes
      .filter((node) => node.Status.State === "ready" && node.Spec.Availability === "active")
      .filter((node) => isAllowed(task.Spec, node) && (task.Slot > 0 || task.NodeID === node.ID))
      .filter((node) => listTasks(node).reduce((sum, other) => sum + getCpus(other), getCpus(task)) <= 2e9)
      .toSorted((a, b) => countOwn(a) - countOwn(b));
    task.NodeID = node?.ID ?? task.NodeID;
    task.Status = node === undefined ? { State: "pending", Err: "no suitable node" } : { State: "assigned" };
  }

  #findReadyNode(id: string): FakeNode | undefined {
    return this.nodes.find(({ ID, Status }) => ID === id && Status.State === "ready");
  }
}

function hasExited({ Status }: FakeTask): boolean {
  return Status.State === "failed" || Status.State === "complete";
}

function isAllowed({ TaskTemplate }: ServiceSpec, { ID, Description }: FakeNode): boolean {
  return (TaskTemplate.Placement?.Constraints ?? []).every((constraint) => {
    const [key, operator, value] = constraint.split(/([=!]=)/);
    return ((key === "node.id" ? ID : Description.Hostname) === value) === (operator === "==");
  });
}

function getContainerKey({ TaskTemplate: { ContainerSpec, RestartPolicy, ForceUpdate } }: ServiceSpec): string {
  return JSON.stringify([ContainerSpec, RestartPolicy, ForceUpdate]);
}
