import { uniqueBy } from "../../base/collections.ts";
import type { View } from "../../model/cluster/view.ts";
import { getVolumeStoreId, isAnonymousVolumeName, type Volume, volumeId } from "../../model/cluster/volume.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import { getHostname } from "../../model/node/description.ts";
import type { Node } from "../../model/node/node.ts";
import { getServingService, isReplica, listActiveSpecs } from "../../model/release/hold.ts";
import { isMember } from "../../model/service/members.ts";
import { isScratchPath } from "../../model/service/mount-paths.ts";
import { type ConfiguredService, getMode, isJob, type Service } from "../../model/service/service.ts";
import type { TaskSpec } from "../../model/service/spec.ts";
import type { NodeId } from "../../model/shared/id.ts";
import { isAssigned, isLive, type Task } from "../../model/task/task.ts";
import {
  attractsTasks,
  isBehindCopy,
  isChosenCopy,
  isDeletedCopy,
  isOutdatedCopy,
  mayHoldLocalData,
} from "../../model/volume/copy-state.ts";
import { type DataMount, listSpecMounts, listTaskMounts } from "../../model/volume/data-mount.ts";
import { isDatabaseDirectory } from "../../model/volume/database.ts";
import { getConstraints, satisfiesConstraints } from "../../scheduler/constraint.ts";
import {
  expandVolumeName,
  findMountingTasks,
  followsVolumes,
  getAvailability,
  getNextTask,
  getSlotTask,
  getTemplateNode,
  getVolumeNames,
  isDetached,
  isReportAwaited,
} from "./copies.ts";
import {
  describeDetachedCopy,
  explainOutdatedCopies,
  explainUnconfirmedCopies,
  formatOtherCopyHint,
  formatSplitVolumesHint,
} from "./hints.ts";
import { listUnsearchedPaths } from "./path-search.ts";
import { explainRestoredReplica, formatLostDataHint } from "./recovery.ts";
import { locksReplica } from "./replicas.ts";
import { listVolumeGroupNodes } from "./volume-groups.ts";

/** The location at which a slot's next task must run because of its volumes. */
export type VolumeLocation =
  /**
   * No node has data for the volumes, so the task can run anywhere. The preferred nodes already have an empty volume
   * of that name, or related volumes. Listing them reads all related services, and only the scheduler needs them.
   */
  | { readonly kind: "anywhere"; readonly listPreferred: () => readonly NodeId[] }
  | { readonly kind: "node"; readonly nodeId: NodeId }
  /** `isBrief` is true if the wait will end without user action. */
  | { readonly kind: "wait"; readonly reason: string; readonly isBrief?: boolean };

/** One volume that a replica slot mounts, with its copies on all nodes. Copies that are out of use are excluded. */
interface MountedVolume {
  readonly source: string;
  readonly mount: DataMount;
  /**
   * True if no other slot of the service mounts the volume. If an exclusive volume has a second copy, the two copies
   * conflict, because the second copy cannot belong to another replica.
   */
  readonly isExclusive: boolean;
  readonly copies: readonly Volume[];
  /** The copies that hold data, and therefore determine where the task is placed. */
  readonly withData: readonly Volume[];
}

const anyNodeLocation: VolumeLocation = { kind: "anywhere", listPreferred: () => [] };

/**
 * Locates the volume data for the tasks of one service and spec, using the rules in docs/internals/volumes.md. The
 * locator caches what it reads, so do not use it after volumes or nodes have changed. Locate each slot only once.
 */
export class VolumeLocator {
  readonly #view: View;
  readonly #row: Service;
  readonly #service: ConfiguredService;
  readonly #spec: TaskSpec;
  readonly #slotCount: number;
  readonly #mountedVolumes = new Map<string, MountedVolume>();
  #unreportedNodes: readonly Node[] | undefined;
  /**
   * The copies that no slot has claimed yet, one per node, with the best copy first. This list is used when all
   * replicas mount the same volume name and each replica has its own node.
   */
  #unclaimedCopies: Volume[] | undefined;

