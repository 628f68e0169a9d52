import { assert, assertPresent } from "../../../../../base/assert.ts";
import { never } from "../../../../../base/clock.ts";
import type { BackupJobItem } from "../../../../../model/backup/job.ts";
import type { BackupRun } from "../../../../../model/backup/run.ts";
import { findBackups, type StoredBackup } from "../../../../../model/backup/stored-backup.ts";
import type { Command, CommandResult } from "../../../../../model/cluster/command.ts";
import { getRequestedService } from "../../../../../model/release/hold.ts";
import type { Service } from "../../../../../model/service/service.ts";
import { SkeinError } from "../../../../../model/shared/error.ts";
import { asId, type NodeId } from "../../../../../model/shared/id.ts";
import { isAssigned, isDesiredAlive, isTerminal, type Task, type TaskState } from "../../../../../model/task/task.ts";
import { SimulatedNode, SimulatedTarget } from "../../../../../test/model/storage/simulated-node.ts";
import { Assigner } from "../../../../assign/assigner.ts";
import { managerFeatures } from "../../../../control/test/features.ts";
import { joinCommand, nodeStatus, TestLeader } from "../../../../plan/scenario/leader.ts";
import { serviceSpec } from "../../../../plan/scenario/spec.ts";
import { storeStatus, volumeReport } from "../../../../plan/scenario/volumes.ts";
import { createDraft } from "../../../../store/draft.ts";
import { getTemplateNode, getVolumeNames } from "../../../../volume/copies.ts";
import { advanceBackups } from "../advance.ts";

export const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000];
export const targetSettings = {
  url: "s3:s3.example.com/b",
  key: "target key",
  credentials: { secretAccessKey: "s3cr3t" },
};

/**
 * A simulation that uses the real store, commands, planner and assigner. Its nodes are simulated and advance in small
 * steps.
 */
