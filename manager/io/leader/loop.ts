import { assert } from "../../../base/assert.ts";
import type { Clock, Instant, Random } from "../../../base/clock.ts";
import { never } from "../../../base/clock.ts";
import { runInSlices } from "../../../base/io/slices.ts";
import type { Pausable } from "../../../base/pausable.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import type { Observation } from "../../../model/cluster/observation.ts";
import { getActiveUnlockKeys } from "../../../model/cluster/unlock-keys.ts";
import { getHostname } from "../../../model/node/description.ts";
import { type Node, restartingMessage } from "../../../model/node/node.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { type Id, idFromBytes, type NodeId } from "../../../model/shared/id.ts";
import { limits, times } from "../../../model/shared/limit.ts";
import { RaftError } from "../../../raft/io/errors.ts";
import type { RaftNode } from "../../../raft/io/types.ts";
import type { Context } from "../../control/context.ts";
import { isPreparable } from "../../control/control.ts";
import type { ManagerFeature } from "../../features/feature.ts";
import { encodeEntry } from "../../store/codec.ts";
import { createDraft, type Draft } from "../../store/draft.ts";
import type { State } from "../../store/state.ts";
import { findCertificateProblem } from "../certificates/site-certificate.ts";
import { getVoters } from "../membership/reconcile.ts";
import type { Store } from "../store.ts";
import { type ClockChange, LeaderClock } from "./clock.ts";
import { applyClockChange } from "./clock-change.ts";
import { Leases } from "./leases.ts";
import { Notifier } from "./notifier.ts";
import { IncrementalPlanner } from "./planning.ts";
import { type Input, type Outcome, type PlanningCycle, runPlanningCycle } from "./planning-cycle.ts";
import { type Preparation, Preparer } from "./preparer.ts";
import { ReconnectGrace } from "./reconnect-grace.ts";
import { Slowness } from "./slowness.ts";
import { splitReports } from "./split-reports.ts";

export interface LoopOptions {
  readonly store: Store;
  readonly features: readonly ManagerFeature[];
  readonly raft: Pick<RaftNode, "propose" | "readIndex" | "status">;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: (message: string, fields: Record<string, unknown>, level?: "warn" | "error") => void;
  /** How long the swarm had no leader before this election, or Infinity if unknown. */
  readonly leaderlessMs: number;
  /** Returns the fraction of time that this process was busy since the last call. */
  readonly load: () => number;
  /** Called when a node's heartbeat times out. */
  readonly onExpired: (node: NodeId) => void;
  /** Called once the state includes everything that previous leaders committed. */
  readonly onCaughtUp?: () => void;
  /** Called when the stored times have moved back with the clock. The times in memory are then outdated. */
  readonly onClockSetBack?: () => void;
  /** Called before the loop follows a jump of the clock. It may stop the loop. */
  readonly confirmClock?: () => Promise<void>;
}

interface QueuedInput {
  readonly input: Input;
  readonly resolve: (result: CommandResult) => void;
  readonly reject: (error: unknown) => void;
  /**
   * True if the caller has aborted its request. An aborted input is dropped, unless a planning cycle has already
   * applied it.
   */
  isAborted: boolean;
  readonly isOwn: boolean;
}

/**
 * The leader's main loop. It runs from the election until leadership is lost. Each planning cycle takes all queued
 * inputs and proposes one Raft entry.
 */
export class LeaderLoop {
  readonly #options: LoopOptions;
  readonly #planner = new IncrementalPlanner();
  readonly #leases = new Leases();
  readonly #slowness = new Slowness();
  /**
   * Tracks the nodes that have not yet reconnected after the leader change. Empty until this leader has applied all
   * earlier entries.
   */
  #reconnectGrace = new ReconnectGrace([], { now: 0, timeoutMs: 0, quietMs: 0, graceMs: 0, timeoutMsMax: 0 });
  readonly #notifier = new Notifier();
  readonly #shutdown = new AbortController();
  readonly #preparer: Preparer;
  #queue: QueuedInput[] = [];
  #wakeAt: Instant = 0;
  #stallCheckAt = 0;
  #isCaughtUp = false;
  #time: LeaderClock;