  constructor(view: View, service: Service, spec: TaskSpec) {
    this.#view = view;
    this.#row = service;
    const serving = getServingService(service);
    this.#service = { ...serving, spec: { ...serving.spec, TaskTemplate: spec } };
    this.#spec = spec;
    const mode = getMode(service.spec.Mode);
    this.#slotCount =
      mode.kind === "replicated" ? mode.replicas : mode.kind === "replicated-job" ? mode.completions : 0;
  }

  /** Returns where the slot's next task must run. */
  locate(slot: number, lastNodeId = this.#view.replica(this.#service.id, slot)?.nodeId): VolumeLocation {
    const volumes = this.#listMounts(slot)
      .filter((mount) => this.#affectsPlacement(mount, slot, lastNodeId))
      .map((mount) => this.#getMountedVolume(mount, slot, lastNodeId));
    if (volumes.length === 0) return anyNodeLocation;
    // After a state restore, any node may report that it has replaced the copy on the slot's last node.
    const restoreWait = this.#awaitReports((node) => this.#view.volumeReport(node.id)?.isFromBackup === true);
    if (restoreWait !== undefined) return restoreWait;
    const lastNodeLocation = lastNodeId === undefined ? undefined : this.#locateOnLastNode(volumes, slot, lastNodeId);
    if (lastNodeLocation !== undefined) return lastNodeLocation;
    const reportWait = this.#awaitReports();
    if (reportWait !== undefined) return reportWait;
    const paths = listUnsearchedPaths(this.#view, this.#row);
    if (paths.length > 0)
      return { kind: "wait", reason: `searching the nodes for ${formatShortList(paths)}`, isBrief: true };
    const exclusiveVolumes = volumes.filter(({ isExclusive, withData }) => isExclusive && withData.length > 0);
    if (exclusiveVolumes.length > 0) return this.#locateExclusiveVolumes(exclusiveVolumes, slot);
    if (this.#slotCount <= 1) return this.#locateNewVolumes(volumes, slot, lastNodeId);
    return this.#claimCopy(volumes, slot, lastNodeId);
  }

  /** Returns the copies that the slot ignores because they belong to another service in the stack. */
  foreignCopies(slot: number): readonly Volume[] {
    const copies = this.#listMounts(slot).flatMap(({ name }) => this.#getCopies(name, slot));
    return copies.filter((copy) => mayHoldLocalData(copy) && this.#belongsToOtherService(copy));
  }

  #listMounts(slot: number): readonly DataMount[] {
    return uniqueBy(listTaskMounts(getSlotTask(this.#view, this.#service, slot)), ({ name }) => name);
  }

  /** False for a host path on a network file system, and for an anonymous volume without files. */
  #affectsPlacement(mount: DataMount, slot: number, lastNodeId: NodeId | undefined): boolean {
    if (mount.kind === "volume") return true;
    const copies = this.#getCopies(mount.name, slot).filter(attractsTasks);
    const own = copies.filter(({ nodeId }) => nodeId === lastNodeId);
    if (copies.length === 0) return mount.kind === "host-path";
    return (own.length > 0 ? own : copies).some(({ name, nodeId }) =>
      locksReplica(this.#view, this.#service, { ...mount, name }, nodeId),
    );
  }

  /** Returns undefined if the data is not on the node where the slot last ran. */
  #locateOnLastNode(volumes: readonly MountedVolume[], slot: number, lastNodeId: NodeId): VolumeLocation | undefined {
    const isOnLastNode = (copy: Volume): boolean =>
      copy.nodeId === lastNodeId || copy.formerNodeIds?.includes(lastNodeId) === true;
    const found = volumes.flatMap(({ copies }) => copies.filter(isOnLastNode));
    if (found.length === 0)
      return this.#mayHoldUnreportedVolume(lastNodeId, slot) ? { kind: "node", nodeId: lastNodeId } : undefined;
    const hasDataOnOtherNode = ({ isExclusive, copies, withData }: MountedVolume): boolean => {
      if (!isExclusive || withData.length === 0) return false;
      const copy = copies.find(isOnLastNode);
      if (copy === undefined) return !this.#mayHoldUnreportedVolume(lastNodeId, slot);
      return (
        copy.content === "empty" &&
        !mayHoldLocalData(copy) &&
        withData.some((other) => this.#satisfiesNodeConstraints(other.nodeId))
      );
    };
    return volumes.some(hasDataOnOtherNode) ? undefined : this.#locateCopies(found, slot);
  }

  /** Whether the node may have the slot's volumes even though it has not reported them. */
  #mayHoldUnreportedVolume(nodeId: NodeId, slot: number): boolean {
    const node = this.#view.node(nodeId);
    if (node === undefined) return false;
    const names = getVolumeNames(getNextTask(this.#service, slot), getTemplateNode(nodeId, node));
    if (names.some((name) => !attractsTasks(this.#view.volume(volumeId(nodeId, name))))) return false;
    const report = this.#view.volumeReport(nodeId);
    const isComplete = report !== undefined && report.isPartial !== true && getVolumeStoreId(node) !== undefined;
    return !isComplete || names.some(isAnonymousVolumeName);
  }

  /**
   * Waits for nodes that have not reported their volumes yet, because a node that has just joined may hold the data.
   * The leader ends the wait for a node that stays silent (see `createVolumeReportController`).
   */
  #awaitReports(isRelevant = (node: Node) => node.spec.Availability !== "drain"): VolumeLocation | undefined {
    this.#unreportedNodes ??= [...this.#view.nodes()].filter(
      (node) => node.status.state !== "down" && isReportAwaited(this.#view, node),
    );
    const hostnames = this.#unreportedNodes.filter(isRelevant).map((node) => getHostname(node) || node.id);
    return hostnames.length === 0 ? undefined : waitForReports(hostnames);
  }

  /** Locates volumes that only this slot mounts. The task needs a node that has all of them. */
  #locateExclusiveVolumes(volumes: readonly MountedVolume[], slot: number): VolumeLocation {
    const copies = volumes.flatMap(({ withData }) => withData);
    const completeCopySets = [...Map.groupBy(copies, ({ nodeId }) => nodeId).values()].filter(
      (onNode) => onNode.length === volumes.length,
    );
    const allowedCopySets = completeCopySets.filter((onNode) =>
      onNode.every(({ nodeId }) => this.#satisfiesNodeConstraints(nodeId)),
    );
    const candidates = allowedCopySets.length > 0 ? allowedCopySets : completeCopySets;
    const chosen = candidates.filter((onNode) => onNode.some(isChosenCopy));
    const [first, second] = chosen.length > 0 ? chosen : candidates;
    if (first === undefined) {
      const locationDescriptions = volumes.map(
        ({ withData }) => `${withData[0]?.name} on ${this.#formatHosts(withData)}`,
      );
      const fix = this.#formatScatteredVolumesFix(copies, slot);
      return {
        kind: "wait",
        reason: `no node has all of the task's volumes (${locationDescriptions.join("; ")}); ${fix}`,
      };
    }
    // Several copies of a remote volume do not conflict, because they all have the same data.
    // Neither do the directories that every host has, such as those with configuration files.
    const isOnEveryHost = ({ mount }: MountedVolume): boolean =>
      mount.kind === "host-path" && !isDatabaseDirectory(this.#service.spec, { Target: mount.target });
    if (second === undefined || copies.every(({ content }) => content === "remote") || volumes.every(isOnEveryHost)) {
      const usableCopies = candidates.find((onNode) => onNode.every((copy) => this.#isUsable(copy)));
      return this.#locateCopies(second === undefined ? first : (usableCopies ?? first), slot);
    }
    const names = [...new Set(first.map(({ name }) => name))].join(" ");
    const hosts = this.#formatHosts(candidates.flat());
    const fix = `compare the copies with "skein volume inspect ${names}", then select a copy with "skein volume use ${names} --node NODE"`;
    return { kind: "wait", reason: `volume ${names} has data on several nodes (${hosts}); ${fix}` };
  }

  #formatScatteredVolumesFix(copies: readonly Volume[], slot: number): string {
    const lost = copies.find(
      (copy) => isDetached(this.#view, copy) || this.#view.node(copy.nodeId)?.status.state === "down",
    );
    if (lost !== undefined) {
      const names = copies.filter(({ nodeId }) => nodeId === lost.nodeId).map(({ name }) => name);
      const { Name: serviceName, Labels: labels } = this.#service.spec;
      const hostname = lost.hostname || lost.nodeId;
      const hint = formatLostDataHint(this.#view, { names, hostname, serviceName, labels, slot });
      return `the data on ${hostname} is unavailable; ${hint}`;
    }
    const names = [...new Set(copies.map(({ name }) => name))];
    const [hint] = copies.flatMap(({ nodeId }) => formatSplitVolumesHint(this.#view, names, nodeId) ?? []);
    return hint ?? 'copy the volumes to one node, then run "skein volume use VOLUME --node NODE" for each volume';
  }

  /**
   * Handles volumes that have no data yet. If a task of another service is about to create one of these volumes, this
   * task is placed on the same node.
   */
  #locateNewVolumes(volumes: readonly MountedVolume[], slot: number, lastNodeId: NodeId | undefined): VolumeLocation {
    const sources = volumes.map(({ source }) => source).filter((source) => !source.includes("{{"));
    const names = new Set(sources);
    const isOtherUser = (service: Service | undefined): boolean =>
      service !== undefined &&
      service.id !== this.#service.id &&
      service.removedAt === undefined &&
      followsVolumes(service) &&
      listActiveSpecs(service).some((spec) => listSpecMounts(spec.TaskTemplate).some(({ name }) => names.has(name)));
    const [nodeId] = [...new Set(sources.flatMap((source) => [...this.#view.tasksMounting(source)]))]
      .filter((task) => task.away === undefined && isOtherUser(this.#view.service(task.serviceId)))
      .flatMap((task) =>
        task.nodeId !== undefined && this.#satisfiesNodeConstraints(task.nodeId) ? [task.nodeId] : [],
      )
      .sort();
    if (nodeId !== undefined) return { kind: "node", nodeId };
    const empty = volumes.flatMap(({ copies }) => copies.filter((copy) => this.#isUsable(copy)));
    // Services receive a renamed volume one after another, and the next service may be unable to leave their node.
    const isRenamed =
      lastNodeId !== undefined && volumes.every(({ source }) => this.#getCopies(source, slot).length === 0);
    const ownNodes = isRenamed ? [lastNodeId] : empty.map((copy) => copy.nodeId);
    return { kind: "anywhere", listPreferred: () => [...listVolumeGroupNodes(this.#view, this.#service), ...ownNodes] };
  }

  /**
   * Handles replicas that all mount the same name. Every existing copy is assigned to a slot first. The remaining slots
   * join the only copy, so that the files do not split, unless each replica is meant to have its own copy.
   */
  #claimCopy(volumes: readonly MountedVolume[], slot: number, lastNodeId: NodeId | undefined): VolumeLocation {
    const copies = volumes.flatMap(({ withData }) => withData);
    const shared = volumes.filter((volume) => this.#isSharedByReplicas(volume));
    if (copies.length === 0)
      return shared.some(({ mount }) => mount.kind === "volume")
        ? this.#joinFirstReplica(shared, slot, lastNodeId)
        : anyNodeLocation;
    this.#unclaimedCopies ??= this.#findUnclaimedCopies(copies, slot);
    const claimedCopy = this.#unclaimedCopies.shift();
    if (claimedCopy !== undefined)
      return this.#locateCopies(
        copies.filter(({ nodeId }) => nodeId === claimedCopy.nodeId),
        slot,
      );
    const sharedCopies = shared.flatMap(({ mount, withData }) =>
      // Until its node has found files, a host path may be on a network file system.
      withData.filter(
        ({ content, isFile }) =>
          content !== "remote" && (mount.kind === "volume" || (content === "data" && isFile !== true)),
      ),
    );
    const [home, ...others] = new Set(sharedCopies.map(({ nodeId }) => nodeId));
    if (home !== undefined && others.length === 0 && this.#satisfiesNodeConstraints(home))
      return this.#locateCopies(sharedCopies, slot);
    const [first] = copies;
    if (first === undefined || copies.some(({ nodeId }) => this.#satisfiesNodeConstraints(nodeId)))
      return anyNodeLocation;
    const reason = `volume ${first.name} has data only on nodes that the constraints exclude (${this.#formatHosts(copies)})`;
    return { kind: "wait", reason: `${reason}; change the constraints to include these nodes` };
  }

  /** False if the spec asks for replicas on different nodes, or if sharing the files would be useless or harmful. */
  #isSharedByReplicas({ isExclusive, mount }: MountedVolume): boolean {
    const { spec } = this.#service;
    const { MaxReplicas = 0, Preferences = [] } = this.#spec.Placement ?? {};
    const hasHostPort = spec.EndpointSpec?.Ports?.some(({ PublishMode }) => PublishMode === "host") === true;
    const hasOwnRules =
      MaxReplicas > 0 || Preferences.length > 0 || hasHostPort || getServiceSettings(spec).affinity !== undefined;
    if (isExclusive || hasOwnRules || isJob(spec) || isMember(this.#spec) || mount.name.includes("{{")) return false;
    return !isScratchPath(mount.target) && !isDatabaseDirectory(spec, { Target: mount.target });
  }

  /** The replica with the lowest slot selects the node for a new shared volume. */
  #joinFirstReplica(volumes: readonly MountedVolume[], slot: number, lastNodeId: NodeId | undefined): VolumeLocation {
    const siblings = [...this.#view.tasksOfService(this.#service.id)].filter(
      (task) =>
        isReplica(task) &&
        isLive(task) &&
        task.away === undefined &&
        task.slot !== slot &&
        listTaskMounts(task).some(({ name }) => volumes.some(({ source }) => source === name)),
    );
    const nodeId = siblings.find(
      (task) => isAssigned(task) && task.nodeId !== undefined && this.#satisfiesNodeConstraints(task.nodeId),
    )?.nodeId;
    if (nodeId !== undefined) return { kind: "node", nodeId };
    if (!siblings.some((task) => task.slot < slot && !isAssigned(task)))
      return this.#locateNewVolumes(volumes, slot, lastNodeId);
    return {
      kind: "wait",
      reason: `waiting for the first replica to select the node for volume ${volumes[0]?.source}`,
      isBrief: true,
    };
  }

  #findUnclaimedCopies(copies: readonly Volume[], slot: number): Volume[] {
    const isOtherSlot = (number: number): boolean => number !== slot && number <= this.#slotCount;
    const replicas = [...this.#view.replicasOf(this.#service.id)].filter((replica) => isOtherSlot(replica.slot));
    const tasks = [...this.#view.tasksOfService(this.#service.id)].filter((task) => task.slot !== slot && isLive(task));
    // A task that the scheduler has merely sent to the node of a deleted copy will be rejected there.
    const deletedOn = new Set(copies.filter(isDeletedCopy).map(({ nodeId }) => nodeId));
    const willBeRejected = (task: Task): boolean =>
      task.nodeId !== undefined && deletedOn.has(task.nodeId) && (task.homeId ?? task.status.runningAt) === undefined;
    const claimedNodeIds = new Set([
      ...replicas.map(({ nodeId }) => nodeId),
      ...tasks.flatMap((task) => (willBeRejected(task) ? [] : (task.nodeId ?? task.homeId ?? []))),
    ]);
    const freeCopies = copies.filter(
      ({ nodeId, formerNodeIds = [] }) =>
        this.#satisfiesNodeConstraints(nodeId) && ![nodeId, ...formerNodeIds].some((id) => claimedNodeIds.has(id)),
    );
    const rank = (copy: Volume): number => Number(!this.#isUsable(copy)) + Number(isDetached(this.#view, copy));
    const copiesByNode = new Map(freeCopies.map((copy) => [copy.nodeId, copy]));
    return [...copiesByNode.values()].sort((left, right) => rank(left) - rank(right));
  }

  /** Returns the node that has these copies, or the reason why no task can be placed there. */
  #locateCopies(copies: readonly Volume[], slot: number): VolumeLocation {
    const detachedCopies = copies.filter((copy) => isDetached(this.#view, copy));
    const copy = detachedCopies[0] ?? copies[0];
    if (copy === undefined) return anyNodeLocation;
    if (detachedCopies.length === 0) {
      const [outdated, ...more] = copies.filter(isOutdatedCopy);
      if (outdated !== undefined && isBehindCopy(outdated)) {
        const replica = { service: this.#service, slot };
        return { kind: "wait", reason: explainRestoredReplica(this.#view, [outdated, ...more], replica) };
      }
      if (outdated !== undefined)
        return { kind: "wait", reason: explainOutdatedCopies(this.#view, [outdated, ...more]) };
      const unconfirmed = copies.filter((each) => each.state.kind === "unconfirmed");
      if (unconfirmed.length > 0) return { kind: "wait", reason: explainUnconfirmedCopies(unconfirmed, copy.hostname) };
      const storeId = getVolumeStoreId(this.#view.node(copy.nodeId));
      const isCurrent = storeId === undefined || copy.storeId === undefined || copy.storeId === storeId;
      if (!isCurrent) return waitForReports([copy.hostname]);
      return this.#awaitRemovedService(copies) ?? { kind: "node", nodeId: copy.nodeId };
    }
    const names = [...new Set(detachedCopies.map(({ name }) => name))];
    const hostname = copy.hostname || copy.nodeId;
    const cause = describeDetachedCopy(this.#view, copy);
    const { Name: serviceName, Labels: labels } = this.#service.spec;
    // With several replicas, the other copies belong to the other replicas.
    const otherCopyHint = this.#slotCount <= 1 ? formatOtherCopyHint(this.#view, detachedCopies) : undefined;
    const hasOtherData = copies.some(
      (other) => mayHoldLocalData(other) && getAvailability(this.#view, other) === "available",
    );
    const hint =
      otherCopyHint ?? formatLostDataHint(this.#view, { names, hostname, serviceName, labels, slot, hasOtherData });
    return { kind: "wait", reason: `volume ${names.join(", ")} ${cause}; ${hint}` };
  }

  /**
   * Waits until the tasks of a removed service have released these volumes. For example, a removed database may still
   * be shutting down when its replacement is created, and the two must not use the files at the same time.
   */
  #awaitRemovedService(copies: readonly Volume[]): VolumeLocation | undefined {
    for (const copy of copies) {
      if (this.#view.node(copy.nodeId)?.status.state === "down") continue;
      // Comparing mounts is slow, and a node rarely has tasks of a removed service.
      const removedTasks = [...this.#view.tasksOfNode(copy.nodeId)].filter(({ serviceId }) => {
        return serviceId !== this.#service.id && this.#view.service(serviceId)?.removedAt !== undefined;
      });
      const [task] = findMountingTasks(this.#view, copy, removedTasks);
      if (task === undefined) continue;
      const reason = `waiting for the removed service ${task.serviceName} to release volume ${copy.name} on ${copy.hostname}`;
      return { kind: "wait", reason, isBrief: true };
    }
    return undefined;
  }

  #getMountedVolume(mount: DataMount, slot: number, lastNodeId: NodeId | undefined): MountedVolume {
    const source = mount.name;
    const getNameForSlot = (number: number) =>
      expandVolumeName(source, getNextTask(this.#service, number), getTemplateNode(placeholderNodeId, undefined));
    const isPerSlot =
      mount.kind === "anonymous" || (source.includes("{{") && getNameForSlot(slot) !== getNameForSlot(slot + 1));
    const isCached = !isPerSlot && mount.kind === "volume";
    const known = isCached ? this.#mountedVolumes.get(source) : undefined;
    if (known !== undefined) return known;
    // Unrelated services often use the same path, each on its own node.
    const isOtherPath = ({ content, nodeId }: Volume): boolean =>
      content === "remote" || (nodeId !== lastNodeId && !this.#satisfiesNodeConstraints(nodeId));
    const copies = this.#getCopies(source, slot)
      .filter(
        (copy) =>
          attractsTasks(copy) && !(mount.kind === "host-path" ? isOtherPath(copy) : this.#belongsToOtherService(copy)),
      )
      .sort((left, right) => (left.id < right.id ? -1 : 1));
    const isExclusive = isPerSlot || this.#slotCount <= 1;
    const mounted = { source, mount, isExclusive, copies, withData: this.#selectCopiesWithData(copies, isExclusive) };
    if (isCached) this.#mountedVolumes.set(source, mounted);
    return mounted;
  }

  #selectCopiesWithData(copies: readonly Volume[], isExclusive: boolean): readonly Volume[] {
    const copiesWithData = copies.filter(mayHoldLocalData);
    // Treat a copy as empty if it is recorded only as "mounted" and its node is reachable. If the copy contained any
    // files, the node would have reported them. For example, a global backup agent creates such an empty copy on every
    // node.
    const isEffectivelyEmpty = (copy: Volume): boolean =>
      copy.content === "mounted" &&
      !isChosenCopy(copy) &&
      copy.storeId !== undefined &&
      getAvailability(this.#view, copy) === "available";
    const writtenCopies = isExclusive ? copiesWithData.filter((copy) => !isEffectivelyEmpty(copy)) : copiesWithData;
    if (writtenCopies.length > 0) return writtenCopies;
    return copiesWithData.length > 0 ? copiesWithData : copies.filter(({ content }) => content === "remote");
  }

  #getCopies(source: string, slot: number): Volume[] {
    const task = getNextTask(this.#service, slot);
    if (!/\{\{.*Node/s.test(source)) {
      const name = expandVolumeName(source, task, getTemplateNode(placeholderNodeId, undefined));
      return name === undefined ? [] : [...this.#view.volumesNamed(name)];
    }
    const prefix = source.slice(0, source.indexOf("{{")).trimEnd();
    return [...this.#view.volumes()].filter(({ name, nodeId, hostname }) => {
      if (!name.startsWith(prefix)) return false;
      return expandVolumeName(source, task, getTemplateNode(nodeId, this.#view.node(nodeId), hostname)) === name;
    });
  }

  /**
   * Whether the copy belongs to another service in the same stack. A compose file may give several services the same
   * volume name, and constrain each service to its own node.
   */
  #belongsToOtherService(copy: Volume): boolean {
    const stack = this.#service.spec.Labels[stackLabel];
    if (stack === undefined || this.#satisfiesNodeConstraints(copy.nodeId)) return false;
    return findMountingTasks(this.#view, copy).some(
      (task) => task.serviceId !== this.#service.id && isLive(task) && task.serviceLabels[stackLabel] === stack,
    );
  }

  /** Whether the node satisfies the service's constraints. A removed node is assumed to satisfy them. */
  #satisfiesNodeConstraints(nodeId: NodeId): boolean {
    const node = this.#view.node(nodeId);
    return node === undefined || satisfiesConstraints(getConstraints(this.#spec), node);
  }

  #isUsable(copy: Volume): boolean {
    const isActive = this.#view.node(copy.nodeId)?.spec.Availability === "active";
    return isActive && getAvailability(this.#view, copy) === "available";
  }

  #formatHosts(copies: readonly Volume[]): string {
    const copiesByNode = new Map(copies.map((copy) => [copy.nodeId, copy]));
    const suffix = (copy: Volume): string => (this.#view.node(copy.nodeId) === undefined ? " (removed)" : "");
    return formatShortList([...copiesByNode.values()].map((copy) => `${copy.hostname || copy.nodeId}${suffix(copy)}`));
  }
}

/** A dummy node ID for expanding templates that do not refer to the node. */
const placeholderNodeId = "node" as NodeId;

function waitForReports(hostnames: readonly string[]): VolumeLocation {
  return { kind: "wait", reason: `waiting for a volume report from ${formatShortList(hostnames)}`, isBrief: true };
}

function formatShortList(names: readonly string[]): string {
  const shown = names.toSorted().slice(0, 5).join(", ");
  return names.length > 5 ? `${shown} and ${names.length - 5} more` : shown;
}
