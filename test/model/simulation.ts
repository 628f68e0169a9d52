import { isDeepStrictEqual } from "node:util";
import { assertPresent } from "../../base/assert.ts";
import { Assigner } from "../../manager/assign/assigner.ts";
import { adoptBackup } from "../../manager/control/cluster/restore.ts";
import { managerFeatures } from "../../manager/control/test/features.ts";
import { computeItems, flattenAssignments } from "../../manager/plan/scenario/items.ts";
import {
  joinCommand,
  nodeStatus,
  type TestLeader,
  type TestLeaderOptions,
} from "../../manager/plan/scenario/leader.ts";
import { ScenarioRunner } from "../../manager/plan/scenario/runner.ts";
import { createDraft } from "../../manager/store/draft.ts";
import { type AppliedChange, apply, restoreState, type State } from "../../manager/store/state.ts";
import { type Generation, getClaimedGeneration, isReplacedLeader } from "../../model/cluster/generation.ts";
import type { Observation } from "../../model/cluster/observation.ts";
import type { Change } from "../../model/cluster/view.ts";
import { asId, type NodeId } from "../../model/shared/id.ts";
import { isCommand } from "../../model/task/role.ts";
import { isLive } from "../../model/task/task.ts";
import { Random } from "../../raft/test/random.ts";
import { checkConverged } from "./convergence-invariants.ts";
import { checkEntry } from "./entry-invariants.ts";
import { ExtensionInvariants } from "./extension-invariants.ts";
import { FaultInvariants } from "./faults/fault-invariants.ts";
import { faultKinds, memberFaults, NodeFaults } from "./faults/node-faults.ts";
import { checkSingleWriterPerSlot } from "./fencing-invariant.ts";
import { checkIndexIsUpToDate } from "./index-invariants.ts";
import { assertInvariant } from "./invariant.ts";
import { getRows } from "./leader.ts";
import { checkMembers } from "./members/member-invariants.ts";
import { checkMinAvailable } from "./min-available-invariant.ts";
import { RebootInvariants } from "./reboots/reboot-invariants.ts";
import type { SimulatedCompose } from "./storage/simulated-compose.ts";
import { Storage } from "./storage/storage.ts";
import { toText, Worker } from "./worker.ts";

export interface SimulationOptions extends TestLeaderOptions {
  /** Whether the nodes have disks and report their volumes. Moves, backups and restricted users need this. */
  readonly hasStorage?: boolean;
  /** Collects the situations that `FaultInvariants` has checked, and the states of volume copies. */
  readonly reached?: Set<string>;
}

/**
 * Simulates a cluster from the time its first node starts until it converges. The planning cycles are real. The workers
 * are simulated, and have no Docker Engine.
 */
export class ClusterSimulation {
  readonly #script: ScenarioRunner;
  readonly #world: TestLeader;
  #assigner: Assigner;
  readonly #workers = new Map<NodeId, Worker>();
  readonly #extensions = new ExtensionInvariants();
  readonly #storage: Storage | undefined;
  readonly #faults: NodeFaults;
  readonly #faultInvariants: FaultInvariants;
  readonly #rebootInvariants: RebootInvariants;
  readonly #reached: Set<string> | undefined;
  #hasLeader = true;
  /** The last backup of the cluster state. */
  #backup: { readonly rows: readonly Change[]; readonly onRestore: (() => void) | undefined } | undefined;
  /** The cluster state in the last snapshot of the manager's disk. */
  #managerSnapshot: readonly Change[] | undefined;
  /** The state of the manager that the last recovery has replaced. */
  #replacedRows: readonly Change[] | undefined;
  readonly #followedGenerations = new Map<NodeId, Generation | undefined>();
  #entries = 0;
  /** The latest time so far. The clock may have been set back since then. */
  #latestTime = 0;

  constructor(options: SimulationOptions) {
    this.#script = new ScenarioRunner(options);
    this.#world = this.#script.world;
    this.#reached = options.reached;
    this.#assigner = new Assigner(() => this.#world.state, managerFeatures);
    this.#faults = new NodeFaults(this.#world);
    this.#faultInvariants = new FaultInvariants(this.#faults, options.reached);
    this.#rebootInvariants = new RebootInvariants(options.reached);
    this.#world.onApplied = (changes) => this.#checkEntry(changes);
    this.#storage = options.hasStorage === true ? new Storage(this.#world, options.reached) : undefined;
    this.#addWorker(asId("m1"));
  }

