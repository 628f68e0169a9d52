import { assertPresent } from "../../../base/assert.ts";
import type { Pausable } from "../../../base/pausable.ts";
import type { Volume } from "../../../model/cluster/volume.ts";
import { withHttpRoutePorts } from "../../../model/http/route-ports.ts";
import { getNetworkRequirements } from "../../../model/network/requirements.ts";
import { getHostname } from "../../../model/node/description.ts";
import { getServingService, hasServingConfig } from "../../../model/release/hold.ts";
import type { GenericResource, PortConfig } from "../../../model/service/spec.ts";
import type { ServiceId, TaskId } from "../../../model/shared/id.ts";
import { isUpdateStep } from "../../../model/task/origin.ts";
import { isCommand } from "../../../model/task/role.ts";
import { isLive, isSuccessor, type Task } from "../../../model/task/task.ts";
import { explainWithdrawal, isWithdrawn } from "../../../model/task/withdrawal.ts";
import { hasDataMounts, listReadPaths } from "../../../model/volume/data-mount.ts";
import { allocatePort } from "../../../overlay-net/ipam/published-port.ts";
import { type Explanation, noAddressExplanation } from "../../../scheduler/filter.ts";
import { claimGenericResources, getName } from "../../../scheduler/generic-resources.ts";
import { Host } from "../../../scheduler/host.ts";
import { LastResortSelector } from "../../../scheduler/last-resort.ts";
import { getDemand, getHostPorts } from "../../../scheduler/load.ts";
import { buildRequirements, confirmPlacement, type Group } from "../../../scheduler/place.ts";
import { PlacementFailure } from "../../../scheduler/placement-failure.ts";
import type { ServiceLoad } from "../../../scheduler/service-load.ts";
import type { Draft } from "../../store/draft.ts";
import { isPortTaken } from "../../store/published-ports.ts";
import { followsVolumes, getVolumeStoreBinding } from "../../volume/copies.ts";
import { staysDuringDrain } from "../../volume/move-checks.ts";
import { resolveAffinityRules } from "../index/affinity-rules.ts";
import { getNetworksWithoutVirtualIp } from "../index/missing-virtual-ips.ts";
import type { PlanContext } from "../index/plan-context.ts";
import { TasksBySlot } from "../index/tasks-by-slot.ts";
import { isPlacedAlone, type WaitingGroup } from "../index/waiting-group.ts";
import { allocateEndpoint, hasVirtualIps, withAttachments } from "./allocate.ts";
import { withBlockedReason } from "./blocked-reason.ts";
import { listFailoverReservations } from "./failover-capacity.ts";
import { isNewWriter } from "./new-writer.ts";
import { excludeCopies, explainSupersededCopy, findSupersededCopies } from "./superseded-copies.ts";
import { explainVolumeWait, SlotVolumeLocator, withLocation } from "./volume-affinity.ts";

const tasksPerStep = 500;

/**
 * Assigns a node to each pending task, or records why no node was found. Returns false if the cycle's budget ran out.
 */
export function* placePendingTasks(draft: Draft, cycle: PlanContext): Pausable<boolean> {
  const { clusterIndex } = cycle;
  allocateMissingAddresses(draft, cycle);
  clusterIndex.reservedCapacity.set(listFailoverReservations(draft));
  clusterIndex.queue.wake(clusterIndex.takeChangedHosts());
  do {
    if (!(yield* placeRound(draft, cycle))) return false;
    clusterIndex.reservedCapacity.set(listFailoverReservations(draft));
    // Repeat, because the tasks just placed may satisfy other tasks' affinity rules.
  } while (clusterIndex.queue.wake(clusterIndex.takeChangedHosts()) || clusterIndex.queue.takeLateTask());
  return true;
}

/**
 * Tries once to place each group of pending tasks. A group is deferred as soon as its service has a task on a node, so
 * that every service gets one task before any service gets two. Returns false if the cycle's budget ran out.
 */
