import { assert, assertPresent } from "../../../base/assert.ts";
import { advanceBackups } from "../../../manager/features/backups/control/advance.ts";
import { createStackController } from "../../../manager/features/stacks/io/stack-controller.ts";
import { StackClient, type StackFile } from "../../../manager/features/stacks/test/client.ts";
import { VirtualLeader } from "../../../manager/io/controller/test/virtual-leader.ts";
import { joinCommand, TestLeader } from "../../../manager/plan/scenario/leader.ts";
import { storeStatus, volumeReport } from "../../../manager/plan/scenario/volumes.ts";
import { createDraft } from "../../../manager/store/draft.ts";
import { getTemplateNode, getVolumeNames } from "../../../manager/volume/copies.ts";
import type { BackupJobItem } from "../../../model/backup/job.ts";
import type { BackupRun } from "../../../model/backup/run.ts";
import { asId, type NodeId, type TaskId } from "../../../model/shared/id.ts";
import { isAssigned, isDesiredAlive, isTerminal, type Task } from "../../../model/task/task.ts";
import { SimulatedNode, SimulatedTarget } from "../../model/storage/simulated-node.ts";

const leaderId = asId<"node">("m1");

/** Every second service has a volume. Each of the others has a route, and depends on the service before it. */
export function createFile(stack: string, services: number, version: number): StackFile {
  const getOptions = (index: number): string =>
    index % 2 === 0
      ? `volume=${stack}_data${index}:/data`
      : `after=s${index - 1} skein.http.host=s${index}.${stack}.test skein.http.port=80 skein.http.tls=off`;
  return Object.fromEntries(
    Array.from({ length: services }, (_, index) => [`s${index}`, `image=app:${version} ${getOptions(index)}`]),
  );
}

/** The leader's real routes, commands, planner and stack controller in virtual time. The nodes obey at once. */
export class SimulatedCluster {
  readonly world = new TestLeader();
  readonly #changedTasks = new Set<TaskId>();
  readonly #target = new SimulatedTarget();
  readonly #nodes = new Map<NodeId, SimulatedNode>();
  readonly #leader: VirtualLeader;

  constructor(nodes: number) {
    const { world } = this;
    world.onApplied = (changes) => {
      for (const { change } of changes) if (change.table === "task") this.#changedTasks.add(asId(change.id));
    };
    for (const name of ["m1", ...Array.from({ length: nodes - 1 }, (_, index) => `w${index + 1}`)]) {
      if (name !== leaderId) world.mustRun(joinCommand(name, "worker"));
      world.observe(storeStatus(world, name, { storeId: name, hostname: name }));
      world.mustRun(volumeReport(world, name, []));
      this.#nodes.set(asId(name), new SimulatedNode(this.#target));
    }
    this.#leader = new VirtualLeader(world, (port) => [createStackController(port)]);
  }

  connect(stack: string): StackClient {
    return new StackClient(this.world, undefined, stack);
  }

  /** Waits until no stack has a revision or an action in progress. Throws unless all of them have succeeded. */
  async finish(): Promise<void> {
    const listStates = (): readonly string[] =>
      [...this.world.state.stacks()].flatMap(({ revisions, action }) =>
        [revisions.at(-1), action].flatMap((each) => each?.error ?? each?.state ?? []),
      );
    do {
      do await this.#leader.clock.skip(0);
      while (this.reportTasks());
      await this.#leader.clock.advance(1_000);
      if (this.world.wakeAt <= this.world.now) this.world.turn([]);
    } while (listStates().some((state) => state === "deploying" || state === "running"));
    assert(
      listStates().every((state) => state === "succeeded"),
      `every stack must succeed: ${listStates().join()}`,
    );
  }

  /** Sends one message for each node whose tasks have changed. Returns false if there was nothing to report. */
  reportTasks(): boolean {
    const { world } = this;
    const tasks = [...this.#changedTasks]
      .flatMap((id) => world.state.task(id) ?? [])
      .filter(isAssigned)
      .filter((task) => !isTerminal(task) && task.status.state !== getDesiredState(task));
    this.#changedTasks.clear();
    for (const [nodeId, own] of Map.groupBy(tasks, (task) => task.nodeId ?? leaderId)) {
      const reports = own.map((task) => {
        const state = getDesiredState(task);
        return { taskId: task.id, state, timestamp: world.now, message: state };
      });
      world.observe({ kind: "reports", nodeId, reports });
      const { volumes } = this.#getNode(nodeId);
      const count = volumes.size;
      for (const task of own)
        for (const name of getVolumeNames(task, getTemplateNode(nodeId, undefined))) volumes.set(name, 1);
      if (volumes.size > count) world.mustRun(volumeReport(world, nodeId, [...volumes.keys()]));
    }
    return tasks.length > 0;
  }

  /** Runs all backups that are due after `ms`. Returns the number of completed backups. */
  runBackups(ms: number): number {
    const { world } = this;
    world.now += ms;
    this.#advanceBackups();
    for (let runs = this.#listActiveRuns(); runs.length > 0; runs = this.#listActiveRuns())
      for (const run of runs) {
        const { index } = world.state;
        this.#finishStep(run);
        if (world.state.index > index) this.#advanceBackups();
      }
    const isNew = ({ kind, state, endedAt }: BackupRun): boolean =>
      kind === "backup" && state === "complete" && endedAt === world.now;
    return [...world.state.backupRuns()].filter((run) => isNew(run) && run.service !== undefined).length;
  }

  stop(): void {
    this.#leader.stop();
  }

  /** Like the controller, which tries the command after every commit, and submits it only if it changes something. */
  #advanceBackups(): void {
    const draft = createDraft(this.world.state);
    advanceBackups(draft, { now: this.world.now, mint: () => asId("trial"), leaderId });
    if (draft.empty) return;
    this.world.mustRun({ kind: "advanceBackups", leaderId });
    this.#advanceBackups();
  }

  #listActiveRuns(): readonly BackupRun[] {
    return [...this.world.state.unfinishedBackupRuns()].filter(({ state }) => state === "running");
  }

  #finishStep({ id, job, nodeId = leaderId, service }: BackupRun): void {
    if (job === undefined) {
      const snapshots = this.#target.snapshots.filter(({ tags }) =>
        tags.some((tag) => tag.endsWith(`=${service?.name}`)),
      );
      this.world.mustRun({ kind: "reportSnapshots", id, result: { snapshots } });
      return;
    }
    const node = this.#getNode(nodeId);
    node.work({ id: job.id, job: job.spec } as BackupJobItem); // The node reads only these fields.
    const report = node.getReport(job.id);
    if (report !== undefined) this.world.mustRun({ kind: "reportBackupJob", id, jobId: job.id, report });
  }

  #getNode(id: NodeId): SimulatedNode {
    return assertPresent(this.#nodes.get(id), `node ${id}`);
  }
}

function getDesiredState(task: Task): "ready" | "running" | "shutdown" {
  if (!isDesiredAlive(task)) return "shutdown";
  return task.desiredState === "ready" ? "ready" : "running";
}
