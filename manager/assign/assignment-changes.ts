import type { Cluster } from "../../model/cluster/cluster.ts";
import { getTrustedRoots } from "../../model/cluster/root-ca.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import { containerNameLabel } from "../../model/labels/stack.ts";
import { logArchiveSizeLabel } from "../../model/logs/archive.ts";
import { awaitsEncryption } from "../../model/network/encryption.ts";
import { getPathMtu, isDownOrLocked, type Node } from "../../model/node/node.ts";
import { getNatSourceAddresses } from "../../model/node/reachability.ts";
import { getServingService, isHeld } from "../../model/release/hold.ts";
import { getCurrentMonitorMs } from "../../model/service/monitor-period.ts";
import type { Service } from "../../model/service/service.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import { asId, type NetworkId, type NodeId, type ServiceId, type TaskId } from "../../model/shared/id.ts";
import { claimsStorage, isStoppingCandidate } from "../../model/task/backends.ts";
import {
  awaitsFirstPrimary,
  failsHealthRecheck,
  passesPrimaryCheck,
  withholdsTraffic,
} from "../../model/task/checks.ts";
import { getContainerDnsNames } from "../../model/task/dns-names.ts";
import { isCommand } from "../../model/task/role.ts";
import { isTerminal, type Task } from "../../model/task/task.ts";
import { getTrafficRole } from "../../model/task/traffic-role.ts";
import { isMoveActive } from "../../model/volume/switch.ts";
import { getNetworks } from "../store/index.ts";
import type { IndexedView } from "../store/reads.ts";
import { getRoutes } from "../store/routes.ts";
import type { AppliedChange } from "../store/state.ts";
import type { FaultGuard } from "./fault-guard.ts";
import type { FeatureAssignments, RowChange } from "./feature-assignments.ts";
import { hasSameAssignment } from "./node-items.ts";
import { getPeerEncryption } from "./peer-encryption.ts";
import { cannotStopTasks, canTakeOver, isStranded } from "./replaced-addresses.ts";
import { getIngressPorts, getPublishOptions, hasNetwork } from "./shared-items.ts";
import { findStackNameReaders } from "./stack-names.ts";
import { getTaskDataFingerprint } from "./task-data.ts";
import { findUsedVolumeReaders } from "./used-volumes.ts";

/** Determines which assignment items must be rebuilt after a set of committed changes. */
export class AssignmentChanges {
  /** True if a cluster setting that is sent to every node has changed. */
  affectsAllNodes = false;
  /**
   * True if a node's fenced addresses have changed, or if a node has rotated its WireGuard key. That node delays its
   * packets until its peers have the new key.
   */
  hasUrgentPeer = false;
  /** Nodes whose node-specific items may have changed. */
  readonly own = new Set<NodeId>();
  /** Nodes that were added or removed, or whose address has changed. */
  readonly peers = new Set<NodeId>();
  readonly networks = new Set<NetworkId>();
  /** For each network, the tasks that joined the network, left the network, or changed their address. */
  readonly endpoints = new Map<NetworkId, Set<TaskId>>();
  /**
   * Maps each changed service to the networks that the change affects. A service is included if its names, addresses,
   * ports or backends have changed.
   */
  readonly services = new Map<ServiceId, Set<NetworkId>>();
  /** The keys of the ingress ports that were removed from the changed services. */
  readonly removedPorts = new Set<string>();
  readonly rows: readonly RowChange[];
  readonly #visitedStacks = new Set<string>();
  readonly #view: IndexedView;
  readonly #guard: FaultGuard;
  readonly #servicesWithTakeover = new Set<ServiceId>();

