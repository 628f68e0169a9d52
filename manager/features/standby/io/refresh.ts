import { assertPresent } from "../../../../base/assert.ts";
import { omit } from "../../../../base/collections.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import type { View } from "../../../../model/cluster/view.ts";
import type { StandbyPolicy } from "../../../../model/labels/features/standby.ts";
import { pullLabel } from "../../../../model/labels/service.ts";
import { describeUnsupportedWork, hasOlderVersion } from "../../../../model/node/version.ts";
import { findBlocker } from "../../../../model/operation/overlap.ts";
import { sanitizeText } from "../../../../model/parse/node-message.ts";
import { outsideDataQuery } from "../../../../model/parse/node-queries.ts";
import {
  parseCaptureId,
  parseCaptureReport,
  parsePublishReport,
  parseStageReport,
} from "../../../../model/parse/standby-message.ts";
import { getServingService } from "../../../../model/release/hold.ts";
import type { Service } from "../../../../model/service/service.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import { getStandbyState } from "../../../../model/volume/copy-state.ts";
import {
  findService,
  isKeptForUser,
  listCompleteStandbys,
  type PauseOverrun,
  type Standby,
} from "../../../../model/volume/standby.ts";
import {
  expiredPauseText,
  type PublishHistory,
  type StageReport,
  type StandbyStep,
} from "../../../../model/volume/standby-protocol.ts";
import { isRuntimeDirectory } from "../../../../model/volume/transient-path.ts";
import { type LeaderPort, runWithTimeout } from "../../../io/controller/controller.ts";
import { isInterruption, runQuery } from "../../../io/controller/node-operations.ts";
import { findHostObstacle } from "../../../io/volumes/host-checks.ts";
import { buildImageTask } from "../../../io/volumes/image-task.ts";
import { checkSource } from "../../../io/volumes/source-check.ts";
import { isNodeLost, listVolumes } from "../../../operations/replica.ts";
import { findOutsideDataProblem } from "../../../operations/task-needs.ts";
import { findPlacementProblem } from "../../../plan/explain.ts";
import { findSourceProblem } from "../../../volume/move-checks.ts";
import { isReader } from "../../../volume/sidecars.ts";
import type { RefreshResult } from "../../../volume/standby-transitions.ts";
import { findEmptySourceProblem, listEssentialVolumes } from "../empty-source.ts";
import { planHistory } from "../history.ts";
import { getNodeName } from "../replica.ts";
import { countFailedPause, describeOverrun, getScheduleState, predictOverrun } from "../schedule.ts";
import { updateFromTarget } from "./copy-checks.ts";
import { runStep, whileAllowed } from "./port.ts";

export type PlacedStandby = Standby & { readonly to: NodeId };

const queryTimeoutMs = 30_000;

/** Returns the reason why a refresh must not start or continue now. */
export function findRefreshObstacle(view: View, { id, from, to }: PlacedStandby): string | undefined {
  const standby = view.standby(id);
  const service = standby && findService(view, standby);
  if (standby === undefined || service === undefined || standby.retiredAt !== undefined)
    return "the standby is retired";
  if (getStandbyState(standby) === "installing") return "a failover is using the standby copy";
  const lostId = [from, to].find((nodeId) => isNodeLost(view, nodeId));
  if (lostId !== undefined) return `the refresh was interrupted by the loss of node ${getNodeName(view, lostId)}`;
  const blocker = findBlocker(view, service, { kind: "refresh", slot: standby.slot });
  return blocker && `the refresh was interrupted by ${blocker.name}`;
}

/** Performs one refresh on the leader, and stores the result. */
export class Refresh {
  readonly #port: LeaderPort;
  readonly #standby: PlacedStandby;
  readonly #policy: StandbyPolicy;
  #result: RefreshResult & { readonly isTargetFailure?: boolean };

  constructor(port: LeaderPort, standby: PlacedStandby, policy: StandbyPolicy) {
    this.#port = port;
    this.#standby = standby;
    this.#policy = policy;
    this.#result = { attemptedAt: port.clock.now(), pausedMs: 0 };
  }

