import { assertPresent } from "../../../base/assert.ts";
import { omit } from "../../../base/collections.ts";
import type { TestLeader } from "../../../manager/plan/scenario/leader.ts";
import { networkSpec } from "../../../manager/plan/scenario/spec.ts";
import type { AppliedChange } from "../../../manager/store/state.ts";
import { expandMounts, findMountingTasks, getTemplateNode, getVolumeNames } from "../../../manager/volume/copies.ts";
import type { BackupJobItem, JobPoll, JobReport, SnapshotQuery } from "../../../model/backup/job.ts";
import { type BackupRun, isUnfinished } from "../../../model/backup/run.ts";
import type { Command } from "../../../model/cluster/command.ts";
import {
  type ReportedVolume,
  type Volume,
  type VolumeIdentity,
  volumeStoreLabel,
} from "../../../model/cluster/volume.ts";
import { getNodeVolumeSources } from "../../../model/labels/volume-affinity.ts";
import { getHostname } from "../../../model/node/description.ts";
import {
  backupJobQuery,
  backupListQuery,
  composeTakeoverQuery,
  fingerprintsQuery,
  missingPathsQuery,
  missingVolumesQuery,
  outsideDataQuery,
  refreshCountsQuery,
  standbyCopyQuery,
  standbyStorageQuery,
  volumeMarkQuery,
} from "../../../model/parse/node-queries.ts";
import { type RemovalRequest, volumeRemovalQuery } from "../../../model/parse/volume-removal.ts";
import { listActiveSpecs } from "../../../model/release/hold.ts";
import { isRunSpec } from "../../../model/run/run.ts";
import { asId, type NodeId, type ServiceId, type TaskId } from "../../../model/shared/id.ts";
import type { TakeoverOperation } from "../../../model/stack/compose-takeover.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { isLive, type Task, type TaskState } from "../../../model/task/task.ts";
import { getStandbyState } from "../../../model/volume/copy-state.ts";
import type { DataMount } from "../../../model/volume/data-mount.ts";
import type { MarkRequest } from "../../../model/volume/mark.ts";
import { type MoveOperation, moveOperationChannel, type VolumesQuery } from "../../../model/volume/move-protocol.ts";
import { listCountsBehind } from "../../../model/volume/refresh-count.ts";
import { type StandbyOperation, standbyOperationChannel } from "../../../model/volume/standby-protocol.ts";
import type { Random } from "../../../raft/test/random.ts";
import { listExclusiveTargets, withAnonymousVolumes } from "../../../worker/replica-data.ts";
import { assertInvariant } from "../invariant.ts";
import type { Worker } from "../worker.ts";
import { CopyActions } from "./copy-actions.ts";
import { DataInvariant } from "./data-invariant.ts";
import { DiskSnapshots } from "./disk-snapshots.ts";
import { checkOperations, checkOperationsEnded, listCompletedMoves } from "./operation-invariants.ts";
import { checkContainerAccess, checkDataAccess, isDeployerCommand } from "./permission-invariant.ts";
import { SimulatedCompose } from "./simulated-compose.ts";
import { noReply, SimulatedLeader } from "./simulated-leader.ts";
import { SimulatedMover } from "./simulated-mover.ts";
import { SimulatedNode, SimulatedTarget } from "./simulated-node.ts";
import { SimulatedStandbys } from "./simulated-standbys.ts";
import { getStack, Users } from "./users.ts";

const leaderId = asId<"node">("m1");
const foreignId = "foreign";
/** Each step takes as long as the pause between two polls of a backup job. */
const stepMs = 250;
/** A move needs about twenty messages, so one step delivers several in a row. */
const deliveriesPerStep = 4;

/**
 * Gives the simulated workers disks, and runs the moves and backups that the users request. Checks the invariants about
 * data and permissions whenever a container starts or a job touches a volume.
 */
