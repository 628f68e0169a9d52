import { assertPresent } from "../../../base/assert.ts";
import { backoffDelay, withJitter } from "../../../base/backoff.ts";
import { type Clock, type MonotonicTime, never, type Random } from "../../../base/clock.ts";
import { omit } from "../../../base/collections.ts";
import { EngineError, isEngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { mountsData } from "../../../model/service/mount-kind.ts";
import { precondition, SkeinError } from "../../../model/shared/error.ts";
import type { TaskId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import type { TaskItem, TaskReport } from "../../../model/task/assignment.ts";
import { taskStates } from "../../../model/task/task.ts";
import { hasDataMounts } from "../../../model/volume/data-mount.ts";
import type { AwaitedPorts } from "../../awaited-ports.ts";
import type { Engine } from "../../engine/engine.ts";
import { respondsToPing } from "../../engine/engine.ts";
import { getProbePorts, recordProbe, restoreProbe } from "../../health-probe.ts";
import { listNewHostPorts } from "../../host-ports.ts";
import { addRestart, isSameReplica, type LocalReport, mustWaitForRestarted } from "../../local-restart.ts";
import { withClosingTime } from "../../route-readiness.ts";
import {
  buildFailureReport,
  buildInterruptionReport,
  buildRestartReport,
  dataPlaneTimeoutMs,
  getNextStep,
  getStopProgressAfterFailedSignal,
  type NewReport,
  type Step,
  type StopProgress,
  type TaskContext,
} from "../../step.ts";
import { ignoresStopSignal } from "../../stop-signal.ts";
import { buildPullReport } from "../images/report.ts";
import type { Log } from "../log.ts";
import type { DataPlaneSync } from "../network/data-plane-sync.ts";
import { VolumeInUseError } from "../volumes/manager.ts";
import { OtherWriterError } from "../volumes/writers.ts";
import type { ContainerActions } from "./actions.ts";
import { CheckRunner, type CheckRunnerOptions } from "./check-runner.ts";
import { findClosedPorts, isContainerListening, type OpenPortLister, waitUntilListening } from "./listening.ts";
import { type RuntimeMonitor, StartTimeoutError } from "./runtime-monitor.ts";
import { Semaphore } from "./semaphore.ts";
import { isNodeJs, lacksSignalHandler } from "./signal-handler.ts";
import { TaskRecord } from "./task-record.ts";

export interface ExecutorOptions extends CheckRunnerOptions {
  readonly engine: Engine;
  readonly actions: ContainerActions;
  readonly dataPlaneSync: DataPlaneSync;
  readonly runtime: RuntimeMonitor;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly signal: AbortSignal;
  /** The procfs mount point, normally "/proc". */
  readonly processes: string;
  readonly openPorts: OpenPortLister | undefined;
  onReport(report: TaskReport, previous: TaskReport | undefined): void;
  /** See `SavedState.engineRun`. */
  readonly engineRun: string | undefined;
  /** See `TaskContext.hasLeader`. */
  hasLeader(): boolean;
  getFullDisk(): TaskContext["fullDisk"];
  /** Resolves when the node has everything from the leader that it needs to resume the task. */
  beforeResume(task: TaskItem, signal: AbortSignal): Promise<void>;
  beforeRemove(record: TaskRecord): Promise<unknown>;
  /** Called when the task has been completely removed from this node. */
  onForget(id: TaskId): void;
}

type EngineAction = Exclude<Step, { readonly do: "report" | "note" | "wait" | "forget" }>;

const retryMs = { first: 100, max: 5_000 } as const;
const failuresBeforeWarning = 5;

/**
 * Runs the actions that getNextStep() chooses for each task. Each task runs one action at a time. At most
 * `workerParallelMax` containers can be starting at once, and as many again can be stopping. getNextStep() is called
 * again whenever a task's assignment, container or data plane state changes.
 */
export class Executor {
  readonly #options: ExecutorOptions;
  readonly #checks: CheckRunner;
  readonly #records = new Map<TaskId, TaskRecord>();
  /**
   * Starting and stopping use separate semaphores, so that stopping a container never has to wait for other containers
   * to start.
   */
  readonly #semaphores = {
    starting: new Semaphore(limits.workerParallelMax),
    stopping: new Semaphore(limits.workerParallelMax),
  };
  readonly #pendingActions = new Set<Promise<void>>();
  /**
   * False until the engine's containers have been listed once. No task is processed before then. Otherwise the executor
   * could create a duplicate of a container that it has not discovered yet.
   */
  #open = false;
  #leaderlessSince: MonotonicTime | undefined;
  #engineRun: string | undefined;
  #isEngineSuspect = false;

  constructor(options: ExecutorOptions) {
    this.#options = options;
    this.#checks = new CheckRunner(options, (record) => this.advance(record));
    this.#engineRun = options.engineRun;
  }

  get records(): ReadonlyMap<TaskId, TaskRecord> {
    return this.#records;
  }

  record(id: TaskId): TaskRecord {
    const existingRecord = this.#records.get(id);
    if (existingRecord !== undefined) return existingRecord;
    const record = new TaskRecord(id, this.#options.engine, this.#options.log, () => this.#hasEngineStopped());
    this.#records.set(id, record);
    return record;
  }

  get isOpen(): boolean {
    return this.#open;
  }

  /** The number of containers that are being created or started. */
  get starting(): number {
    return this.#semaphores.starting.inUse;
  }

  get engineRun(): string | undefined {
    return this.#engineRun;
  }

  /** Starts processing tasks. Called whenever the engine's containers have been listed. */
  open(engineRun: string): void {
    this.#open = true;
    const isNewRun = engineRun !== this.#engineRun;
    this.#engineRun = engineRun;
    for (const record of this.#records.values()) {
      if (isNewRun) record.retryAt = 0;
      this.advance(record);
    }
  }

  /** Processes the interrupted tasks at once. Called when the leader has sent its assignments. */
  advanceInterruptedTasks(): void {
    for (const record of this.#records.values()) {
      if (record.context.report?.awaitsResume !== true) continue;
      record.retryAt = 0;
      this.advance(record);
    }
  }

  /** Whether the engine is shutting down, or has done so since the containers were last checked. */
  async #hasEngineStopped(): Promise<boolean> {
    const lastRun = this.#engineRun;
    try {
      const run = await this.#options.engine.identifyRun();
      this.#isEngineSuspect = lastRun !== undefined && run !== lastRun;
    } catch (error) {
      this.#isEngineSuspect = isEngineError(error, "away");
    }
    return this.#isEngineSuspect;
  }

  /** While the node has no leader, the executor restarts terminated tasks itself. */
  setLeaderless(isLeaderless: boolean): void {
    this.#leaderlessSince = isLeaderless ? this.#options.clock.monotonic() : undefined;
    if (isLeaderless) for (const record of this.#records.values()) this.advance(record);
    else this.advanceInterruptedTasks();
  }

  /** Processes the tasks whose assignments changed after the given version. Called after the data plane has changed. */
  advanceTasksChangedAfter(version: number): void {
    for (const record of this.#records.values()) if (record.version > version) this.advance(record);
  }

  /** Runs the task's next steps until the task has to wait. */
  advance(record: TaskRecord): void {
    const { clock, signal } = this.#options;
    if (!this.#open || signal.aborted) return;
    this.#checks.update(record);
    if (record.abortController !== undefined) {
      // If the task should no longer run, abort its current action. An image pull is canceled immediately. A request to
      // start the container is abandoned only after it has been pending for a long time. The engine may still complete
      // an abandoned request.
      if (record.context.isUnassigned || isShuttingDown(record.context.item))
        record.abortController.abort(new Error("the task should no longer be running"));
      return;
    }
    record.cancelTimer();
    let next = this.#getNextStep(record);
    while (next.do === "report" || next.do === "note") {
      if (next.do === "report") this.report(next.report);
      else record.update({ stop: next.stop });
      next = this.#getNextStep(record);
    }
    if ("restartRefusal" in next) this.#logRestartRefusal(record, next.restartRefusal);
    if (next.do === "forget") this.#forget(record);
    else if (next.do === "wait") this.#sleep(record, next.until);
    else if (clock.monotonic() < record.retryAt) this.#sleep(record, record.retryAt);
    else this.#startAction(record, next);
  }

  report(newReport: NewReport): void {
    const report = { ...newReport, timestamp: this.#options.clock.now() };
    const previous = this.#records.get(report.taskId)?.context.report;
    this.recordReport(report);
    this.#options.onReport(report, previous);
  }

  /** Stores the task's latest status report. The report is either new, or was loaded from disk after a restart. */
  recordReport(report: LocalReport): void {
    const record = this.record(report.taskId);
    const now = this.#options.clock.monotonic();
    // A task that was running before this process started is watched again only if its update still waits for it.
    const isWatched = record.context.report?.state === "starting" || report.isMonitored === true;
    if (report.state === "running" && isWatched && record.context.report === undefined)
      record.update({ healthProbe: restoreProbe(report, now) });
    if (report.state === "running" && isWatched) record.update({ runningAt: record.context.runningAt ?? now });
    record.update({ report, reportedAt: now });
    if (report.awaitsResume === true) record.markRestarted();
    if (report.isStarted === true || report.state === "running")
      record.update({ startedAt: record.context.startedAt ?? now });
  }

  /** Inspects the task's container, and then runs the task's next steps. */
  async inspectAndAdvance(record: TaskRecord): Promise<void> {
    try {
      await record.refresh();
    } catch (error) {
      if (!isEngineError(error, "away")) throw error;
      return; // The engine is unavailable. The container watcher also detects this, and checks all containers once the engine is back.
    }
    this.advance(record);
  }

  /** Resolves when no action is in progress. */
  async idle(): Promise<void> {
    for (const record of this.#records.values()) record.cancelTimer();
    while (this.#pendingActions.size > 0) await Promise.all(this.#pendingActions);
    await this.#checks.idle();
  }

  #getNextStep(record: TaskRecord): Step {
    return getNextStep(this.#buildContext(record), this.#options.clock.monotonic());
  }

  #buildContext(record: TaskRecord): TaskContext {
    const path = this.#options.dataPlaneSync.getStatus(record.version);
    const leaderlessSince = this.#leaderlessSince;
    const hasLeader = leaderlessSince === undefined && this.#options.hasLeader();
    const { item, report } = record.context;
    const canRestoreFiles =
      report?.awaitsResume === true && item !== undefined && this.#options.actions.canRestoreFiles(item);
    const hasTerminated = report !== undefined && taskStates[report.state] > taskStates.running;
    const hasSecretFiles = hasTerminated && item !== undefined && this.#options.actions.taskFiles.hasSecrets(item);
    return {
      ...record.context,
      path,
      hasLeader,
      leaderlessSince,
      canRestoreFiles,
      hasSecretFiles,
      fullDisk: this.#options.getFullDisk(),
    };
  }

  #forget(record: TaskRecord): void {
    this.#records.delete(record.id);
    this.#options.onForget(record.id);
  }

  #sleep(record: TaskRecord, until: number): void {
    record.wakeAfter(until - this.#options.clock.monotonic(), () => this.advance(record));
  }

  #startAction(record: TaskRecord, action: EngineAction): void {
    const abortController = new AbortController();
    record.abortController = abortController;
    const work = this.#runAction(record, action, AbortSignal.any([abortController.signal, this.#options.signal]))
      .catch((error: unknown) => this.#handleFailure(record, action, error))
      .finally(() => {
        record.abortController = undefined;
        this.#pendingActions.delete(work);
        this.advance(record);
      });
    this.#pendingActions.add(work);
  }

  async #runAction(record: TaskRecord, action: EngineAction, signal: AbortSignal): Promise<void> {
    if (action.do === "pull") return await this.#pull(record, signal);
    if (action.do === "eraseSecrets") return this.#options.actions.taskFiles.eraseSecrets(record.id);
    if (action.do === "listen") return await this.#waitForPorts(record, action.ports, signal);
    if (action.do === "check") return await this.#checkRoutePorts(record, action.ports);
    if (action.do === "track") return await this.#track(record, action.names);
    if (action.do === "probe") return await this.#probeHealth(record, action.ports, signal);
    if (action.do === "inspectSignal") return this.#inspectSignal(record, action.stop);
    if (action.do === "resume") await this.#options.beforeResume(record.item(), signal);
    // Wait outside the semaphore, so that other containers can stop in the meantime.
    if (action.do === "remove") await this.#options.beforeRemove(record);
    const isStart = action.do !== "signal" && action.do !== "remove";
    // An engine that is shutting down may still start containers. And until the containers of a new run have been
    // checked, a real exit would count as an interruption.
    if (isStart && this.#isEngineSuspect && (await this.#hasEngineStopped()))
      throw new EngineError("away", "the engine is restarting");
    await this.#semaphores[isStart ? "starting" : "stopping"].run(async () => {
      // The task may have changed while the action was waiting for the semaphore. In that case, skip the action and let
      // getNextStep() choose again.
      const current = this.#getNextStep(record);
      if (current.do === action.do && !this.#options.signal.aborted)
        await this.#runContainerAction(record, current, signal);
    });
    record.markSucceeded();
  }

  async #pull(record: TaskRecord, signal: AbortSignal): Promise<void> {
    try {
      await this.#options.actions.prepare(record.item(), signal, (status) => {
        const report = buildPullReport(record.context.report, status);
        if (report !== undefined) this.report(report);
      });
      record.update({ imageReady: true });
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  async #waitForPorts(record: TaskRecord, ports: AwaitedPorts, signal: AbortSignal): Promise<void> {
    const { processes, openPorts, clock } = this.#options;
    const directory = `${processes}/${record.context.container?.pid}`;
    const isContainerRunning = (): boolean => record.context.container?.state === "running";
    try {
      await waitUntilListening({ directory, ports, openPorts, isRunning: isContainerRunning, clock, signal });
      record.update({ listens: true });
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  async #track(record: TaskRecord, names: readonly string[]): Promise<void> {
    await this.#options.actions.volumes.track(names, record.item());
    record.update({ trackedData: [...(record.context.trackedData ?? []), ...names] });
  }

  async #probeHealth(record: TaskRecord, ports: AwaitedPorts | undefined, signal: AbortSignal): Promise<void> {
    const { engine, processes, openPorts, clock } = this.#options;
    const directory = `${processes}/${record.context.container?.pid}`;
    // A check that cannot run has failed. Only the engine's own checks can make the container unhealthy.
    const hasPassed =
      (ports === undefined || isContainerListening(ports, { directory, openPorts })) &&
      (await engine.passesHealthCheck(record.requireContainer(), signal).catch(() => false));
    record.update({ healthProbe: recordProbe(record.context, clock.monotonic(), hasPassed) });
  }

  #inspectSignal(record: TaskRecord, stop: StopProgress): void {
    const { processes, openPorts, clock } = this.#options;
    const { item, startedAt = clock.monotonic() } = record.context;
    const container = assertPresent(record.context.container, "the container of a stopping task");
    const directory = `${processes}/${container.pid}`;
    const ports = item && getProbePorts(item, container);
    const ignoresSignal = ignoresStopSignal({
      lackedHandler: stop.lackedHandler === true,
      lacksHandler: lacksSignalHandler(directory, container.stopSignal),
      isNodeJs: isNodeJs(directory),
      listens: ports && isContainerListening(ports, { directory, openPorts }),
      uptimeMs: clock.monotonic() - startedAt,
    });
    record.update({ stop: { ...stop, ignoresSignal } });
  }

  async #checkRoutePorts(record: TaskRecord, ports: readonly number[]): Promise<void> {
    const { processes, openPorts, clock } = this.#options;
    const { container, portCheck, report } = record.context;
    const found = await findClosedPorts({
      directory: `${processes}/${container?.pid}`,
      openPorts,
      ports,
      previouslyOpen: portCheck?.checked.filter((port) => !portCheck.closed.includes(port)) ?? [],
      meshAddress: record.item().gatewayAddress,
      isSelfManaged: container?.network?.isSelfManaged === true,
    });
    // If the process is gone, the engine is about to report its exit. A port that was closed must stay closed until then.
    const { closed = report?.closedPorts?.ports ?? [], listeners = [] } = found ?? portCheck ?? {};
    record.update({
      portCheck: withClosingTime(record.context, {
        at: clock.monotonic(),
        checked: ports,
        closed: closed.filter((port) => ports.includes(port)),
        listeners,
      }),
    });
  }

  async #runContainerAction(record: TaskRecord, action: Step, signal: AbortSignal): Promise<void> {
    const { engine, actions } = this.#options;
    switch (action.do) {
      case "create":
        // Creating the container would also create volumes, which tie the service to this node.
        if (record.item().desiredState !== "ready") await this.#requireHostPorts(record);
        return record.markCreated(await actions.create(record.item(), signal));
      case "start":
        await this.#requireHostPorts(record);
        await actions.volumes.requireDisks(record.item());
        return await this.#start(record, signal);
      case "restart":
        return await this.#restart(record, signal);
      case "resume":
        return await this.#resume(record, signal);
      case "restoreFiles":
        await actions.restoreFiles(record.item(), record.requireContainer());
        return;
      case "signal": {
        const directory = `${this.#options.processes}/${record.context.container?.pid}`;
        const lackedHandler = lacksSignalHandler(directory, action.signal);
        await engine.signal(record.requireContainer(), action.signal);
        record.update({ stop: { lackedHandler, ...action.stop } });
        return;
      }
      case "remove":
        await record.expectEvent("destroy", engine.remove(record.requireContainer()));
        await actions.taskFiles.remove(record.id);
        return record.markRemoved();
      default:
    }
  }

  async #start(record: TaskRecord, signal: AbortSignal): Promise<void> {
    const { engine, runtime, actions } = this.#options;
    const task = record.item();
    const isAwaited = (other: TaskRecord): boolean =>
      other.context.report?.restartedAt !== undefined && mustWaitForRestarted(task, other.item());
    if (this.#hasOtherActiveTask(record, isAwaited))
      throw new EngineError("away", "a container that was restarted without a leader is still stopping");
    const start = (timeout: AbortSignal): Promise<void> =>
      engine.start(record.requireContainer(), AbortSignal.any([signal, timeout]));
    await actions.writers.run(task, record.requireContainer(), signal, () => {
      this.#reportWait(record, undefined);
      return record.expectEvent("start", runtime.watchStart(start, canAbandonStart(task)));
    });
    await record.refresh();
  }

  /** Shows why a starting task waits, or that the wait is over. */
  #reportWait({ context: { report } }: TaskRecord, error: string | undefined): void {
    if (report?.state === "starting" && report.error !== error)
      this.report({ ...omit(report, ["error"]), ...(error !== undefined && { error }) });
  }

  async #restart(record: TaskRecord, signal: AbortSignal): Promise<void> {
    const { actions, clock, log } = this.#options;
    const [task, { container, report }] = [record.item(), record.context];
    const isStopped = container !== undefined && container.state !== "running";
    if (isStopped) await actions.requireRestartable(task, container);
    if (this.#getNextStep(record).do !== "restart") return; // A leader has appeared during the checks.
    if (isStopped) this.#requireUnusedVolumes(record);
    log("warn", "restarting task without a leader", {
      task: record.id,
      service: task.serviceName,
      reason: isStopped ? (report?.error ?? "the container has exited") : "its container was started manually",
    });
    record.markRestarted();
    this.report({
      ...buildRestartReport(this.#buildContext(record)),
      restartedAt: addRestart(task, report, clock.now()),
    });
    if (isStopped)
      await this.#start(record, signal).catch((error: unknown) => this.#handleFailure(record, { do: "start" }, error));
  }

  async #resume(record: TaskRecord, signal: AbortSignal): Promise<void> {
    const { actions, clock, log } = this.#options;
    const [task, { report }] = [record.item(), record.context];
    const container = assertPresent(record.context.container, "the container of a resumed task");
    const hasExited = report?.exitDelayMs !== undefined;
    // The files of a task that has exited still exist, and rewriting them on a full disk could destroy them.
    if (hasExited && !actions.taskFiles.hasLostSecrets(task)) await actions.requireRestartable(task, container);
    else await actions.prepareResume(task, container);
    await this.#requireHostPorts(record);
    if (this.#getNextStep(record).do !== "resume") return; // The assignments have changed during the checks.
    if (!this.#buildContext(record).hasLeader) this.#requireUnusedVolumes(record);
    const details = { task: record.id, service: task.serviceName };
    if (hasExited)
      log("warn", "restarting a task that exited on a full disk", { ...details, exitCode: container.exitCode });
    else log("info", "starting an interrupted task again", details);
    record.markRestarted();
    await this.#start(record, signal);
    if (!hasExited) record.update({ resumedAt: clock.monotonic() });
    this.report({
      ...buildRestartReport(this.#buildContext(record)),
      ...(hasExited && { restartedAt: addRestart(task, report, clock.now()) }),
    });
  }

  #requireUnusedVolumes(record: TaskRecord): void {
    const task = record.item();
    const isRival = (other: TaskRecord): boolean => isSameReplica(task, other.item());
    const hasData = hasDataMounts(task) || record.context.report?.keptVolumes !== undefined;
    if (hasData && this.#hasOtherActiveTask(record, isRival))
      throw precondition("another task of the same replica is using its volumes");
  }

  /** Whether another matching task has a container that is running or being started. */
  #hasOtherActiveTask(record: TaskRecord, matches: (other: TaskRecord) => boolean): boolean {
    return [...this.#records.values()].some((other) => {
      const { item, container, report } = other.context;
      const isActive = container?.state === "running" || report?.state === "starting";
      return other !== record && item !== undefined && isActive && matches(other);
    });
  }

  #logRestartRefusal(record: TaskRecord, reason: string): void {
    if (reason === record.restartRefusal) return;
    record.restartRefusal = reason;
    const details = { task: record.id, service: record.item().serviceName, reason };
    this.#options.log("warn", "not restarting task without a leader", details);
  }

  async #requireHostPorts(record: TaskRecord): Promise<void> {
    if (!record.item().ports.some(({ PublishMode }) => PublishMode === "host")) return;
    const { actions, clock } = this.#options;
    const others = [...this.#records.values()].map(({ context }) => context);
    await actions.requireFreePorts(record.item(), listNewHostPorts(record.item(), others, clock.now()));
  }

  async #handleFailure(record: TaskRecord, action: EngineAction, error: unknown): Promise<void> {
    const { clock, log, signal } = this.#options;
    if (signal.aborted) return;
    if (error instanceof VolumeInUseError) return record.update({ awaitsVolume: true });
    const now = clock.monotonic();
    const reason = getErrorMessage(error);
    if (error instanceof OtherWriterError) this.#reportWait(record, reason);
    const isResumeRefused = action.do === "resume" && !isEngineError(error, "away");
    if (isResumeRefused && this.#buildContext(record).hasLeader) {
      // A task that has to stop is reported as shut down instead.
      if (this.#getNextStep(record).do !== "resume") return;
      log("warn", "failed to start an interrupted task again", { task: record.id, reason });
      return this.report(buildInterruptionReport(this.#buildContext(record), reason));
    }
    if (action.do === "restart" || action.do === "restoreFiles" || isResumeRefused) {
      this.#logRestartRefusal(record, reason);
      return record.markFailed(now, retryMs.max);
    }
    if (this.#isRetryable(record, action, error, now)) {
      const isEngineAvailable =
        !isEngineError(error, "away") || (action.do === "signal" && (await respondsToPing(this.#options.engine)));
      if (action.do === "signal" && isEngineAvailable) this.#recordFailedSignal(record, now);
      record.markFailed(now, withJitter(backoffDelay(retryMs, record.failures), this.#options.random.fraction()));
      // After repeated failures, log a single warning. The task's state does not show the problem, and an operator may
      // need to act.
      if (record.failures === failuresBeforeWarning && !this.#isEngineSuspect)
        log("warn", `${action.do} operation keeps failing`, { task: record.id, reason });
      else log("debug", `${action.do} operation failed; retrying`, { task: record.id, reason });
      return;
    }
    // The failure may have been caused by a user removing a network. Older engines detect a missing network only when
    // the container starts.
    if (action.do === "start") this.#options.actions.networks.invalidate();
    log("warn", `${action.do} operation failed`, { task: record.id, reason });
    const text = action.do === "start" ? `starting container failed: ${addKernelModuleHint(reason)}` : reason;
    // Inspect the container to get the exit code that the engine sets for a failed start. If the inspection also fails,
    // the report has no exit code. A start that hangs would also block the inspection.
    if (action.do === "start" && !(error instanceof StartTimeoutError)) await record.refresh().catch(() => undefined);
    this.report(buildFailureReport(this.#buildContext(record), text));
  }

  #recordFailedSignal(record: TaskRecord, now: number): void {
    const { stop } = record.context;
    if (stop !== undefined)
      record.update({ stop: getStopProgressAfterFailedSignal(this.#buildContext(record), stop, now) });
  }

  /** Returns true if the failed action should be retried, and false if the task should fail. */
  #isRetryable(record: TaskRecord, action: EngineAction, error: unknown, now: number): boolean {
    if (isEngineError(error, "away") || ["signal", "remove", "eraseSecrets", "track"].includes(action.do)) return true;
    if (action.do !== "create") return false;
    // An old network with the same name must be replaced, but the containers on that network are still stopping. Keep
    // retrying. The retry timeout starts only after the stop grace period of those containers has expired.
    if (getErrorMessage(error).includes("active endpoints") && this.#hasStoppingContainer(now))
      record.failingSince = now;
    const isWithinRetryTimeout = now - (record.failingSince ?? now) < dataPlaneTimeoutMs;
    if (isEngineError(error, "conflict")) return isWithinRetryTimeout;
    // Retry, because the leader has not sent all assignments yet.
    if (error instanceof SkeinError)
      return isWithinRetryTimeout && (error.code === "NOT_FOUND" || error.code === "UNAVAILABLE");
    const isImageMissing = error instanceof EngineError && error.kind === "absent" && record.failures < 2;
    if (isImageMissing) record.update({ imageReady: false });
    return isImageMissing;
  }

  #hasStoppingContainer(now: number): boolean {
    return [...this.#records.values()].some(
      ({ context: { container, stop } }) =>
        container?.state === "running" && stop !== undefined && now < (stop.overdueSince ?? never),
    );
  }
}

/**
 * The engine may still complete an abandoned start, so the task must be safe to run briefly alongside its replacement.
 * Mounting a volume can also take minutes without being a fault.
 */
function canAbandonStart({ localRestart, spec, data }: TaskItem): boolean {
  const mountsVolume =
    spec.ContainerSpec.Mounts?.some(({ Type, Source }) => Type === "volume" && Source) === true ||
    (data?.anonymousVolumes?.length ?? 0) > 0;
  return localRestart !== undefined && localRestart.blockedBy === undefined && !mountsData(spec) && !mountsVolume;
}

function isShuttingDown(item: TaskItem | undefined): boolean {
  return item?.desiredState === "shutdown" || item?.desiredState === "remove";
}

/**
 * Adds a hint that names the missing kernel module. If the kernel does not support an interface type, the engine
 * returns only the kernel's error text, and that text does not name the module.
 */
function addKernelModuleHint(reason: string): string {
  const [, driver] = /(ipvlan|macvlan) port: operation not supported/.exec(reason) ?? [];
  return driver === undefined ? reason : `${reason} (the ${driver} kernel module is missing on this node)`;
}