  /** Applies one operation if it is valid in the current state. */
  async take(template: string): Promise<void> {
    const line = this.#storage?.copies.resolve(template) ?? template;
    const [verb = "", name = "", option = ""] = line.split(" ");
    const random = new Random(Number(option || name) || 0);
    this.#world.now += 1;
    const own = this.#operationHandlers[verb];
    if (own !== undefined) await own(name, random, option);
    else if (verb === "admin" || verb === "ci") this.#storage?.users.request(line);
    else if (this.#isApplicable(verb, name, line)) this.#script.run(line);
  }

  get disposableStacks(): Set<string> {
    return assertPresent(this.#storage, "the storage").disposableStacks;
  }

  startCompose(node: string): SimulatedCompose {
    return assertPresent(this.#storage, "the storage").startCompose(asId(node));
  }

  get world(): TestLeader {
    return this.#world;
  }

  stop(): void {
    this.#storage?.stop();
  }

  /**
   * Suspends all job schedules, and runs the reachable nodes until nothing changes. Then checks the invariants of a
   * converged cluster.
   */
  async converge(): Promise<void> {
    const scheduled = [...this.#world.state.services()].filter(
      ({ runs, removedAt }) => runs && removedAt === undefined,
    );
    for (const { spec } of scheduled) this.#script.run(`update ${spec.Name} label=skein.schedule.suspend=true`);
    for (const node of [...this.#world.state.nodes()]) if (node.status.state === "unknown") this.#revive(node.id);
    await this.#wait(Math.max(0, this.#latestTime - this.#world.now));
    if (this.#faults.isAnyActive) {
      await this.#wait(61_000);
      this.#faultInvariants.checkReaction(this.#world.state);
      this.#faults.repair();
    }
    // A rebalance that another service has unblocked starts with its next periodic check.
    for (let round = 0; (await this.#runRound()) > 0 || startsRebalance(this.#world.replan()); round += 1)
      assertInvariant(round < 100, `${this.#storage?.unfinished ?? "the cluster"} never converges`);
    assertInvariant(this.#world.turn([]).changes.length === 0, "a cycle without inputs changed the state");
    this.#checkFullPlan(omitRewrites(this.#world.state, this.#world.replan()));
    this.#world.changeLeader();
    const { state } = this.#world;
    const changes = this.#world.changeLeader().changes.map(({ change }) => change);
    assertInvariant(omitRewrites(state, changes).length === 0, "a new leader changed the state");
    checkConverged(this.#world.state);
    this.#storage?.checkConverged();
    checkIndexIsUpToDate(this.#world, this.#latestTime);
    for (const worker of this.#workers.values()) this.#compare(worker);
  }

  readonly #operationHandlers: Readonly<Record<string, (name: string, random: Random, option: string) => unknown>> = {
    join: (name) => this.#join(name),
    kill: (name) => this.#kill(name),
    crash: (name) => {
      this.#kill(name);
      this.#workers.get(asId(name))?.crash();
      this.#storage?.restartNode(asId(name));
    },
    "restart-engine": (name) => this.#workers.get(asId(name))?.restartEngine(),
    reboot: (name) => this.#reboot(name, 0),
    "quiet-reboot": (name, _, ms) => this.#rebootIdleCluster(name, Number(ms)),
    revive: (name) => this.#revive(asId(name)),
    unknown: () => this.#loseSessions(),
    sync: (name) => this.#withReachableWorker(name, (worker) => this.#sync(worker)),
    "start-unreported": (name) =>
      this.#withReachableWorker(name, (worker) => {
        this.#sync(worker);
        this.#advance(worker);
      }),
    move: (name, random) => this.#advance(this.#workers.get(asId(name)), random),
    deliver: (name, random) =>
      this.#withReachableWorker(name, (worker) => this.#observe([this.#reports(worker, random)])),
    busy: (_, random) => this.#busy(random),
    fault: (_, random) => {
      for (const worker of this.#workers.values()) if (random.chance(0.4)) worker.fault(random);
      this.#observe(this.#reachableWorkers().map((worker) => this.#reports(worker, random)));
    },
    probe: (_, random) => {
      for (const worker of this.#workers.values()) worker.probe(random);
      this.#observe(this.#reachableWorkers().map((worker) => this.#reports(worker, undefined)));
    },
    work: () => this.#work(),
    wait: (ms) => this.#wait(Number(ms)),
    remove: (name) => this.#remove(asId(name)),
    delete: (name) => this.#storage?.deleteVolumes(asId(name)),
    foreign: (action) => this.#storage?.setForeignWriter(action === "start"),
    copy: (action, _, option) => this.#storage?.copies.run(action, option),
    "save-state": () => {
      this.#backup = { rows: getRows(this.#world), onRestore: this.#storage?.saveState() };
    },
    "restore-state": () => this.#restoreState(),
    snapshot: (name) => {
      this.#storage?.snapshots.take(asId(name));
      if (name === "m1") this.#managerSnapshot = getRows(this.#world);
    },
    "restore-manager": () => this.#restoreManager(),
    "replace-manager": () => this.#replaceManager(),
    "boot-replaced": (ms) => this.#bootReplacedManager(Number(ms)),
    "restore-disk": (name) => this.#restoreDisk(asId(name)),
    heal: () => this.#heal(),
    leader: () => this.#changeLeader(0),
    away: (ms) => this.#changeLeader(Number(ms)),
    leaderless: (ms, random) => this.#runWithoutLeader(Number(ms), random),
    impair: (name, _, option) =>
      this.#faults.impair(
        asId(name),
        assertPresent(
          [...faultKinds, ...memberFaults].find((kind) => kind === option),
          `the fault ${option}`,
        ),
      ),
    repair: (name) => this.#faults.repair([asId(name)]),
  };

  /** Advances the worker's containers by one random step, or else to their desired states. A hung runtime does nothing. */
  #advance(worker: Worker | undefined, random?: Random): void {
    if (worker === undefined || this.#faults.has(worker.id, "hang") || this.#faults.has(worker.id, "frozen")) return;
    if (random === undefined) worker.finish();
    else worker.move(random);
  }

  /** Containers exit and hosts reboot while there is no leader. The nodes then connect to a new leader. */
  #runWithoutLeader(ms: number, random: Random): void {
    const { state } = this.#world;
    const connected = this.#reachableWorkers();
    this.#hasLeader = false;
    for (const worker of connected) {
      const active = worker.activeTasks();
      if (random.chance(0.5)) worker.fault(random);
      else {
        worker.crash();
        this.#storage?.restartNode(worker.id);
      }
      const exited = active.filter((id) => !worker.activeTasks().includes(id));
      this.#advance(worker, random);
      for (const task of exited.flatMap((id) => state.task(id) ?? []))
        this.#faultInvariants.checkLocalRestart(state, task, worker.activeTasks().includes(task.id));
    }
    checkSingleWriterPerSlot(state, this.#workers.values());
    this.#hasLeader = true;
    this.#world.now += ms;
    this.#loseSessions();
    for (const { id } of connected) this.#revive(id);
  }

  /** Reboots a host cleanly, so that the node can still report the stops. A long reboot takes the node down. */
  async #reboot(name: string, downMs: number): Promise<void> {
    const worker = this.#reachableWorkers().find(({ id }) => id === name);
    if (worker === undefined) return;
    worker.crash();
    this.#observe([this.#reports(worker, undefined)]);
    this.#storage?.restartNode(worker.id);
    if (downMs > 0) this.#kill(name);
    await this.#wait(downMs);
    this.#revive(worker.id);
  }

  /** If nothing else is happening, every change must be a result of the reboot. */
  async #rebootIdleCluster(name: string, downMs: number): Promise<void> {
    this.#heal();
    await this.converge();
    const before = [...this.#world.state.tasks()];
    await this.#reboot(name, downMs);
    await this.#work();
    this.#rebootInvariants.checkReboot(this.#world.state, before, downMs > 0 && this.#workers.size > 1);
  }

  /** The node stays down until it is revived. The cluster state survives on the other managers. */
  #restoreDisk(id: NodeId): void {
    if (this.#storage?.snapshots.has(id) !== true) return;
    this.#kill(id);
    this.#workers.get(id)?.restoreDisk();
    this.#storage.restartNode(id);
    this.#storage.snapshots.restore(id);
  }

  /** Restores the disk of the only manager, and with it the cluster state. Nothing in that state shows the restore. */
  #restoreManager(): void {
    if (this.#managerSnapshot === undefined || this.#storage === undefined) return;
    this.#restoreDisk(asId("m1"));
    this.#storage.snapshots.isStateRestored = true;
    this.#leadWith(this.#managerSnapshot);
  }

  #leadWith(rows: readonly Change[]): void {
    this.#world.state = restoreState(rows, this.#world.state.index + 1_000_000);
    this.#assigner = new Assigner(() => this.#world.state, managerFeatures);
    this.#loseSessions();
  }

  /** Starts a new generation, which only the nodes that are up follow. */
  #replaceManager(): void {
    const connected = this.#reachableWorkers();
    this.#replacedRows = getRows(this.#world);
    this.#world.mustRun({ kind: "takeOver", nodeId: asId("m1"), manager: { raftId: 9, address: "m1" }, lost: [] });
    this.#loseSessions();
    for (const { id } of connected) this.#revive(id);
  }

  /** The replaced manager can reach every node, but not the new leader. After `ms`, it finds that leader, and stops. */
  async #bootReplacedManager(ms: number): Promise<void> {
    if (this.#replacedRows === undefined || this.#storage === undefined) return;
    const [newerRows, connected, { snapshots }] = [getRows(this.#world), this.#reachableWorkers(), this.#storage];
    const { isStateRestored } = snapshots;
    const assignments = connected.map(({ text }) => text);
    // A node that has missed the recovery runs its earlier tasks, so only the survival of the data is checked.
    snapshots.isStateRestored = true;
    this.#leadWith(this.#replacedRows);
    for (const id of this.#workers.keys()) {
      const isRejected = isReplacedLeader(getClaimedGeneration(this.#world.state), this.#followedGenerations.get(id));
      this.#reached?.add(isRejected ? "a node avoids the replaced manager" : "a node follows the replaced manager");
      if (isRejected) this.#kill(id);
      else this.#revive(id);
    }
    for (const waitMs of [61_000, ms, 61_000]) {
      await this.#work();
      await this.#wait(waitMs);
    }
    await this.#work();
    for (const [index, { id, text }] of connected.entries())
      assertInvariant(text === assignments[index], `the replaced manager changed the assignments of ${id}`);
    this.#replacedRows = undefined;
    this.#leadWith(newerRows);
    snapshots.isStateRestored = isStateRestored;
    for (const { id } of connected) this.#revive(id);
  }

  #join(name: string): void {
    const id = asId<"node">(name);
    if (this.#world.state.node(id) !== undefined) return;
    this.#script.run(`nodes ${name}`);
    this.#addWorker(id);
  }

  #addWorker(id: NodeId): void {
    const worker = new Worker(id);
    this.#workers.set(id, worker);
    this.#storage?.attach(worker);
    const { accepts } = worker;
    worker.accepts = (item) => this.#faults.getCreationError(id) === undefined && accepts(item);
    worker.onResume = (item) => this.#rebootInvariants.checkResume(this.#world.state, item, this.#workers.values());
    worker.isCutOff = () => !this.#hasLeader || this.#world.state.node(id)?.status.state === "down";
    this.#faults.report();
  }

  #kill(name: string): void {
    const exists = this.#world.state.node(asId(name)) !== undefined;
    if (exists) this.#world.observe(nodeStatus(asId(name), "down", "heartbeat failure"));
  }

  /** Removes a worker from the swarm. Its host stops all containers, and rejoins with a new ID when the cluster heals. */
  #remove(id: NodeId): void {
    if (this.#world.state.node(id)?.spec.Role !== "worker") return;
    this.#workers.get(id)?.crash();
    this.#storage?.restartNode(id);
    this.#script.run(`noderm ${id} force`);
    this.#backup = undefined; // A restored cluster would still list the node, which has lost its identity.
  }

  /**
   * Restores the last backup of the cluster state on a new manager. A decision that no node has stored yet is lost in a
   * restore, so the nodes catch up first.
   */
  async #restoreState(): Promise<void> {
    const world = this.#world;
    if (this.#backup === undefined || world.state.node(asId("m2")) !== undefined) return;
    for (const id of this.#workers.keys()) this.#revive(id);
    await this.#work();
    if (this.#storage?.isMarked !== true) return;
    this.#backup.onRestore?.();
    world.state = restoreState(this.#backup.rows, world.state.index + 1_000_000);
    this.#assigner = new Assigner(() => world.state, managerFeatures);
    const node = { ...joinCommand("m2", "manager"), availability: "drain" } as const;
    const draft = createDraft(world.state);
    adoptBackup(
      draft,
      { node, manager: { raftId: 2, address: "m2" } },
      { now: world.now, mint: world.mint, voters: [], features: managerFeatures },
    );
    apply(world.state, { index: world.state.index + 1, nowMs: world.now, changes: draft.changes() });
    this.#loseSessions();
    this.#addWorker(node.nodeId);
    for (const id of this.#workers.keys()) this.#revive(id);
  }

  /** Lets the nodes, the timers and the users act. Returns 0 if nothing has happened. */
  async #runRound(): Promise<number> {
    const count = (await this.#work()) + (await this.#wait(61_000)) + (this.#storage?.followAdvice() ?? 0);
    return count + (await this.#awaitDeadline());
  }

  #revive(id: NodeId): void {
    const worker = this.#workers.get(id);
    if (worker === undefined || this.#world.state.node(id) === undefined) return;
    worker.reconnect();
    this.#followedGenerations.set(id, getClaimedGeneration(this.#world.state));
    this.#world.observe(nodeStatus(id, "ready"));
    this.#faults.report();
  }

  /** Elects a new leader after a leaderless period. A negative period means that the new leader's clock is behind. */
  #changeLeader(afterMs: number): void {
    this.#latestTime = Math.max(this.#latestTime, this.#world.now);
    this.#world.now += afterMs;
    this.#world.changeLeader();
    this.#storage?.changeLeader();
  }

  /** Elects a new leader to which no node has connected yet. */
  #loseSessions(): void {
    this.#changeLeader(0);
    const up = [...this.#world.state.nodes()].filter((node) => node.status.state === "ready");
    this.#world.observe(...up.map(({ id }) => nodeStatus(id, "unknown")));
  }

  /**
   * Runs a few rounds of activity. In each round, all reachable workers advance their containers and send reports. Most
   * workers also receive new assignments.
   */
  async #busy(random: Random): Promise<void> {
    for (let rounds = 1 + random.below(4); rounds > 0; rounds -= 1) {
      for (const worker of this.#reachableWorkers()) {
        if (random.chance(0.8)) this.#sync(worker);
        this.#advance(worker, random);
      }
      this.#observe(this.#reachableWorkers().map((worker) => this.#reports(worker, random)));
      await this.#storage?.step(this.#reachableWorkers(), random);
    }
  }

  /** Lets all workers catch up. Returns the number of rounds in which any worker reported. */
  async #work(): Promise<number> {
    for (let round = 0; round < 40; round += 1) {
      const workers = this.#reachableWorkers();
      for (const worker of workers) {
        this.#sync(worker);
        this.#advance(worker);
      }
      const reports = workers.map((worker) => this.#reports(worker, undefined));
      if (this.#observe(reports) + ((await this.#storage?.step(workers)) ?? 0) === 0) return round;
    }
    return 40;
  }

  /** Advances the time. Returns the number of resulting entries. */
  async #wait(ms: number): Promise<number> {
    const world = this.#world;
    const until = world.now + ms;
    let entries = 0;
    for (let cycles = 0; world.wakeAt <= until; cycles += 1) {
      assertInvariant(cycles < 300, "the planner requests cycles endlessly while time passes");
      world.now = Math.max(world.now, world.wakeAt);
      if (world.turn([]).changes.length > 0) entries += 1;
    }
    world.now = until;
    return entries + ((await this.#storage?.wait(ms)) ?? 0);
  }

  /** Gives an operation that is waiting the time to reach its deadline. Returns 1 if there is such an operation. */
  async #awaitDeadline(): Promise<number> {
    if (this.#storage?.unfinished === undefined) return 0;
    await this.#wait(600_000);
    return 1;
  }

  #heal(): void {
    for (const id of this.#storage === undefined ? [] : [...this.#workers.keys()])
      if (this.#world.state.node(id) === undefined) this.#join(`${id}b`);
    for (const { id } of [...this.#world.state.nodes()]) {
      this.#revive(id);
      this.#script.run(`availability ${id} active`);
    }
  }

  #withReachableWorker(name: string, act: (worker: Worker) => void): void {
    const worker = this.#reachableWorkers().find(({ id }) => id === name);
    if (worker !== undefined) act(worker);
  }

  #reachableWorkers(): readonly Worker[] {
    return [...this.#workers.values()].filter(({ id }) => this.#world.state.node(id)?.status.state === "ready");
  }

  #sync(worker: Worker): void {
    const desired = this.#assigner.getAssignments(worker.id);
    if (desired === undefined) return;
    worker.take(desired);
    assertInvariant(worker.text === toText(flattenAssignments(desired)), `${worker.id} has the wrong assignments`);
  }

  #reports(worker: Worker, random: Random | undefined): Observation & { kind: "reports" } {
    return { kind: "reports", nodeId: worker.id, reports: this.#faults.addErrors(worker.id, worker.deliver(random)) };
  }

  #observe(all: readonly (Observation & { kind: "reports" })[]): number {
    const some = all.filter(({ reports }) => reports.length > 0);
    this.#world.now += 1; // Advance the clock, so that a report always arrives at least one millisecond after the change that caused it.
    if (some.length > 0) this.#world.observe(...some);
    return some.length;
  }

  /** Checks that a worker's incrementally updated assignments match the assignments computed from scratch. */
  #compare(worker: Worker): void {
    if (this.#world.state.node(worker.id)?.status.state !== "ready") return;
    this.#sync(worker);
    assertInvariant(
      worker.text === toText(computeItems(this.#world.state, worker.id)),
      `the assignments of ${worker.id} differ from a full recomputation`,
    );
  }

  #checkEntry(changes: readonly AppliedChange[]): void {
    this.#assigner.onCommit(changes);
    checkEntry(this.#world, changes);
    this.#faultInvariants.checkEntry(this.#world.state, changes);
    checkMinAvailable(this.#world.state, changes);
    checkMembers(this.#world.state, changes, this.#reached);
    // The storage invariants replace the rule that a slot never leaves its node.
    if (this.#storage === undefined) this.#extensions.check(this.#world, changes);
    else this.#storage.checkEntry(changes);
    checkSingleWriterPerSlot(this.#world.state, this.#workers.values());
    this.#entries += 1;
    if (this.#entries % 7 !== 0) return;
    checkIndexIsUpToDate(this.#world, this.#latestTime);
    if (this.#world.wakeAt > this.#world.now) this.#checkFullPlanExceptRebalance();
  }

  /** Checks that planning the whole cluster from scratch, with an empty cache, changes nothing. */
  #checkFullPlan(more: readonly Change[]): void {
    assertInvariant(
      more.length === 0,
      `a full plan found further changes: ${more.map(({ table, id }) => `${table} ${id}`).join(", ")}`,
    );
  }

  /**
   * Like `#checkFullPlan`, but can be used while operations are in progress. It allows changes from automatic
   * rebalancing, which may start up to a minute after other services have freed capacity.
   */
  #checkFullPlanExceptRebalance(): void {
    const changes = this.#world.replan();
    const waiting = changes.filter((change) => this.#keepsWaiting(change));
    // The status of a held update repeats the error of its task.
    const owners = waiting.flatMap(({ table, row }) =>
      table === "task" && row && isCommand(row) ? [row.serviceId] : [],
    );
    const more = changes.filter((change) => !waiting.includes(change) && !owners.some((id) => id === change.id));
    if (!startsRebalance(more)) this.#checkFullPlan(more);
  }

  /**
   * A task that waits for its volume is evaluated again only when it might fit somewhere. Until then, the node and the
   * advice in its error may lag behind.
   */
  #keepsWaiting({ table, row }: Change): boolean {
    if (table !== "task" || row === undefined) return false;
    const stored = this.#world.state.task(row.id);
    const blocked = stored?.status.blocked;
    const waitsForVolume = row.homeId !== undefined || (blocked?.kind === "noNode" && blocked.filters.length === 0);
    return waitsForVolume && [row, stored].every((task) => task?.status.state === "pending" && isLive(task));
  }

  /** Returns false for operations on objects that do not exist. The scenario files already test such operations. */
  #isApplicable(verb: string, name: string, line: string): boolean {
    const { state } = this.#world;
    const networks = ["front", "back"].filter((network) => line.includes(network));
    const areThere = networks.every((network) => state.networkByName(network) !== undefined);
    switch (verb) {
      case "history":
        return true;
      case "network":
        return !areThere;
      case "netrm":
        return areThere;
      case "create":
        return state.serviceByName(name) === undefined && areThere;
      case "scale":
        return state.serviceByName(name)?.spec.Mode.Replicated !== undefined;
      case "update":
      case "rollback":
      case "rollbackto":
      case "stop":
      case "start":
      case "restart":
      case "rebalance":
      case "rm":
        return state.serviceByName(name) !== undefined && areThere;
      default:
        return state.node(asId(name)) !== undefined;
    }
  }
}

/** A full plan releases the claim of a pending task on a volume copy, and then makes the same claim again. */
function omitRewrites(state: State, changes: readonly Change[]): readonly Change[] {
  return changes.filter(({ table, row }) => {
    if (table !== "task" || row?.homeId === undefined || row.status.state !== "pending") return true;
    return !isDeepStrictEqual({ ...row, meta: undefined }, { ...state.task(row.id), meta: undefined });
  });
}

function startsRebalance(changes: readonly Change[]): boolean {
  return changes.some(({ table, row }) => table === "service" && row?.rebalance?.state === "running");
}