  constructor(options: LoopOptions) {
    this.#options = options;
    this.#time = this.#createClock(0);
    this.#preparer = new Preparer({
      store: options.store,
      createContext: () => ({ ...this.#createContext(this.now()), auditId: this.#generateId() }),
      now: () => options.clock.monotonic(),
      shutdown: this.#shutdown.signal,
    });
  }

  /** Runs until `stop` is called. Rejects on a fatal error. */
  async run(): Promise<void> {
    const { raft, clock } = this.#options;
    try {
      // Apply everything that previous leaders committed before making the first decision.
      await raft.readIndex({ signal: this.#shutdown.signal });
    } catch (error) {
      // Leadership was lost before the loop started. The Leader that owns this loop will call `stop`.
      if (error instanceof RaftError || this.#shutdown.signal.aborted) return;
      throw error;
    }
    if (this.#shutdown.signal.aborted) return;
    this.#time = this.#createClock(getLastWriteTime(this.#options.store.state));
    this.#startReconnectGrace();
    this.#isCaughtUp = true;
    this.#options.onCaughtUp?.();
    this.#stallCheckAt = clock.monotonic();
    const stallTimer = setInterval(() => this.#detectStall(), stallCheckMs);
    this.#shutdown.signal.addEventListener("abort", () => clearInterval(stallTimer), { once: true });
    while (!this.#shutdown.signal.aborted) {
      const now = this.#time.now();
      const [clockChange] = this.#time.changes;
      if (clockChange !== undefined) {
        if (this.#options.confirmClock !== undefined) await this.#options.confirmClock();
        if (!this.#shutdown.signal.aborted) await this.#commitClockChange(clockChange);
        continue;
      }
      this.#expireNodes();
      const dequeuedInputs = this.#dequeueInputs();
      if (dequeuedInputs.length > 0 || this.#wakeAt <= now) await this.#runCycle(dequeuedInputs, now);
      else await this.#sleep();
    }
  }

  /** Call when leadership is lost or the process shuts down. Rejects all queued inputs. */
  stop(): void {
    this.#shutdown.abort();
    for (const waiting of this.#queue.splice(0)) waiting.reject(new SkeinError("NO_LEADER", {}));
  }

  /** Resolves when the command is committed. Throws SkeinError, or the signal's reason. */
  submit(command: Command, signal: AbortSignal): Promise<CommandResult> {
    const enqueue = (preparation?: Preparation): Promise<CommandResult> =>
      this.#enqueue({ kind: "command", command, signal, ...(preparation && { preparation }) }, signal);
    // A preparation must see every write that was acknowledged before the request.
    if (!this.#isCaughtUp || !isPreparable(command, this.#options)) return enqueue();
    return this.#preparer.submit({ command, signal, enqueue });
  }

  /**
   * Submits an observation, such as a status report or a heartbeat timeout. Resolves when the resulting changes are
   * committed. Throws SkeinError.
   */
  async observe(observation: Observation): Promise<void> {
    const parts = splitReports(this.#options.store.state, observation);
    await Promise.all(parts.map((part) => this.#enqueue({ kind: "observation", observation: part }, undefined)));
  }

  /** Records a heartbeat from the node. The node's next heartbeat is due after `periodMs`. */
  recordHeartbeat(node: NodeId, periodMs: number): void {
    const now = this.#options.clock.monotonic();
    this.#leases.recordHeartbeat(node, now, periodMs);
    this.#reconnectGrace.markReconnected(node, now);
  }

  /**
   * Starts a lease for a node that has just received a certificate. The timeout is long, because a new manager must
   * join Raft before it opens its first session.
   */
  expect(node: NodeId): void {
    this.#leases.renew(node, this.#options.clock.monotonic() + firstSessionTimeoutMs);
  }

  /** Returns the current time as a planning cycle would see it. */
  now(): Instant {
    const now = this.#time.now();
    if (this.#time.changes.length > 0) this.#notifier.notify();
    return now;
  }

  /** Whether the time has jumped, and the state does not reflect that yet. Nothing may be planned until it does. */
  hasUnrecordedClockChange(): boolean {
    this.now();
    return this.#time.changes.length > 0;
  }

  /** Whether the wall clock is so far behind that the leader continues from the stored time. */
  ignoresWallClock(): boolean {
    this.now();
    return this.#time.ignoresWallClock;
  }

  /** Recomputes the time of the next planning cycle. */
  wake(): void {
    this.#notifier.notify();
  }

  /** False until all entries from previous leaders are applied. Until then, the state may be stale. */
  get isCaughtUp(): boolean {
    return this.#isCaughtUp;
  }

  /**
   * The heartbeat period. It comes from the swarm spec, but is increased in large clusters and on a CPU-starved
   * leader.
   */
  get heartbeatMs(): number {
    const { state } = this.#options.store;
    const nanos = state.cluster()?.spec.Dispatcher.HeartbeatPeriod ?? 0;
    const configuredMs = nanos > 0 ? nanos / 1_000_000 : times.heartbeatMs;
    const starvedMs = Math.min(configuredMs, times.heartbeatMs) * this.#slowness.factor;
    return Math.max(configuredMs, starvedMs, state.count("node") * times.heartbeatMsPerNode);
  }

  /** The period over which nodes spread their reconnects when all sessions are lost at once. */
  get spreadMs(): number {
    const nodes = this.#options.store.state.count("node");
    return nodes * times.spreadMsPerNode + Math.max(0, nodes - 1_000) * times.spreadMsPerExtraNode;
  }

  /**
   * Sets the state of every node to "unknown", except for nodes that are down. Each node becomes ready again when it
   * connects to this leader.
   */
  #startReconnectGrace(): void {
    const { store, clock } = this.#options;
    const unknownStatusInputs: QueuedInput[] = [];
    const expectedNodeIds: NodeId[] = [];
    let needsLongerGrace = this.#options.leaderlessMs > times.leaderlessBackoffAfterMs;
    for (const { id, status } of store.state.nodes()) {
      if (status?.state === "down") continue; // The row of a quarantined node may be corrupt.
      const isNew = status?.address === "";
      // Do not replace the lease of a node that has already connected to this leader.
      if (isNew && !this.#leases.has(id)) this.expect(id);
      if (!this.#leases.has(id)) expectedNodeIds.push(id);
      // Allow a longer grace period if a node is already in the "unknown" state, because that node never connected to
      // the previous leader either.
      if (status?.state === "unknown" && !isNew) needsLongerGrace = true;
      if (status?.state === "unknown") continue;
      const message = 'Node moved to "unknown" state due to leadership change in cluster';
      unknownStatusInputs.push(createInternalInput({ kind: "nodeStatus", nodeId: id, state: "unknown", message }));
    }
    const periodMs = this.heartbeatMs * (needsLongerGrace ? times.lateLeaderGraceFactor : 1);
    // A leader that restarts needs as much time as any other node, but its lease was lost with its leadership.
    const isAnyRestarting = expectedNodeIds.some((id) => store.state.node(id)?.status?.message === restartingMessage);
    const timeoutMs = Math.max(periodMs, isAnyRestarting ? times.restartingHeartbeatMs : 0) * times.heartbeatGrace;
    const maxTimeoutMs = timeoutMs * times.reconnectGraceFactorMax;
    const now = clock.monotonic();
    const [quietMs, graceMs] = [this.heartbeatMs, this.heartbeatMs * times.heartbeatGrace];
    this.#reconnectGrace = new ReconnectGrace(expectedNodeIds, {
      now,
      timeoutMs,
      timeoutMsMax: maxTimeoutMs,
      quietMs,
      graceMs,
    });
    // Put the updates to the "unknown" state at the front of the queue, so that they cannot overwrite a "ready" report.
    // A node that has already connected sends that report only once.
    this.#queue.unshift(...unknownStatusInputs);
  }

  /**
   * Detects event loop stalls. After a stall, all leases are extended, because the heartbeats that were sent during the
   * stall have not been read yet.
   */
  #detectStall(): void {
    const now = this.#options.clock.monotonic();
    const lateMs = now - this.#stallCheckAt - stallCheckMs;
    const previousPeriodMs = this.heartbeatMs;
    this.#slowness.record(lateMs, now);
    // A longer period also applies to the current leases, because their nodes may already be reconnecting.
    const addedGraceMs = Math.max(0, this.heartbeatMs - previousPeriodMs) * times.heartbeatGrace;
    const extensionMs = (lateMs > previousPeriodMs / 2 ? lateMs : 0) + addedGraceMs;
    if (extensionMs > 0) {
      this.#leases.postpone(extensionMs);
      this.#reconnectGrace.postpone(extensionMs);
    }
    this.#stallCheckAt = now;
    if (this.#options.load() > busyThreshold) this.#reconnectGrace.markBusy(now);
  }

  #expireNodes(): void {
    if (this.#options.clock.monotonic() - this.#stallCheckAt > 2 * stallCheckMs) this.#detectStall();
    const now = this.#options.clock.monotonic();
    const expiredNodeIds = now < this.#reconnectGrace.suppressExpiryUntil ? [] : this.#leases.takeExpired(now);
    for (const node of [...expiredNodeIds, ...this.#reconnectGrace.takeMissing(now)]) {
      const row = this.#options.store.state.node(node);
      if (row === undefined || row.status?.state === "down") continue;
      const stateSuffix = row.status?.state === "unknown" ? ' for node in "unknown" state' : "";
      const message = `heartbeat failure${stateSuffix}${this.#getUnlockHint(row)}`;
      this.#push({ kind: "nodeStatus", nodeId: node, state: "down", message });
      this.#options.log("marking node as down", { node, hostname: getHostname(row) });
      this.#options.onExpired(node);
    }
  }

  /**
   * Returns a hint that the manager may be locked by autolock. The leader adds this hint because a locked manager
   * cannot report its own state.
   */
  #getUnlockHint({ manager }: Node): string {
    const cluster = this.#options.store.state.cluster();
    if (manager === undefined || cluster === undefined || getActiveUnlockKeys(cluster).length === 0) return "";
    return ": if this manager was restarted, run `docker swarm unlock` on it";
  }

  /** Commits one entry of the change. No input is processed until the change is complete. */
  async #commitClockChange(change: ClockChange): Promise<void> {
    const { store, log, onClockSetBack } = this.#options;
    const draft = createDraft(store.state);
    const isComplete = applyClockChange(draft, change);
    const [nowMs, changes] = [change.to, draft.changes()];
    try {
      if (changes.length > 0) await this.#commit({ bytes: encodeEntry(nowMs, changes), nowMs, changes }, []);
    } catch (error) {
      toProposalError(error);
      await this.#notifier.wait(20, this.#shutdown.signal);
      return;
    }
    if (!isComplete) return;
    this.#time.changes.shift();
    this.#planner.markLost();
    this.#wakeAt = 0;
    if (change.to > change.from) return;
    log("the clock was set back; recomputed the stored times", { byMs: change.from - change.to }, "warn");
    onClockSetBack?.();
  }

  #dequeueInputs(): readonly QueuedInput[] {
    return this.#queue.splice(0, limits.cycleInputsMax).filter((queued) => !queued.isAborted);
  }

  async #runCycle(dequeuedInputs: readonly QueuedInput[], now: Instant): Promise<void> {
    const { store, log } = this.#options;
    const inputs = dequeuedInputs.map(({ input }) => input);
    const plan = (draft: Draft): Pausable<Instant> => this.#planner.plan(draft, { now, mint: this.#generateId });
    const work = runPlanningCycle(store.state, inputs, {
      context: this.#createContext(now),
      plan,
      quarantine: (error) => {
        for (const message of this.#planner.quarantine(error, now)) log(message, { stack: getStack(error) }, "error");
      },
      onInternalError: (error) => log(error.message, { stack: getStack(error) }, "error"),
    });
    const cycle = await this.#computeCycle(work);
    if (cycle === undefined) {
      this.#planner.markLost();
      this.#queue.unshift(...dequeuedInputs);
      if (this.#shutdown.signal.aborted) this.stop();
      return;
    }
    const processedInputs = dequeuedInputs.slice(0, cycle.outcomes.length);
    this.#queue.unshift(...dequeuedInputs.slice(processedInputs.length));
    // Prevents a busy loop when a plan requests an immediate wake-up but changes nothing.
    this.#wakeAt = cycle.entry === undefined ? Math.max(cycle.wakeAt, now + 10) : cycle.wakeAt;
    try {
      await this.#commit(cycle.entry, inputs);
      this.#planner.markCommitted();
      for (const [at, queued] of processedInputs.entries()) respond(queued, cycle.outcomes[at]);
    } catch (error) {
      this.#planner.markLost();
      const failure = toProposalError(error);
      // Requeue the events that the leader generated itself, such as heartbeat timeouts, because no node will send them
      // again.
      this.#queue.unshift(...processedInputs.filter(({ isOwn }) => isOwn));
      if (failure.code === "OUTCOME_UNKNOWN") this.#respondWhenResolved(processedInputs, cycle, failure);
      else for (const queued of processedInputs) queued.reject(failure);
      if (!this.#shutdown.signal.aborted) await this.#notifier.wait(20, this.#shutdown.signal);
    }
  }

  /**
   * Pauses a long cycle, so that heartbeats and reads are served. The cycle stays atomic, because this loop is the only
   * writer. Returns undefined if the leadership has ended during a pause, or if Raft has changed the state.
   */
  async #computeCycle(work: Pausable<PlanningCycle>): Promise<PlanningCycle | undefined> {
    const { store, clock } = this.#options;
    const [state, { index }] = [store.state, store.state];
    const isOutdated = (): boolean => this.#shutdown.signal.aborted || store.state !== state || state.index !== index;
    const onResume = (): void => {
      if (isOutdated()) throw new SkeinError("NO_LEADER", {});
    };
    try {
      const cycle = await runInSlices(work, { now: () => clock.monotonic(), onResume });
      return isOutdated() ? undefined : cycle;
    } catch (error) {
      if (error instanceof SkeinError && isOutdated()) return undefined;
      throw error;
    }
  }

  /**
   * Handles the loss of leadership while an entry is pending. The next leader may still commit the entry, so the
   * pending commands get their responses once the outcome is known.
   */
  #respondWhenResolved(
    processedInputs: readonly QueuedInput[],
    { entry, outcomes }: PlanningCycle,
    failure: SkeinError,
  ): void {
    const isCommand = ({ input }: QueuedInput): boolean => input.kind === "command";
    for (const queued of processedInputs) if (!isCommand(queued)) queued.reject(failure);
    void (entry === undefined ? Promise.resolve("lost") : this.#options.store.proposalOutcome()).then(
      (proposalOutcome) => {
        for (const [at, queued] of processedInputs.entries()) {
          if (!isCommand(queued)) continue;
          if (proposalOutcome === "committed") respond(queued, outcomes[at]);
          else queued.reject(proposalOutcome === "lost" ? new SkeinError("NO_LEADER", {}) : failure);
        }
      },
    );
  }

  /**
   * Commits the entry. If a command changed nothing and there is no entry, this method only confirms that this manager
   * is still the leader.
   */
  async #commit(entry: PlanningCycle["entry"], inputs: readonly Input[]): Promise<void> {
    const { raft, store } = this.#options;
    if (entry !== undefined) {
      store.propose(entry);
      await raft.propose(entry.bytes);
    } else if (inputs.some(({ kind }) => kind === "command")) await raft.readIndex();
  }

  async #sleep(): Promise<void> {
    const { clock } = this.#options;
    const msUntilWake = this.#wakeAt === never ? never : this.#wakeAt - this.now();
    const expiresAt = Math.max(this.#leases.next, this.#reconnectGrace.suppressExpiryUntil);
    const msUntilExpiry = Math.min(expiresAt, this.#reconnectGrace.next) - clock.monotonic();
    await this.#notifier.wait(Math.min(msUntilWake, msUntilExpiry), this.#shutdown.signal);
  }

  #enqueue(input: Input, signal: AbortSignal | undefined): Promise<CommandResult> {
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    if (this.#shutdown.signal.aborted) return Promise.reject(new SkeinError("NO_LEADER", {}));
    if (this.#queue.length >= limits.inboxMax) {
      return Promise.reject(
        new SkeinError("BUSY", { queue: "the leader's request queue", limit: String(limits.inboxMax) }),
      );
    }
    const { promise, resolve, reject } = Promise.withResolvers<CommandResult>();
    const queued: QueuedInput = { input, resolve, reject, isAborted: false, isOwn: false };
    this.#queue.push(queued);
    this.#notifier.notify();
    if (signal === undefined) return promise;
    const abort = (): void => {
      queued.isAborted = true;
      reject(signal.reason);
    };
    signal.addEventListener("abort", abort, { once: true });
    return promise.finally(() => signal.removeEventListener("abort", abort));
  }

  #push(observation: Observation): void {
    this.#queue.push(createInternalInput(observation));
  }

  #createContext(now: Instant): Context {
    return {
      now,
      mint: this.#generateId,
      voters: getVoters(this.#options.raft.status()),
      features: this.#options.features,
      findCertificateProblem,
    };
  }

  #createClock(atLeast: Instant): LeaderClock {
    const { clock, log, store } = this.#options;
    return new LeaderClock(
      clock,
      atLeast,
      (behindMs) => log("this host's clock is behind the swarm's clock", { behindMs }, "warn"),
      () => store.state.cluster()?.clockJumps ?? [],
    );
  }

  readonly #generateId = <Kind extends string>(): Id<Kind> => idFromBytes<Kind>(this.#options.random.bytes(25));
}

const stallCheckMs = 250;
/**
 * The load threshold for detecting a stall. If this process was busy for more than this fraction of the check interval,
 * it may have unread heartbeats.
 */
const busyThreshold = 0.9;
const firstSessionTimeoutMs = 30_000;

/** Returns the latest update time of the cluster, or of any node, service or task. */
function getLastWriteTime(state: State): Instant {
  let last = state.cluster()?.meta.updatedAt ?? 0;
  for (const rows of [state.nodes(), state.services(), state.tasks()]) {
    for (const { meta } of rows) last = Math.max(last, meta.updatedAt);
  }
  return last;
}

/** Returns the stack trace of the underlying error. */
function getStack({ cause, stack }: Error): string | undefined {
  return cause instanceof Error ? cause.stack : stack;
}

/** Creates a queue entry for an event that the leader generated itself. No caller is waiting for its result. */
function createInternalInput(observation: Observation): QueuedInput {
  const noop = (): void => undefined;
  return { input: { kind: "observation", observation }, resolve: noop, reject: noop, isAborted: false, isOwn: true };
}

function respond(queued: QueuedInput, outcome: Outcome | undefined): void {
  assert(outcome !== undefined, "every processed input must have an outcome");
  if (outcome.kind === "done") queued.resolve(outcome.result);
  else queued.reject(outcome.error);
}

/**
 * Converts the error of a failed proposal into an error for callers. An error that does not come from Raft indicates a
 * bug and is fatal.
 */
function toProposalError(error: unknown): SkeinError {
  if (!(error instanceof RaftError)) throw error;
  switch (error.code) {
    case "NOT_LEADER":
    case "DISK_FULL": // Nothing was written and this manager will step down, so report that there is no leader.
      return new SkeinError("NO_LEADER", {}, error);
    case "QUEUE_FULL":
      return new SkeinError("BUSY", { queue: "the Raft proposal queue", limit: "too many pending changes" }, error);
    case "PROPOSAL_TOO_LARGE":
      return new SkeinError("INVALID", { reason: "the change is too large for one Raft log entry" }, error);
    default:
      return new SkeinError("OUTCOME_UNKNOWN", {}, error);
  }
}