function* placeRound(draft: Draft, cycle: PlanContext): Pausable<boolean> {
  const { queue, reservedCapacity } = cycle.clusterIndex;
  const failures = new Map<WaitingGroup, PlacementFailure>();
  const deferredGroups: WaitingGroup[] = [];
  let resumedCount = 0;
  let isDone = true;
  while (isDone) {
    const queued = queue.next();
    const group = queued ?? deferredGroups[resumedCount++];
    if (group === undefined) break;
    const placer = new GroupPlacer(draft, cycle, group, { mayDefer: queued !== undefined });
    try {
      // Held capacity is available to tasks that can run on no other node, including the tasks that it is held for.
      isDone = group.isPreassigned
        ? reservedCapacity.ignore(() => placer.confirmPreassignedTasks())
        : yield* placer.placeAll();
    } catch (error) {
      cycle.errors.add("service", group.serviceId, error);
      continue;
    }
    if (placer.isDeferred) {
      deferredGroups.push(group);
      continue;
    }
    if (isDone && placer.failure !== undefined) failures.set(group, placer.failure);
    group.isAwaitingVolumes = isDone && placer.isAwaitingVolumes;
    // Deduct the number of hosts from the budget, because scheduling a task individually may run the filters on every
    // host. The budget is checked only after the placement, so that every cycle places at least one individually
    // scheduled task.
    if (!placer.isSingleTaskGroup) continue;
    isDone &&= cycle.budget.canReconcileMore();
    cycle.budget.spendVisits(cycle.clusterIndex.fleet.size);
  }
  queue.finishRound(failures);
  cycle.errors.check();
  return isDone;
}

/**
 * Retries address allocation for services and tasks on full networks, if an address may have been freed. If the budget
 * runs out, the next cycle continues.
 */
function allocateMissingAddresses(draft: Draft, cycle: PlanContext): void {
  const { clusterIndex } = cycle;
  if (!clusterIndex.isAddressDue) return;
  clusterIndex.mayHaveFreeAddress = false;
  clusterIndex.mayHaveFreeAddress ||= !(allocateMissingVirtualIps(draft, cycle) && allocateTaskAddresses(draft, cycle));
  cycle.errors.check();
}

/** Returns false if the budget ran out. */
function allocateTaskAddresses(draft: Draft, cycle: PlanContext): boolean {
  const { clusterIndex } = cycle;
  for (const id of clusterIndex.queue.listTasksWithoutAddress()) {
    const task = draft.task(id);
    const service = task === undefined ? undefined : draft.service(task.serviceId);
    if (task === undefined || service === undefined) continue;
    try {
      if (!writeWithinBudget(draft, cycle, task, withAttachments(draft, service, task, clusterIndex.fullNetworks)))
        return false;
    } catch (error) {
      cycle.errors.add("service", service.id, error);
    }
  }
  return true;
}

/**
 * Allocates missing virtual IPs. This runs before task addresses are allocated, because a service without a virtual IP
 * cannot be resolved by name. Returns false if the budget ran out.
 */
function allocateMissingVirtualIps(draft: Draft, cycle: PlanContext): boolean {
  const fullNetworks = new Set<string>();
  for (const id of cycle.clusterIndex.missingVirtualIps.inOrder()) {
    try {
      if (!allocateServiceVirtualIps(draft, cycle, id, fullNetworks)) return false;
    } catch (error) {
      cycle.errors.add("service", id, error);
    }
  }
  return true;
}

function allocateServiceVirtualIps(
  draft: Draft,
  { clusterIndex, budget }: PlanContext,
  id: ServiceId,
  fullNetworks: Set<string>,
): boolean {
  const service = assertPresent(draft.service(id), "a service without an address");
  const missing = getNetworksWithoutVirtualIp(service).filter((network) => hasVirtualIps(draft, network));
  if (missing.length === 0) clusterIndex.missingVirtualIps.forget(id);
  if (missing.every((network) => fullNetworks.has(network))) return true;
  const next = allocateEndpoint(draft, service);
  for (const network of getNetworksWithoutVirtualIp(next)) fullNetworks.add(network);
  return next === service || budget.spendService(next);
}

/** Writes the updated pending task. Returns false without writing if the planning cycle's budget is exhausted. */
function writeWithinBudget(
  draft: Draft,
  cycle: PlanContext,
  task: Task,
  next: Task,
  sizeTemplate: Pick<Task, "spec" | "ports"> = next,
): boolean {
  if (next === task) return true;
  // A task that was already written in this cycle has already been deducted from the budget.
  if (!draft.touched("task", task.id) && !cycle.budget.spend(sizeTemplate)) return false;
  draft.replace("task", task, next);
  return true;
}