  async run(): Promise<void> {
    const port = this.#port;
    try {
      await whileAllowed(
        port,
        () => findRefreshObstacle(port.view(), this.#standby),
        async (signal) => {
          const startedAt = port.clock.monotonic();
          await this.#copy(signal);
          const durationsMs = [...(this.#standby.durationsMs ?? []), Math.ceil(port.clock.monotonic() - startedAt)];
          this.#result = { ...this.#result, durationsMs: durationsMs.slice(-3) };
          await this.#note();
          await this.#checkTask(signal);
        },
      );
    } catch (error) {
      port.signal.throwIfAborted();
      this.#result = { ...this.#result, error: sanitizeText(getErrorMessage(error)) };
      await this.#note();
      return;
    }
    if (this.#standby.error !== undefined) await this.#note({ isFinished: true });
  }

  /** Repeats only the checks that follow the copy. */
  async recheckTask(signal: AbortSignal): Promise<void> {
    // `#checkTask` stores the error in the result, unless the check was interrupted.
    const hasPassed = await this.#checkTask(signal).then(
      () => true,
      () => false,
    );
    const { taskError, isTargetFailure = false } = this.#result;
    if (!hasPassed && taskError === undefined) return;
    const event = { kind: "taskChecked", isTargetFailure, ...(taskError !== undefined && { taskError }) } as const;
    await this.#port.submit({ kind: "noteStandby", standbyId: this.#standby.id, event }, signal);
  }

  async #copy(signal: AbortSignal): Promise<void> {
    const { clock } = this.#port;
    const { from, to, serviceId } = this.#standby;
    const run = (nodeId: NodeId, step: StandbyStep) => runStep(this.#port, this.#standby, { nodeId, step }, signal);
    this.#requireSource();
    await updateFromTarget(this.#port, this.#standby.id, to, signal);
    const { counts, problem } = await checkSource(this.#port, this.#standby, signal);
    if (problem !== undefined) throw new Error(problem);
    // Each time is read before the node is asked, so the copy is never older than reported, whatever the node's clock.
    const stagedAt = clock.now();
    const { maxPauseMs } = this.#policy;
    const isLive = this.#policy.mode === "live";
    const watchedPaths = [] as const;
    const source = parseStageReport(await run(from, { kind: "stage", serviceId, maxPauseMs, isLive, watchedPaths }));
    const filledVolumes = this.#standby.volumes.filter((_, index) => source.volumes[index]?.isEmpty === false);
    this.#rejectEmptySource(filledVolumes);
    const confirmation = { kind: "confirm", captureId: source.unchangedSince, capturedAt: stagedAt } as const;
    if (source.unchangedSince !== "" && (await run(to, confirmation)) === true) {
      this.#result = { ...this.#result, capturedAt: stagedAt, filledVolumes };
      return;
    }
    this.#rejectOlderTarget();
    this.#rejectFutilePause(source);
    const captureId = `${stagedAt}-${Math.floor(this.#port.random.fraction() * 2 ** 32)}`;
    const mayBeEmpty = filledVolumes.length === 0;
    const open = async () =>
      parseCaptureId(await run(to, { kind: "open", captureId, source, mayBeEmpty, ...this.#findSeed() }));
    // A target that protects its files from an empty source must not be replaced for that.
    const baseId = await (mayBeEmpty ? open() : this.#blameTarget(open));
    const capturedAt = clock.now();
    const { pausedMs, error, writers } = parseCaptureReport(
      await run(from, { kind: "capture", serviceId, captureId, maxPauseMs, isLive, watchedPaths }),
    );
    this.#result = { ...this.#result, pausedMs: Math.min(pausedMs, 2 * maxPauseMs) };
    if (error.includes(expiredPauseText)) this.#failWithOverrun(countFailedPause(this.#policy, this.#standby));
    if (error !== "") throw new Error(`node ${getNodeName(this.#port.view(), from)}: ${error}`);
    const lastingNames = this.#listLastingVolumes().filter((name) => filledVolumes.includes(name));
    const refreshCounts = counts
      .filter(({ name }) => lastingNames.includes(name))
      .map((count) => ({ ...count, number: count.number + 1, at: capturedAt }));
    await run(from, { kind: "send", to, captureId, baseId, refreshCounts });
    this.#requireSource();
    const protectedNames = listEssentialVolumes(this.#port.view(), this.#service, this.#standby, filledVolumes).filter(
      (name) => filledVolumes.includes(name),
    );
    const history = this.#planHistory(writers);
    const { historyError, isRefused } = parsePublishReport(
      await run(to, {
        kind: "publish",
        captureId,
        capturedAt,
        protectedNames,
        refreshCounts,
        ...(history && { history }),
      }),
    );
    if (isRefused === true) {
      const event = { kind: "keep-deleted" } as const;
      await this.#port.submit({ kind: "noteStandby", standbyId: this.#standby.id, event }, signal);
      throw new Error("the standby is retired");
    }
    const failure =
      historyError && `${getNodeName(this.#port.view(), to)} failed to store a restore point: ${historyError}`;
    this.#result = {
      ...this.#result,
      capturedAt,
      filledVolumes,
      refreshCounts,
      historyError: sanitizeText(failure ?? ""),
    };
  }

  #planHistory(writers: string | undefined): PublishHistory | undefined {
    const [view, { serviceId, slot, emptyVolume }] = [this.#port.view(), this.#standby];
    const request = planHistory(view, this.#standby, this.#port.clock.now());
    // A kept copy is not deduplicated, so a second one could fill the disk.
    const mayRefuse = !listCompleteStandbys(view, serviceId, slot).some(isKeptForUser);
    return request && { ...request, ...(writers && { writers }), wasEmpty: emptyVolume !== undefined, mayRefuse };
  }

  /** Such a node would overwrite its copy without a restore point, even after a wipe. */
  #rejectOlderTarget(): void {
    const description = this.#port.view().node(this.#standby.to)?.description;
    if (this.#standby.capturedAt !== undefined && hasOlderVersion(description))
      throw new Error(describeUnsupportedWork(description, "restore points"));
  }

  #rejectFutilePause({ expectedPauseMs }: StageReport): void {
    const overrun = predictOverrun(this.#policy, this.#standby, expectedPauseMs);
    if (overrun !== undefined) this.#failWithOverrun(overrun);
  }

  #failWithOverrun(overrun: PauseOverrun): never {
    this.#result = { ...this.#result, overrun };
    throw new Error(describeOverrun(overrun));
  }

  #listLastingVolumes(): readonly string[] {
    const { slot, from } = this.#standby;
    const mounts = listVolumes(this.#port.view(), { service: getServingService(this.#service), slot }, from);
    return mounts.filter(({ path }) => !isRuntimeDirectory(path)).map(({ name }) => name);
  }

  #rejectEmptySource(filledVolumes: readonly string[]): void {
    const problem = findEmptySourceProblem(this.#port.view(), this.#service, this.#standby, filledVolumes);
    if (problem === undefined) return;
    this.#result = { ...this.#result, ...problem };
    throw new Error(problem.error);
  }

  /** The first copy takes over a predecessor's spare buffer, which saves both disk space and most of the transfer. */
  #findSeed(): { readonly seedId?: string } {
    const { id, serviceId, slot, to } = this.#standby;
    const newest = listCompleteStandbys(this.#port.view(), serviceId, slot).find((copy) => copy.to === to);
    return newest === undefined || newest.id === id ? {} : { seedId: newest.id };
  }

  /** The copy stays recent after such a failure, so its age would never cause an alert. */
  async #checkTask(signal: AbortSignal): Promise<void> {
    try {
      await this.#blameTarget(() => this.#prepareTask(signal));
      await this.#rejectOutsideData(signal);
    } catch (error) {
      if (!signal.aborted && !isInterruption(error))
        this.#result = { ...this.#result, taskError: sanitizeText(getErrorMessage(error)) };
      throw error;
    }
  }

  /** Throws unless the target has everything else that the task needs. */
  async #prepareTask(signal: AbortSignal): Promise<void> {
    const port = this.#port;
    const { to } = this.#standby;
    const stored = this.#service;
    const obstacle =
      findPlacementProblem(port.view(), stored, to) ??
      (await findHostObstacle(port.view(), stored, this.#standby, (query, request) =>
        runWithTimeout(port.clock, queryTimeoutMs, signal, (timeout) =>
          runQuery(port, to, { query, request }, timeout),
        ),
      ));
    if (obstacle !== undefined) throw new Error(obstacle);
    const item = buildImageTask(port.view(), { stored, service: getServingService(stored) }, this.#standby);
    // With skein.pull=always, every refresh would query the registry.
    const task = { ...item, serviceLabels: omit(item.serviceLabels, [pullLabel]) };
    await runStep(port, this.#standby, { nodeId: to, step: { kind: "pull", task } }, signal);
  }

  /** Throws if the task has data that the copy lacks. No check is possible once the source has failed. */
  async #rejectOutsideData(signal: AbortSignal): Promise<void> {
    const port = this.#port;
    const { from, serviceId, volumes: names } = this.#standby;
    const report = await runWithTimeout(port.clock, queryTimeoutMs, signal, (timeout) =>
      runQuery(port, from, { query: outsideDataQuery, request: { serviceId, names } }, timeout),
    );
    const problem = report && findOutsideDataProblem(port.view(), this.#service, this.#standby, report);
    if (problem !== undefined) throw new Error(problem);
  }

  /** Counts a failure against the target node, so that the standby eventually moves to another node. */
  async #blameTarget<Result>(work: () => Promise<Result>): Promise<Result> {
    try {
      return await work();
    } catch (error) {
      this.#result = { ...this.#result, isTargetFailure: !isInterruption(error) };
      throw error;
    }
  }

  #requireSource(): void {
    const view = this.#port.view();
    const problem = findSourceProblem(view, this.#service, this.#standby, {
      mayShare: (task, name) => isReader(view, task, name),
      // The standby is retired as soon as a task uses other volumes.
      mayChangeVolumes: true,
    });
    if (problem !== undefined) throw new Error(problem);
  }

  get #service(): Service {
    return assertPresent(this.#port.view().service(this.#standby.serviceId), "the standby's service");
  }

  /** The previous error stays until the refresh has finished, because the remaining steps may have caused it. */
  async #note({ isFinished = false } = {}): Promise<void> {
    const { id: standbyId, error: previousError, targetFailures = 0 } = this.#standby;
    const { isTargetFailure = false, ...result } = this.#result;
    const isPending = !isFinished && result.error === undefined && previousError !== undefined;
    const outcome = isPending
      ? { error: previousError, targetFailures }
      : { targetFailures: isTargetFailure ? targetFailures + 1 : 0 };
    const schedule = getScheduleState(this.#policy, this.#standby, result);
    const event = { kind: "refreshed", ...result, ...schedule, ...outcome } as const;
    await this.#port.submit({ kind: "noteStandby", standbyId, event }, this.#port.signal);
  }
}