  constructor(
    view: IndexedView,
    changes: readonly AppliedChange[],
    guard: FaultGuard,
    features: readonly FeatureAssignments[],
  ) {
    this.#view = view;
    this.#guard = guard;
    // The old and new rows belong to the same table, but TypeScript cannot infer that.
    this.rows = changes.map(({ change, before }) => ({ ...change, before }) as RowChange);
    for (const pair of this.rows) guard.make(pair.row ?? pair.before ?? pair, () => this.#collect(pair));
    for (const { findAffectedNodes } of features)
      for (const id of guard.make({ id: "features" }, () => findAffectedNodes?.(view, this.rows)) ?? [])
        this.own.add(id);
  }

  #collect(pair: RowChange): void {
    for (const id of findUsedVolumeReaders(this.#view, pair)) this.own.add(id);
    switch (pair.table) {
      case "cluster":
        if (pair.row?.meshPool !== pair.before?.meshPool) this.affectsAllNodes = true;
        if (pair.row?.dataPathPort !== pair.before?.dataPathPort) this.affectsAllNodes = true;
        if (getTrustedRootsKey(pair.row) !== getTrustedRootsKey(pair.before)) this.affectsAllNodes = true;
        if (!isSame(pair.row?.encryption, pair.before?.encryption)) this.affectsAllNodes = true;
        for (const id of pair.before?.encryption?.waitingNodes ?? [])
          if (!awaitsEncryption(pair.row, id)) this.peers.add(id);
        if (pair.row?.spec.Labels[logArchiveSizeLabel] !== pair.before?.spec.Labels[logArchiveSizeLabel])
          this.affectsAllNodes = true;
        return;
      case "node":
        this.own.add(asId(pair.id));
        if (getNodeFingerprint(pair.row) !== getNodeFingerprint(pair.before))
          this.#markNodeAddressChanged(asId(pair.id));
        if (pair.row && pair.before && getUnderlayFingerprint(pair.row) !== getUnderlayFingerprint(pair.before))
          this.peers.add(pair.row.id);
        this.#collectKeyChange(pair.row, pair.before);
        return;
      case "service":
        this.#collectServiceChange(pair.row, pair.before);
        this.#collectRouteChange(asId(pair.id), pair.row, pair.before);
        if (pair.row && pair.before && getTaskDataFingerprint(pair.row) !== getTaskDataFingerprint(pair.before))
          for (const { nodeId } of this.#view.tasksOfService(pair.row.id))
            if (nodeId !== undefined) this.own.add(nodeId);
        for (const id of findStackNameReaders(this.#view, pair.row, pair.before, this.#visitedStacks)) this.own.add(id);
        return;
      case "task":
        this.#collectTaskChange(pair.row, pair.before);
        this.#collectReplacement(pair.row, pair.before);
        return;
      case "replica":
        for (const row of [pair.row, pair.before]) if (isMoveActive(row?.switch)) this.own.add(row.switch.to);
        return;
      case "network":
        this.networks.add(asId(pair.id));
        return;
      default:
        return;
    }
  }

  #collectRouteChange(id: ServiceId, row: Service | undefined, before: Service | undefined): void {
    if (getRoutes(row).length + getRoutes(before).length === 0) return;
    // Task assignments include the ports of the service's routes. Rebuild the task assignments if those ports change.
    if (row?.specVersion === before?.specVersion && getRoutePortsFingerprint(row) === getRoutePortsFingerprint(before))
      return;
    for (const { nodeId } of this.#view.tasksOfService(id)) if (nodeId !== undefined) this.own.add(nodeId);
  }

  #collectKeyChange(row: Node | undefined, before: Node | undefined): void {
    const [now, previous] = [row && getPeerEncryption(row), before && getPeerEncryption(before)];
    if (row !== undefined && !isSame(now, previous)) this.peers.add(row.id);
    if (now && previous && now.publicKey !== previous.publicKey) this.hasUrgentPeer = true;
  }

  /**
   * Marks the endpoints of the node's tasks as changed, because each endpoint assignment includes the node's address.
   */
  #markNodeAddressChanged(id: NodeId): void {
    this.peers.add(id);
    for (const task of this.#view.tasksOfNode(id)) this.#markEndpoints(task);
  }

  #collectServiceChange(row: Service | undefined, before: Service | undefined): void {
    for (const move of this.#view.switches())
      if (isMoveActive(move) && move.serviceId === row?.id) this.own.add(move.to);
    const isChanged = before === undefined || getServiceFingerprint(row) !== getServiceFingerprint(before);
    for (const service of isChanged ? [row, before] : []) {
      if (service === undefined) continue;
      this.#markService(
        service.id,
        getNetworks(getServingService(service)).map(({ Target }) => asId(Target)),
      );
    }
    const keptPortKeys = new Set(getIngressKeys(row));
    for (const key of getIngressKeys(before)) if (!keptPortKeys.has(key)) this.removedPorts.add(key);
    // Host-mode ports are node-specific assignments, so a change of the publish options affects every node that runs
    // one of the tasks.
    const hasSamePublishOptions = JSON.stringify(getPublishOptions(row)) === JSON.stringify(getPublishOptions(before));
    if (row === undefined) return;
    const hasSameMonitor = before === undefined || getCurrentMonitorMs(row) === getCurrentMonitorMs(before);
    if (getAuthFingerprint(row) === getAuthFingerprint(before) && hasSamePublishOptions && hasSameMonitor) return;
    for (const { nodeId } of this.#view.tasksOfService(row.id)) if (nodeId !== undefined) this.own.add(nodeId);
  }

  #collectTaskChange(row: Task | undefined, before: Task | undefined): void {
    const task = row ?? before;
    if (task?.nodeId === undefined) return;
    if (row?.isAbandoned !== before?.isAbandoned) {
      this.peers.add(task.nodeId);
      this.hasUrgentPeer = true;
    }
    if (hasNetwork(row) !== hasNetwork(before) || (hasNetwork(row) && row?.nodeId !== before?.nodeId)) {
      const node = this.#view.node(task.nodeId);
      if (node !== undefined && isDownOrLocked(node)) this.peers.add(node.id);
    }
    const isUnchanged =
      row !== undefined && before !== undefined && this.#guard.make(row, () => hasSameAssignment(row, before));
    if (isUnchanged !== true) this.own.add(task.nodeId);
    // A standalone container can be connected to a network, or disconnected from a network, while it is running.
    const isReconnected =
      isUnchanged === false &&
      before !== undefined &&
      hasEndpoint(before) &&
      !isSame(task.attachments, before.attachments);
    if (isReconnected) this.#markEndpoints(before);
    if (isReconnected || hasEndpoint(row) !== hasEndpoint(before)) this.#markEndpoints(task);
    if (!isReconnected && getRecordsFingerprint(row) === getRecordsFingerprint(before)) return;
    this.#markService(
      task.serviceId,
      task.attachments.map(({ networkId }) => networkId),
    );
  }

  /** Marks the nodes whose list of replaced addresses may have changed. */
  #collectReplacement(row: Task | undefined, before: Task | undefined): void {
    const task = row ?? before;
    if (task?.nodeId === undefined) return;
    if ((isStranded(row) || isStranded(before)) && cannotStopTasks(this.#view.node(task.nodeId)))
      this.peers.add(task.nodeId);
    if (canTakeOver(row) === canTakeOver(before) || this.#servicesWithTakeover.has(task.serviceId)) return;
    this.#servicesWithTakeover.add(task.serviceId);
    for (const other of this.#view.tasksOfService(task.serviceId))
      if (other.away !== undefined && other.nodeId !== undefined) this.peers.add(other.nodeId);
  }

  #markEndpoints(task: Task): void {
    for (const { networkId } of task.attachments) {
      const tasks = this.endpoints.get(networkId);
      if (tasks === undefined) this.endpoints.set(networkId, new Set([task.id]));
      else tasks.add(task.id);
    }
  }

  #markService(service: ServiceId, networks: readonly NetworkId[]): void {
    const markedNetworks = this.services.get(service) ?? new Set();
    for (const id of networks) markedNetworks.add(id);
    this.services.set(service, markedNetworks);
  }
}

/** The root CA certificates that nodes must trust. */
function getTrustedRootsKey(cluster: Cluster | undefined): string {
  return cluster?.rootMoveMs === undefined ? "" : getTrustedRoots(cluster);
}

/** The node fields that are sent to other nodes: the node index and the data path address. */
function getNodeFingerprint(node: Node | undefined): string {
  return node === undefined ? "" : `${node.slice} ${node.dataPathAddress}`;
}

/**
 * A fingerprint of the remaining node fields that are sent to peers: path MTU, manager status, NAT source addresses
 * and whether the node is down or hung.
 */
function getUnderlayFingerprint(node: Node): string {
  return `${getPathMtu(node)} ${node.manager !== undefined} ${getNatSourceAddresses(node).join()} ${isDownOrLocked(node)} ${cannotStopTasks(node)}`;
}

function getServiceFingerprint(service: Service | undefined): string {
  if (service === undefined || service.removedAt !== undefined) return "";
  const { spec, endpoint } = service;
  return JSON.stringify([
    spec.Name,
    spec.Labels[stackLabel],
    getNetworks(getServingService(service)),
    getServingService(service).spec.Labels[containerNameLabel],
    service.restrictedNames,
    endpoint.virtualIps,
    getIngressPorts(service),
    getPublishOptions(service),
    getServiceSettings(spec).onLost.kind,
    // The current spec decides which task of a slot stands by.
    service.specVersion,
    // The previous spec decides whether the old tasks of an update run the check.
    getServiceSettings(spec).checks.primary && [service.previousSpec?.Labels],
  ]);
}

/**
 * Returns a fingerprint of the service's registry credentials. The fingerprint also covers the credentials of the
 * previous spec while an update waits for its release command or canary. The existing replicas may still use those
 * credentials during that time.
 */
function getAuthFingerprint(service: Service | undefined): string | undefined {
  if (service === undefined || !isHeld(service)) return service?.registryAuth;
  return JSON.stringify([service.registryAuth, service.previousRegistryAuth, service.specVersion]);
}

function getRoutePortsFingerprint(service: Service | undefined): string {
  const specs = service === undefined ? [] : [service.spec, service.previousSpec ?? service.spec];
  const ports = specs.map((spec) => getServiceSettings(spec).routes.map(({ name, port }) => [name, port]));
  return JSON.stringify([ports, service?.previousSpecVersion, service?.olderRoutePorts]);
}

function getIngressKeys(service: Service | undefined): readonly string[] {
  const ports = service === undefined ? [] : getIngressPorts(service);
  return ports.map((port) => `port/${port.Protocol}/${port.PublishedPort ?? 0}`);
}

/** Returns a fingerprint of the task fields that affect the service's load balancer backends and DNS records. */
function getRecordsFingerprint(task: Task | undefined): string {
  if (task?.status.isStopped === true) return "stopped";
  if (task === undefined || isCommand(task)) return "";
  const role = getTrafficRole(task);
  const primarySince = passesPrimaryCheck(task) ? `${task.status.checks?.primary?.since} ${task.away}` : "";
  if (role === "none" || (role === "draining" && !isStoppingCandidate(task)))
    return claimsStorage(task) ? `storage${primarySince}` : primarySince;
  const { ports, wasOpen } = task.status.closedPorts ?? {};
  return JSON.stringify([
    role,
    withholdsTraffic(task.status.checks),
    failsHealthRecheck(task),
    primarySince,
    awaitsFirstPrimary(task),
    task.role.kind === "canary" && (task.role.receivesTraffic ? "canary" : "hidden canary"),
    getContainerDnsNames(task),
    ports,
    wasOpen,
  ]);
}

/** Whether the task has an endpoint that is published to other nodes. */
function hasEndpoint(task: Task | undefined): boolean {
  return task?.nodeId !== undefined && !isTerminal(task) && task.gatewayAddress !== undefined;
}