/** Assigns nodes to one group of pending tasks, which share a service and a spec. */
class GroupPlacer {
  readonly #draft: Draft;
  readonly #cycle: PlanContext;
  readonly #group: WaitingGroup;
  #meshPool: string | undefined;
  readonly #mayDefer: boolean;
  readonly #tasksAwaitingVolumes = new Set<TaskId>();
  /** The reason why no node can run the group's remaining tasks. */
  failure: PlacementFailure | undefined;
  /**
   * True if the group consists of one individually scheduled task (see isPlacedAlone). Placing such a task may require
   * running the filters on every host.
   */
  isSingleTaskGroup = false;
  /** True if the group's remaining tasks must wait until the other services have had their turn. */
  isDeferred = false;

  constructor(draft: Draft, cycle: PlanContext, group: WaitingGroup, { mayDefer }: { readonly mayDefer: boolean }) {
    this.#mayDefer = mayDefer;
    this.#draft = draft;
    this.#cycle = cycle;
    this.#group = group;
  }

  #deferIfServed(): boolean {
    this.isDeferred =
      this.#mayDefer && this.#cycle.clusterIndex.serviceLoad(this.#draft, this.#group.serviceId).reachable > 0;
    return this.isDeferred;
  }

  /** Returns false if the budget ran out. */
  *placeAll(): Pausable<boolean> {
    if (this.#deferIfServed()) return true;
    const first = this.#getOldestTask();
    const serviceLoad = this.#cycle.clusterIndex.serviceLoad(this.#draft, first.serviceId);
    this.isSingleTaskGroup = isPlacedAlone(first);
    const isStartFirst = isUpdateStep(first) && !this.isSingleTaskGroup;
    const tasksBeingReplaced = isStartFirst
      ? findTasksBeingReplaced(first, this.#draft.tasksOfService(first.serviceId))
      : [];
    for (const task of tasksBeingReplaced) serviceLoad.leave(task, 1);
    try {
      return yield* this.#placeTasksInOrder(first, serviceLoad);
    } finally {
      for (const task of tasksBeingReplaced) serviceLoad.leave(task, -1);
    }
  }

  /**
   * Writes one task at a time, so that each placement accounts for the previous placements. Returns false if the budget
   * ran out.
   */
  *#placeTasksInOrder(first: Task, serviceLoad: ServiceLoad): Pausable<boolean> {
    const predecessor = this.isSingleTaskGroup ? this.#cycle.clusterIndex.predecessorOf(first) : undefined;
    const supersededCopies = this.#findSupersededCopies(first);
    let group = excludeCopies(withPredecessor(this.#buildGroup(first), predecessor), supersededCopies);
    const createSelector = (): LastResortSelector =>
      new LastResortSelector(group, this.#cycle.clusterIndex.fleet, serviceLoad, this.#cycle.now);
    let selector = createSelector();
    let explanation: Explanation | undefined;
    const volumeLocator = this.#createVolumeLocator(first);
    let visitedCount = 0;
    for (const { id } of this.#group.inOrder()) {
      if (this.#deferIfServed()) break;
      // A task that stays pending for the same reason is not written, so the budget does not limit this loop.
      visitedCount += 1;
      if (visitedCount % tasksPerStep === 0) yield;
      const waiting = assertPresent(this.#draft.task(id), "a waiting task");
      // While versions are mixed, a restart may use more nodes than a new replica of the same group.
      const needsUpgradedNode = isNewWriter(this.#draft, waiting);
      if (needsUpgradedNode !== (group.needsUpgradedNode === true)) {
        group = { ...group, needsUpgradedNode };
        [selector, explanation] = [createSelector(), undefined];
      }
      const task =
        volumeLocator === undefined ? waiting : this.#pinToVolumeNode(waiting, volumeLocator, { group, serviceLoad });
      if (!writeWithinBudget(this.#draft, this.#cycle, waiting, task, first)) return false;
      if (task.nodeId !== undefined || this.#tasksAwaitingVolumes.has(id)) continue;
      const host = selector.best(task);
      if (host === undefined && explanation === undefined) {
        // This tolerance explains every task of the group, because the condition filters come last.
        const requirements = buildRequirements({ ...group, tolerance: "nonEvacuating" }, serviceLoad);
        const failure = new PlacementFailure(requirements, this.#cycle.clusterIndex.fleet);
        if (this.failure === undefined || !needsUpgradedNode) this.failure = failure;
        const { text, filters } = failure.explanation;
        const causes = supersededCopies.slice(0, 1).map((copy) => explainSupersededCopy(this.#draft, task, copy));
        explanation = { text: [text, ...causes].join("; "), filters };
      }
      const next =
        host === undefined
          ? withExplanation(task, assertPresent(explanation, "a reason"))
          : this.#assign(task, host, assignedMessage);
      if (!writeWithinBudget(this.#draft, this.#cycle, task, next, first)) return false;
      if (host !== undefined) selector.taken();
    }
    return true;
  }

  /**
   * Returns the outdated volume copies that a move or restore has left behind. The group's tasks must avoid the nodes
   * with these copies, because a task on one of those nodes would mount the outdated data.
   */
  #findSupersededCopies(first: Task): readonly Volume[] {
    if (!hasDataMounts(first) || !this.#draft.has("volume", "superseded", "yes")) return [];
    const tasks = [...this.#group.inOrder()].flatMap(({ id }) => this.#draft.task(id) ?? []);
    return tasks.flatMap((task) => findSupersededCopies(this.#draft, task));
  }

  #createVolumeLocator(task: Task): SlotVolumeLocator | undefined {
    // Only a spec without volume affinity can have canary tasks, although the running version may still have affinity.
    const usesData = hasDataMounts(task) || listReadPaths(task.spec).length > 0;
    const row = usesData && task.role.kind !== "canary" ? this.#draft.service(task.serviceId) : undefined;
    const service = row !== undefined && hasServingConfig(task) ? getServingService(row) : row;
    if (service === undefined || !followsVolumes(service)) return undefined;
    return new SlotVolumeLocator(this.#draft, service, new TasksBySlot(this.#draft, service, this.#cycle.clusterIndex));
  }

  /**
   * Pins the task to the node that its volumes require or prefer, and returns the updated task. If that node cannot be
   * determined yet, the returned task contains the reason for the wait.
   */
  #pinToVolumeNode(
    task: Task,
    volumeLocator: SlotVolumeLocator,
    { group, serviceLoad }: { group: Group; serviceLoad: ServiceLoad },
  ): Task {
    const location = volumeLocator.locate(task);
    const locatedTask = withLocation(task, location);
    this.#group.dependsOnVolumes = true;
    if (location.kind === "wait") this.#tasksAwaitingVolumes.add(task.id);
    if (location.kind !== "anywhere") return locatedTask;
    const host = location
      .listPreferred()
      .flatMap((nodeId) => this.#cycle.clusterIndex.fleet.get(nodeId) ?? [])
      .find((candidate) => confirmPlacement(group, candidate, (nodeId) => serviceLoad.liveOn(nodeId)) === undefined);
    return host === undefined ? locatedTask : this.#assign(locatedTask, host, assignedMessage);
  }

  /** Whether all remaining tasks in the group are waiting for their volumes. */
  get isAwaitingVolumes(): boolean {
    return this.#tasksAwaitingVolumes.size > 0 && this.#tasksAwaitingVolumes.size === this.#group.size;
  }

  /**
   * Handles tasks that must run on a specific node, such as global tasks. Assigns each task whose node passes the
   * filters. Returns false if the budget ran out.
   */
  confirmPreassignedTasks(): boolean {
    const first = this.#getOldestTask();
    const serviceLoad = this.#cycle.clusterIndex.serviceLoad(this.#draft, first.serviceId);
    const group: Group = { ...this.#buildGroup(first), tolerance: "all" };
    for (const { id } of this.#group.inOrder()) {
      if (!this.#group.open.has(id)) continue;
      if (this.#deferIfServed()) break;
      const task = assertPresent(this.#draft.task(id), "a waiting task");
      const host = task.nodeId === undefined ? undefined : this.#cycle.clusterIndex.fleet.get(task.nodeId);
      if (host !== undefined) {
        const ownGroup = isNewWriter(this.#draft, task) ? { ...group, needsUpgradedNode: true } : group;
        const taskGroup = withPredecessor(ownGroup, this.#cycle.clusterIndex.predecessorOf(task));
        // Exclude the task itself from the service's live tasks on its node.
        const explanation = confirmPlacement(
          taskGroup,
          this.#ignoreDrain(task, host),
          (node) => serviceLoad.liveOn(node) - Number(node === task.nodeId),
        );
        // The advice for data on a down node names the copies on other nodes.
        if (task.homeId !== undefined && host.node.status.state === "down") this.#group.dependsOnVolumes = true;
        const next =
          explanation === undefined
            ? this.#assign(task, host, confirmedMessage)
            : withExplanation(
                task,
                task.homeId === undefined
                  ? explanation
                  : { ...explanation, text: explainVolumeWait(this.#draft, task, host, explanation.text) },
              );
        if (!writeWithinBudget(this.#draft, this.#cycle, task, next, first)) return false;
      }
      this.#group.open.delete(id);
    }
    return true;
  }

  /**
   * Treats a drained node as active if the task's volumes are still waiting to be moved off that node. Otherwise the
   * slot would stay empty if the task or the move failed.
   */
  #ignoreDrain(task: Task, host: Host): Host {
    const { node } = host;
    const isPinnedToDrained = task.homeId !== undefined && node.spec.Availability === "drain";
    const service = isPinnedToDrained ? this.#draft.service(task.serviceId) : undefined;
    if (service === undefined || !staysDuringDrain(this.#draft, service, task, node)) return host;
    return new Host({ ...node, spec: { ...node.spec, Availability: "active" } }, host.load, host.number);
  }

  #getOldestTask(): Task {
    return assertPresent(
      this.#draft.task(assertPresent(this.#group.first(), "the first task of a pending group").id),
      "a waiting task",
    );
  }

  /** Builds the placement requirements that all tasks in the group share. */
  #buildGroup(task: Task): Group {
    const ports = !isCommand(task) ? withHttpRoutePorts(task.ports, this.#draft.service(task.serviceId)) : task.ports;
    const networkNeeds = getNetworkRequirements(task.spec, this.#draft, ports, () =>
      this.#cycle.clusterIndex.fleet.nodes(),
    );
    const first = networkNeeds.length > 0 ? { ...task, networkNeeds } : task;
    if (!this.#cycle.clusterIndex.affinities.appliesTo(first)) return first;
    const service = assertPresent(this.#draft.service(first.serviceId), "a waiting task's service");
    const neighbours = resolveAffinityRules(service, this.#cycle.clusterIndex.affinityLookup(this.#draft));
    if (neighbours === undefined) return first;
    // Do not apply the service's anti-affinity with itself to the task that runs a release command. That task must be
    // schedulable even if every node already runs a replica.
    return {
      ...first,
      neighbours: !isCommand(task) ? neighbours : { ...neighbours, isApartFromItself: false },
    };
  }

  /** Whether the host already has all of the service's other replicas. */
  #isColocated(task: Task, { node }: Host): boolean {
    const { fleet } = this.#cycle.clusterIndex;
    const serviceLoad = this.#cycle.clusterIndex.serviceLoad(this.#draft, task.serviceId);
    if (task.nodeId !== undefined || task.jobIteration !== undefined || serviceLoad.stayingOn(node.id) === 0)
      return false;
    // In a start-first move, the replaced task is still on its node.
    const source = task.replaces === undefined ? undefined : this.#draft.task(task.replaces.taskId)?.nodeId;
    for (const id of serviceLoad.nodes())
      if (id !== node.id && id !== source && fleet.get(id)?.node.status.state !== "down") return false;
    return true;
  }

  #assign(task: Task, host: Host, message: string): Task {
    const { id, slice } = host.node;
    if (isWithdrawn(task))
      return withExplanation(task, { text: explainWithdrawal(task.withdrawal, getHostname(host.node)), filters: [] });
    const [supersededCopy] = findSupersededCopies(this.#draft, task, id);
    if (supersededCopy !== undefined)
      return withExplanation(task, { text: explainSupersededCopy(this.#draft, task, supersededCopy), filters: [] });
    this.#meshPool ??= assertPresent(this.#draft.cluster(), "the cluster object").meshPool;
    const gatewayAddress = this.#cycle.clusterIndex.addresses(this.#draft, id).free(this.#meshPool, slice, task.id);
    if (gatewayAddress === undefined) return withExplanation(task, noAddressExplanation);
    const ports = assignHostPorts(this.#draft, task.ports, host);
    const status = { state: "assigned", timestamp: this.#cycle.now, message } as const;
    const next = {
      ...task,
      nodeId: id,
      gatewayAddress,
      ports,
      status,
      ...(this.#isColocated(task, host) && { colocated: true }),
      ...getVolumeStoreBinding(this.#draft, task, id),
    };
    const generic = claimResources(task, host, this.#cycle.clusterIndex.predecessorOf(task));
    return generic === undefined ? next : { ...next, genericResources: generic };
  }
}

const assignedMessage = "scheduler assigned task to node";
const confirmedMessage = "scheduler confirmed task can run on preassigned node";

function withPredecessor(group: Group, predecessor: Task | undefined): Group {
  return predecessor === undefined ? group : { ...group, predecessor };
}

function withExplanation(task: Task, { text: error, filters }: Explanation): Task {
  return withBlockedReason(task, { kind: "noNode", filters, error });
}

/**
 * Claims generic resources, such as GPUs, for a task. The resources of the task's predecessor are claimed first. The
 * two tasks together then hold no more than the larger of their two reservations.
 */
function claimResources({ spec }: Task, { node, load }: Host, predecessor?: Task): Task["genericResources"] {
  const demand = getDemand(spec, []);
  if (demand.generic.size === 0) return undefined;
  const nodeResources = node.description?.genericResources ?? [];
  const inheritedResources = predecessor?.nodeId === node.id ? (predecessor.genericResources ?? []) : [];
  const names = new Set(inheritedResources.flatMap((candidate) => getName(candidate) ?? []));
  const rank = (candidate: GenericResource): number => Number(!names.has(getName(candidate) ?? ""));
  const isTaken = (name: string): boolean => (load.names.get(name) ?? 0) > Number(names.has(name));
  const ordered = nodeResources.toSorted((left, right) => rank(left) - rank(right));
  return claimGenericResources(demand, ordered, isTaken);
}

/**
 * Chooses a port number for each host-mode port that has none. The number is free on this node and is not published by
 * any service.
 */
function assignHostPorts(draft: Draft, ports: readonly PortConfig[], { load }: Host): readonly PortConfig[] {
  if (ports.every((port) => !needsDynamicPort(port))) return ports;
  const own = new Set(getHostPorts(ports));
  return ports.map((port) => {
    if (!needsDynamicPort(port)) return port;
    const isPortUnavailable = (key: string): boolean => own.has(key) || load.ports.has(key) || isPortTaken(draft, key);
    const boundPort = { ...port, PublishedPort: allocatePort(port.Protocol, isPortUnavailable) };
    for (const key of getHostPorts([boundPort])) own.add(key);
    return boundPort;
  });
}

function needsDynamicPort(port: PortConfig): boolean {
  return port.PublishMode === "host" && (port.PublishedPort ?? 0) === 0;
}

/**
 * For start-first updates, returns the old tasks that will stop once the new task in their slot is running. An old task
 * with a waiting successor is omitted, because the node's task count already excludes that task.
 */
function findTasksBeingReplaced(next: Task, tasks: readonly Task[]): readonly Task[] {
  const liveTasks = tasks.filter((task) => isLive(task) && !isCommand(task));
  const isNew = (task: Task): boolean => task.specVersion === next.specVersion;
  const filledSlots = new Set(liveTasks.filter(isNew).map(({ slot }) => slot));
  const awaitedTaskIds = new Set(liveTasks.filter(isSuccessor).map(({ startAfterTask }) => startAfterTask));
  return liveTasks.filter((task) => !isNew(task) && filledSlots.has(task.slot) && !awaitedTaskIds.has(task.id));
}