export class Simulation {
  readonly leader = new TestLeader();
  readonly target = new SimulatedTarget();
  readonly nodes = new Map<NodeId, SimulatedNode>();
  leaderId: NodeId = asId("m1");
  /** Called after every step. */
  onStep: () => void = () => undefined;
  readonly #assigner = new Assigner(
    () => this.leader.state,
    managerFeatures,
    (error) => assert(false, error.message),
  );
  #wakeAt = never;
  #skipsBackupsBeforeUpdates = false;

  constructor() {
    this.leader.now = Date.parse("2026-03-02T12:00:00Z");
    this.leader.onApplied = (changes) => this.#assigner.onCommit(changes);
    for (const name of ["m1", "w1", "w2"]) this.join(name);
    this.run({ kind: "addBackupTarget", id: "offsite", target: targetSettings });
  }

  get state(): TestLeader["state"] {
    return this.leader.state;
  }

  get service(): Service {
    return assertPresent(this.state.serviceByName("db"), "service db");
  }

  get backups(): readonly StoredBackup[] {
    return findBackups(this.target.snapshots, "db");
  }

  get runs(): readonly BackupRun[] {
    return [...this.state.backupRuns()].sort((left, right) => left.number - right.number);
  }

  node(name: string): SimulatedNode {
    return assertPresent(this.nodes.get(asId(name)), name);
  }

  join(name: string, host = name): void {
    if (this.state.node(asId(name)) === undefined) this.run(joinCommand(name, "worker"));
    this.nodes.set(asId(name), new SimulatedNode(this.target));
    this.leader.observe(storeStatus(this.leader, name, { storeId: host, hostname: host }));
    this.run(volumeReport(this.leader, name, []));
  }

  /** Creates the service db on w1, with the volumes data and wal. `options` are as in the planner's scenarios. */
  deploy(...options: readonly string[]): this {
    this.node("w1").volumes.set("data", 1).set("wal", 1);
    this.settle();
    const defaults = ["volume=data:/data", "volume+=wal:/wal", "skein.backup.to=offsite"];
    this.run({ kind: "createService", spec: serviceSpec("db", [...defaults, ...options]) });
    return this.settle();
  }

  update(...options: readonly string[]): void {
    const { id, meta, spec } = getRequestedService(this.service);
    const update = { id, version: meta.version, spec: serviceSpec("db", options, spec) };
    this.run({ kind: "updateService", ...update, registryAuthFrom: "spec", rollback: false });
  }

  /** Cancels each backup before a new image at once, for tests of the update itself. */
  skipBackupsBeforeUpdates(): this {
    this.#skipsBackupsBeforeUpdates = true;
    return this;
  }

  /** Runs a command, and throws if it fails. */
  run(command: Command): CommandResult {
    const result = assertPresent(this.leader.turn([command]).results[0], "a result");
    if (result instanceof SkeinError) throw result;
    for (const { id, precedes } of this.#skipsBackupsBeforeUpdates ? [...this.state.unfinishedBackupRuns()] : [])
      if (precedes?.kind === "update") this.leader.mustRun({ kind: "cancelBackupRun", id });
    return result;
  }

  backUp(): string {
    return this.run({ kind: "backUpService", id: this.service.id }).id ?? "";
  }

  restore(kind: "restoreService" | "recoverService", node: string, backup = this.backups[0]): string {
    const request = { target: "offsite", backup: assertPresent(backup, "a backup"), nodeId: asId<"node">(node) };
    return this.run({ kind, id: this.service.id, slot: request.backup.slot, ...request }).id ?? "";
  }

  getRun(id: string): BackupRun {
    return assertPresent(this.state.get("backupRun", id), `run ${id}`);
  }

  setStatus(name: string, state: "ready" | "down" | "unknown"): void {
    this.leader.observe(nodeStatus(asId(name), state));
  }

  /** Simulates a leader change. The new leader starts with only the replicated state. */
  changeLeader(outageMs = 0): void {
    this.leader.now += outageMs;
    this.leader.changeLeader();
    const connected = this.#listConnected();
    for (const state of ["unknown", "ready"] as const) {
      for (const id of connected) this.setStatus(id, state);
      this.#advance();
    }
  }

  /** Advances the clock by `ms`. The planner and the backup controller run at each of their requested wake-up times. */
  wait(ms: number): this {
    const end = this.leader.now + ms;
    do {
      this.settle();
      this.leader.now = Math.max(this.leader.now + 1, Math.min(end, this.#wakeAt, this.leader.wakeAt));
      this.leader.turn([]);
    } while (this.leader.now < end);
    return this.settle();
  }

  settle(): this {
    for (let steps = 0; this.step(); steps += 1) assert(steps < 1_000, "the cluster settles");
    return this;
  }

  stepUntil(id: string, step: BackupRun["step"]): void {
    while (this.getRun(id).step !== step) assert(this.step(), `the run reaches the step ${step}`);
  }

  /** Returns false if nothing is left to do. */
  step(): boolean {
    for (const node of this.nodes.values()) node.write();
    const isBusy = this.#advance() || this.#listConnected().some((id) => this.#stepNode(id));
    this.onStep();
    return isBusy;
  }

  listJobs(nodeId: NodeId): readonly BackupJobItem[] {
    return [...(this.#assigner.getAssignments(nodeId)?.own.values() ?? [])].filter((item) => item.kind === "backupJob");
  }

  #listConnected(): readonly NodeId[] {
    return [...this.nodes.keys()].filter((id) => this.state.node(id)?.status.state === "ready");
  }

  #advance(): boolean {
    const { leaderId } = this;
    const draft = createDraft(this.state);
    this.#wakeAt = advanceBackups(draft, { now: this.leader.now, mint: () => asId("trial"), leaderId });
    if (!draft.empty) this.run({ kind: "advanceBackups", leaderId });
    return !draft.empty;
  }

  #stepNode(id: NodeId): boolean {
    const node = this.node(id);
    const jobs = this.listJobs(id);
    for (const taskId of node.containers.keys()) {
      // Use only the task's desired state, as a real worker does. Workers are not notified that the leader has marked a
      // task as orphaned.
      const task = this.state.task(asId(taskId));
      if (task === undefined || (isTerminal(task) && !isDesiredAlive(task))) node.containers.delete(taskId);
    }
    return (
      node.cleanUp(jobs) ||
      this.state.tasksOfNode(id).some((task) => this.#stepTask(id, task)) ||
      this.leader.turn([volumeReport(this.leader, id, [...node.volumes.keys()])]).changes.length > 0 ||
      jobs.some((item) => this.#stepJob(node, item)) ||
      this.state.find("backupRun", "node", id).some((run) => this.#list(run))
    );
  }

  #stepTask(nodeId: NodeId, task: Task): boolean {
    const wanted: TaskState = isDesiredAlive(task) ? (task.desiredState === "ready" ? "ready" : "running") : "shutdown";
    if (!isAssigned(task) || isTerminal(task) || (task.status.state === wanted && task.away === undefined))
      return false;
    const { containers } = this.node(nodeId);
    if (wanted === "running") containers.set(task.id, getVolumeNames(task, getTemplateNode(nodeId, undefined)));
    else containers.delete(task.id);
    const reports = [{ taskId: task.id, state: wanted, timestamp: this.leader.now, message: wanted }];
    this.leader.observe({ kind: "reports", nodeId, reports });
    return true;
  }

  #stepJob(node: SimulatedNode, item: BackupJobItem): boolean {
    if (this.getRun(item.runId).step === "stopping") return false;
    const report = node.getReport(item.id);
    if (report === undefined) node.work(item);
    else {
      // Submit the report twice, as a leader does if it cannot determine whether the first entry was committed.
      const command = { kind: "reportBackupJob", id: item.runId, jobId: item.id, report } as const;
      this.run(command);
      this.run(command);
    }
    return true;
  }

  #list({ id, step }: BackupRun): boolean {
    if (step !== "list") return false;
    this.run({ kind: "reportSnapshots", id, result: { snapshots: this.target.snapshots } });
    return true;
  }
}