export class Storage {
  readonly users: Users;
  readonly copies: CopyActions;
  readonly snapshots: DiskSnapshots;
  /** The previews whose data the leader may delete. */
  readonly disposableStacks = new Set<string>();
  readonly #reached: Set<string> | undefined;
  readonly #world: TestLeader;
  readonly #target = new SimulatedTarget();
  readonly #disks = new Map<NodeId, SimulatedNode>();
  readonly #data = new DataInvariant(this.#disks);
  readonly #mover: SimulatedMover;
  readonly #standbys: SimulatedStandbys;
  #leader: SimulatedLeader;
  #compose: SimulatedCompose | undefined;
  /** The workers that take part in the current step. */
  #reachable: readonly Worker[] = [];
  /** The starting and running containers of all nodes. */
  readonly #containers = new Map<TaskId, { readonly item: TaskItem; readonly nodeId: NodeId }>();
  /** The volumes on which each service has run, and which the service has mounted ever since. */
  #usedVolumes = new Map<string, ReadonlySet<string>>();
  /** The tasks whose node has been down. */
  readonly #cutOff = new Set<TaskId>();
  /** The last inventory that each node has sent to the current leader. */
  readonly #reported = new Map<NodeId, string>();

  constructor(world: TestLeader, reached?: Set<string>) {
    this.#reached = reached;
    this.#world = world;
    this.users = new Users(world, this.#target);
    this.#mover = new SimulatedMover(world, this.#disks);
    this.#standbys = new SimulatedStandbys(world, this.#data);
    this.copies = new CopyActions(world, this.#disks, this.#data, this.#standbys);
    this.snapshots = new DiskSnapshots(this.#disks, this.#data, this.#standbys, reached);
    world.now = Date.parse("2026-03-02T12:00:00Z");
    world.mustRun({
      kind: "addBackupTarget",
      id: "offsite",
      target: { url: "s3:s3.test/b", key: "k", credentials: {} },
    });
    world.mustRun({ kind: "createNetwork", spec: networkSpec("shared", []) });
    this.#leader = new SimulatedLeader(world, this.#handleRequest);
  }

  attach(worker: Worker): void {
    const { id: nodeId } = worker;
    // A host that rejoins keeps its hostname, which is also its store ID, and its disk.
    const hostname = getHost(nodeId);
    const disk = this.#disks.get(hostname) ?? new SimulatedNode(this.#target);
    this.#disks.delete(hostname);
    this.#disks.set(nodeId, disk);
    if (nodeId === "w1") this.#data.write(disk, "blog_files");
    worker.onContainerChange = (item, state) => this.#trackContainer(nodeId, item, state);
    worker.accepts = ({ expectedVolumes = [] }) =>
      expectedVolumes.every(({ name, hasData, decidedAt, markedAt = 0, directoryId = disk.getDirectoryId(name) }) => {
        if (disk.unmounted.has(name)) return false;
        if (directoryId !== disk.getDirectoryId(name) && disk.volumes.get(name) === 0) return false;
        const mark = disk.marks.get(name);
        if ((mark?.at ?? (directoryId === disk.getDirectoryId(name) ? markedAt : 0)) < markedAt) return false;
        return disk.volumes.has(name) ? mark?.isSuperseded !== true || mark.at <= decidedAt : !hasData;
      });
    worker.mayStart = (item) => {
      const { refreshCounts = [], awaitsStandbyNode } = item;
      const targets = listExclusiveTargets(item);
      const isBlocked = listMounts(item, nodeId).some(
        ({ name, target }) => targets.includes(target) && disk.containers.get(foreignId)?.includes(name),
      );
      if (isBlocked) this.#reached?.add("foreign-writer");
      const counts = disk.readCounts(refreshCounts.map(({ name }) => name));
      return !isBlocked && awaitsStandbyNode !== true && listCountsBehind(counts, refreshCounts).length === 0;
    };
    worker.getKeptVolumes = (item) => {
      const kept = listMounts(item, nodeId).filter(({ kind }) => kind === "anonymous");
      return kept.length === 0 ? undefined : kept;
    };
    const before = assertPresent(this.#world.state.node(nodeId)?.description, "the node's description");
    const description = {
      ...before,
      hostname,
      engineLabels: { [volumeStoreLabel]: hostname },
    };
    this.#world.observe({ kind: "nodeStatus", nodeId, state: "ready", message: "", description });
  }

  /** Describes a backup run or a move that has not ended, if there is one. */
  get unfinished(): string | undefined {
    const { state } = this.#world;
    const run = [...state.backupRuns()].find(isUnfinished);
    if (run !== undefined) return `${run.kind} ${run.id} (${run.waitingFor ?? run.step})`;
    const installing = [...state.standbys()].find(({ isInstalling }) => isInstalling);
    if (installing !== undefined) return `the failover to standby ${installing.id}`;
    const [running] = state.switches();
    return running && `the switch ${running.id} (${running.source}, ${running.phase})`;
  }

  changeLeader(): void {
    this.#leader.stop();
    this.#leader = new SimulatedLeader(this.#world, this.#handleRequest);
    this.#reported.clear();
  }

  /** Runs `docker volume rm` for the node's volumes that have been reported with data and are not in use. */
  deleteVolumes(nodeId: NodeId): void {
    const { state } = this.#world;
    const disk = this.#disks.get(nodeId);
    // The leader records an installed volume as present, even if a report of its deletion overtakes the job's report.
    if (state.find("backupRun", "node", nodeId).some(({ step }) => step === "install")) return;
    for (const copy of state.find("volume", "node", nodeId)) {
      if (disk === undefined || copy.content !== "data" || findMountingTasks(state, copy).length > 0) continue;
      if ([...disk.containers.values()].flat().includes(copy.name)) continue;
      this.#data.delete(disk, copy.name);
      disk.marks.delete(copy.name);
    }
  }

  /** Starts or stops a container that Skein does not manage, on the latest data that no task has mounted. */
  setForeignWriter(isRunning: boolean): void {
    for (const [nodeId, disk] of this.#disks) {
      disk.containers.delete(foreignId);
      const mounted = [...disk.containers.values()].flat();
      const idle = [...disk.volumes.keys()].filter(
        (name) => this.#data.locate(name).includes(nodeId) && !mounted.includes(name),
      );
      if (isRunning) disk.containers.set(foreignId, idle);
    }
  }

  /** Runs `docker compose up` for a new project. Its container is one that Skein does not manage. */
  startCompose(nodeId: NodeId): SimulatedCompose {
    this.#compose = new SimulatedCompose(this.#getDisk(nodeId), this.#data, foreignId);
    return this.#compose;
  }

  /** Returns a function to call after a restore of the current state, which has no record of later uses of a volume. */
  saveState(): () => void {
    const saved = new Map(this.#usedVolumes);
    return () => {
      this.#usedVolumes = saved;
    };
  }

  /** Whether every node has stored and reported the marks for its volumes. */
  get isMarked(): boolean {
    return !this.#world.state.has("volume", "unmarked", "yes");
  }

  /** Runs the commands that the errors of pending tasks recommend for outdated copies. Returns their number. */
  followAdvice(): number {
    const { state } = this.#world;
    const errors = [...state.tasks()].filter(isLive).map(({ status }) => status.error ?? "");
    const commands = errors.flatMap((error): Command[] => {
      const [, names = "", host] =
        /to use the current data, run "skein volume use (.+?) --node (\w+)"/.exec(error) ?? [];
      const node = [...state.nodes()].find((other) => getHostname(other) === host);
      return node === undefined
        ? []
        : names.split(" ").map((name) => ({ kind: "useVolume", name, nodeId: node.id, allowEmpty: false }));
    });
    return commands.filter((command) => this.#world.turn([command]).changes.length > 0).length;
  }

  stop(): void {
    this.#leader.stop();
  }

  restartNode(id: NodeId): void {
    this.#disks.get(id)?.restart();
  }

  /**
   * Lets every container write, and takes one step of each operation. With `random`, some steps are left out. Returns
   * the number of steps.
   */
  async step(reachable: readonly Worker[], random?: Random): Promise<number> {
    this.#reachable = reachable;
    for (const disk of this.#disks.values())
      for (const name of [...disk.containers.values()].flat()) this.#data.write(disk, name);
    const steps = reachable.flatMap((worker) => [
      () => this.#reportVolumes(worker.id),
      () => this.#getDisk(worker.id).cleanUp(worker.backupJobs()),
    ]);
    let count = steps.filter((step) => (random?.chance(0.8) ?? true) && step()).length;
    await this.#leader.elapse(stepMs);
    for (let round = 0; round < deliveriesPerStep; round += 1) {
      count += await this.#leader.deliver(random);
      this.#data.checkNothingLost();
      this.snapshots.checkNothingLost();
    }
    return count;
  }

  /** Lets time pass for the controllers, while no node replies. Returns the number of their commands and requests. */
  async wait(ms: number): Promise<number> {
    this.#reachable = [];
    return (await this.#leader.elapse(ms)) + (await this.#leader.deliver());
  }

  checkEntry(changes: readonly AppliedChange[]): void {
    const { state } = this.#world;
    checkOperations(state, changes);
    this.#standbys.checkEntry(changes);
    for (const { change } of changes) {
      if (change.table === "task" && change.row?.status.state === "running")
        this.#trackUsedVolumes(change.row.serviceId, change.row);
      if (change.table === "volume" && change.row !== undefined) this.#recordState(change.row);
      if (change.table === "standby" && change.row !== undefined) this.#reached?.add(getStandbyState(change.row));
      if (change.table === "service") this.#trackUsedVolumes(asId(change.id));
      if (change.table === "node" && (change.row?.status.state ?? "down") === "down")
        for (const { id } of state.tasksOfNode(asId(change.id))) this.#cutOff.add(id);
    }
    for (const { move } of listCompletedMoves(changes))
      for (const name of move.volumes) {
        checkDataAccess(this.users.requesters.get(move.id), "moved", getStack(name));
        this.#data.recordMove(this.#getDisk(assertPresent(move.to, "the target of a completed move")), name);
      }
  }

  checkConverged(): void {
    checkOperationsEnded(this.#world.state, this.#data);
  }

  #recordState(copy: Volume): void {
    this.snapshots.checkCopy(copy);
    const state = copy.state;
    this.#reached?.add(state.kind === "old" ? state.why : state.kind);
    if (state.kind === "reserved" && state.lostHost !== undefined) this.#reached?.add("lost-source");
    if (copy.isUnmounted === true) this.#reached?.add("unmounted");
  }

  #trackUsedVolumes(id: ServiceId, running?: Task): void {
    const service = this.#world.state.service(id);
    const specs = service === undefined ? [] : listActiveSpecs(service);
    const sources = specs.flatMap(({ TaskTemplate }) => getNodeVolumeSources(TaskTemplate));
    const added = running === undefined ? [] : getVolumeNames(running, getTemplateNode(leaderId, undefined));
    const names = [...(this.#usedVolumes.get(id) ?? []), ...added];
    this.#usedVolumes.set(id, new Set(names.filter((name) => sources.includes(name.replace(/\d$/, "{{.Task.Slot}}")))));
  }

  #trackContainer(nodeId: NodeId, item: TaskItem, state: TaskState): void {
    const disk = this.#getDisk(nodeId);
    const mounts = listMounts(item, nodeId);
    const names = [...new Set(mounts.map(({ name }) => name))];
    for (const { kind } of mounts) this.#reached?.add(kind);
    if (state === "ready") for (const name of names) if (!disk.volumes.has(name)) disk.recreate(name);
    if (state !== "starting" && state !== "running") {
      this.#containers.delete(item.id);
      disk.containers.delete(item.id);
    } else if (!this.#containers.has(item.id)) {
      this.#checkStart(nodeId, item, names);
      this.#containers.set(item.id, { item, nodeId });
      disk.containers.set(item.id, names);
    }
    if (state === "running") for (const name of names) this.#data.write(disk, name);
  }

  #checkStart(nodeId: NodeId, item: TaskItem, names: readonly string[]): void {
    const disk = this.#getDisk(nodeId);
    checkContainerAccess(item);
    const foreign = disk.containers.get(foreignId)?.find((name) => names.includes(name));
    assertInvariant(foreign === undefined, `${item.id} and a foreign container write to ${foreign} at the same time`);
    if (this.snapshots.isStateRestored) return;
    this.snapshots.checkStart(item.id);
    for (const name of names) {
      // After a volume was deleted, a service that has not used its data starts fresh.
      if (this.#data.isCurrentCopyDeleted(name) && !this.#usedVolumes.get(item.serviceId)?.has(name))
        this.#data.choose(disk, name);
      this.#data.checkStart(item.id, disk, name);
    }
    for (const other of this.#containers.values()) {
      if (isRunSpec(item.spec) || isRunSpec(other.item.spec)) continue; // A one-off task runs alongside other tasks.
      if (other.item.serviceId !== item.serviceId || isRelease(other.item) !== isRelease(item)) continue;
      // A user who deploys again has chosen not to wait for a release command on a node that is down.
      const isAbandoned = other.nodeId !== nodeId && this.#cutOff.has(other.item.id);
      assertInvariant(!isRelease(item) || isAbandoned, `the release commands ${other.item.id} and ${item.id} overlap`);
      if (item.spec.ContainerSpec.Mounts?.every(({ ReadOnly }) => ReadOnly === true)) continue;
      const shared = disk.containers.get(other.item.id)?.find((name) => names.includes(name));
      assertInvariant(shared === undefined, `${other.item.id} and ${item.id} write to ${shared} at the same time`);
    }
  }

  #reportVolumes(nodeId: NodeId): boolean {
    const disk = this.#getDisk(nodeId);
    const { volumes: contents, containers, marks } = disk;
    for (const name of marks.keys()) if (!contents.has(name)) marks.delete(name);
    const mounted = [...containers.values()].flat();
    const volumes = [...contents].map(([name, version]): ReportedVolume => {
      const mark = marks.get(name);
      return {
        ...(mark && { mark }),
        name,
        stack: getStack(name),
        content: version > 0 ? "data" : mounted.includes(name) ? "mounted" : "empty",
        directoryId: disk.getDirectoryId(name),
        ...(disk.unmounted.has(name) && { isUnmounted: true, content: "empty" }),
      };
    });
    const inventory = { storeId: getHost(nodeId), volumes, ...this.#standbys.report(disk) };
    const text = JSON.stringify(inventory);
    if (this.#reported.get(nodeId) === text) return false;
    this.#reported.set(nodeId, text);
    this.#world.mustRun({ kind: "reportVolumes", nodeId, inventory });
    return true;
  }

  // The casts are safe because the leader sends the request type of each topic.
  readonly #handleRequest = (nodeId: NodeId, topic: string, body: unknown): unknown => {
    const worker = this.#reachable.find(({ id }) => id === nodeId);
    if (worker === undefined) return noReply;
    switch (topic) {
      case moveOperationChannel: {
        const reply = this.#mover.run(nodeId, body as MoveOperation);
        if ((body as MoveOperation).kind === "install") this.copies.onInstalled(this.#getDisk(nodeId));
        return reply;
      }
      case composeTakeoverQuery.topic: {
        const hasTasks = [...this.#containers.values()].some((container) => container.nodeId === nodeId);
        return assertPresent(this.#compose, "the Compose project").run(body as TakeoverOperation, hasTasks);
      }
      case standbyOperationChannel:
        return this.#standbys.run(nodeId, this.#getDisk(nodeId), body as StandbyOperation);
      case standbyStorageQuery.topic:
        return this.#standbys.describe(body as string);
      case refreshCountsQuery.topic:
        return this.#getDisk(nodeId).readCounts(body as readonly string[]);
      case standbyCopyQuery.topic:
        return this.#standbys.hasCopy(body as string);
      case fingerprintsQuery.topic:
        return this.#mover.getVersions(nodeId, (body as VolumesQuery).names).map(String);
      case missingPathsQuery.topic:
        return [];
      case missingVolumesQuery.topic: {
        const disk = this.#getDisk(nodeId);
        const isMissing = ({ name, directoryId = disk.getDirectoryId(name) }: VolumeIdentity): boolean =>
          !disk.volumes.has(name) || directoryId !== disk.getDirectoryId(name);
        return (body as readonly VolumeIdentity[]).filter(isMissing).map(({ name }) => name);
      }
      case volumeRemovalQuery.topic: {
        const [disk, { name }] = [this.#getDisk(nodeId), body as RemovalRequest];
        assertInvariant(this.disposableStacks.has(getStack(name)), `the leader deleted volume ${name}`);
        if ([...disk.containers.values()].flat().includes(name)) return ["a container uses it"];
        this.#data.delete(disk, name);
        return [];
      }
      case outsideDataQuery.topic:
        return { hasContainer: true };
      case volumeMarkQuery.topic: {
        const { name, mark } = body as MarkRequest;
        return void this.#getDisk(nodeId).marks.set(name, omit(mark, ["signature"]));
      }
      case backupListQuery.topic: {
        const { tags } = body as SnapshotQuery;
        const matches = this.#target.snapshots.filter((snapshot) => tags.every((tag) => snapshot.tags.includes(tag)));
        return { snapshots: matches.map((snapshot) => omit(snapshot, ["data"])) };
      }
      case backupJobQuery.topic: {
        // A node works on a job once it has both the assignment and a poll from the leader.
        const item = worker.backupJobs().find(({ id }) => id === (body as JobPoll).id);
        const run = this.#world.state.find("backupRun", "node", nodeId).find(({ job }) => job?.id === item?.id);
        return item === undefined || run === undefined ? noReply : this.#runJob(nodeId, run, item);
      }
      default:
        return noReply; // A move's progress never changes in a simulated node.
    }
  };

  #runJob(nodeId: NodeId, run: BackupRun, item: BackupJobItem): JobReport {
    const disk = this.#getDisk(nodeId);
    const { job } = item;
    const loaded = job.kind === "load" ? (disk.containers.get(job.taskId)?.slice(0, 1) ?? []) : [];
    const installed = job.kind === "install" ? job.volumes.map(({ name }) => name) : loaded;
    const report = disk.getReport(item.id);
    if (report === undefined) {
      disk.failing = this.#canRun(disk, item) ? undefined : job.kind;
      if (disk.failing === undefined) this.#checkJobAccess(disk, run, item);
      disk.work(item);
      for (const name of installed) this.#data.renumber(disk, name);
      // A restore replaces the data where it is. A recovery counts only once the leader has switched to the new node.
      if (run.kind === "restore") for (const name of installed) this.#data.choose(disk, name);
      return { state: "running" };
    }
    for (const name of installed) this.#data.choose(disk, name);
    return report;
  }

  #canRun(disk: SimulatedNode, { job, scratchTask }: BackupJobItem): boolean {
    if (job.kind === "dump") return disk.containers.has(job.taskId);
    if (job.kind === "volumes") return job.volumes.every(({ name }) => disk.volumes.has(name));
    return job.kind !== "restore" || scratchTask !== undefined || (job.dump?.command ?? job.checkCommand) === undefined;
  }

  #checkJobAccess(disk: SimulatedNode, run: BackupRun, { job, scratchTask }: BackupJobItem): void {
    const user = this.users.requesters.get(run.id);
    if (job.kind === "dump") {
      checkContainerAccess(assertPresent(this.#containers.get(job.taskId), "the container").item, [job.command]);
      for (const name of disk.containers.get(job.taskId) ?? []) checkDataAccess(user, "backed up", getStack(name));
    } else if (job.kind === "volumes" || job.kind === "install") {
      const action = job.kind === "install" ? "overwrote" : "backed up";
      for (const { name } of job.volumes) checkDataAccess(user, action, getStack(name));
    } else if (job.kind === "restore") {
      const commands = [job.dump?.command, job.checkCommand, job.trialCommand].flatMap((command) => command ?? []);
      if (scratchTask !== undefined) checkContainerAccess(scratchTask, commands);
      // An admin who restores a backup into a service gives its data to that service.
      const reader = run.kind === "verify" && commands.some(isDeployerCommand) ? (user ?? "ci") : user;
      for (const snapshot of [job.dump, ...job.volumes].flatMap((part) => part?.snapshot ?? []))
        checkDataAccess(reader, "read", this.#data.getOwner(this.#target.read(snapshot)));
    }
  }

  #getDisk(id: NodeId): SimulatedNode {
    return assertPresent(this.#disks.get(id), `the disk of ${id}`);
  }
}

/** The image "declares-volume" has `VOLUME /data`. */
function listMounts(item: TaskItem, nodeId: NodeId): readonly DataMount[] {
  const declared = item.spec.ContainerSpec.Image.startsWith("declares-volume") ? ["/data"] : [];
  const own = expandMounts(item, getTemplateNode(nodeId, undefined));
  const all = expandMounts(
    { ...item, spec: withAnonymousVolumes(item.spec, item, declared) },
    getTemplateNode(nodeId, undefined),
  );
  return all.map((mount) => (own.some(({ name }) => name === mount.name) ? mount : { ...mount, kind: "anonymous" }));
}

/** A host that has rejoined has a node ID such as w1b. */
function getHost(id: NodeId): NodeId {
  return asId(id.slice(0, 2));
}

/** Apart from one-off tasks, only release commands have arguments in these histories. */
function isRelease({ spec }: TaskItem): boolean {
  return spec.ContainerSpec.Args !== undefined;
}
