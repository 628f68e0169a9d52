import type { Clock } from "../../../base/clock.ts";
import { omit } from "../../../base/collections.ts";
import { isEngineError } from "../../../base/docker/error.ts";
import { formatWaitTime } from "../../../base/duration.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { abortable } from "../../../base/io/abortable.ts";
import type { KeyedQueue } from "../../../base/io/keyed-queue.ts";
import { wait } from "../../../base/io/wait.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import { type Check, type CheckName, checkNames } from "../../../model/labels/checks.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import {
  applyProbe,
  type CheckState,
  createCheckState,
  getCheckResults,
  getProbeDelay,
  type ProbeResult,
} from "../../checks.ts";
import type { Prober } from "./probe.ts";
import type { TaskRecord } from "./task-record.ts";

export interface CheckRunnerOptions {
  readonly probe: Prober;
  /** See `FeatureHost.pauseQueue`. */
  readonly pauseQueue: KeyedQueue;
  readonly clock: Pick<Clock, "monotonic">;
  readonly signal: AbortSignal;
}

interface Loop {
  readonly check: Check;
  readonly pid: number;
  readonly abortController: AbortController;
}

/**
 * Runs the `ready` and `primary` checks of running containers, and stores the results in the task records. The probes
 * are not executor actions, because a slow probe must delay neither the other check nor the stop of its task.
 */
export class CheckRunner {
  readonly #options: CheckRunnerOptions;
  readonly #onChange: (record: TaskRecord) => void;
  readonly #loops = new Map<string, Loop>();
  readonly #pendingLoops = new Set<Promise<void>>();

  constructor(options: CheckRunnerOptions, onChange: (record: TaskRecord) => void) {
    this.#options = options;
    this.#onChange = onChange;
  }

  /** Starts and stops the task's probes. Call this whenever its assignment or its container may have changed. */
  update(record: TaskRecord): void {
    const { item, container, isUnassigned, report } = record.context;
    const pid = container?.state === "running" && !isUnassigned ? container.pid : 0;
    for (const name of checkNames) {
      const key = `${record.id}/${name}`;
      const [loop, check] = [this.#loops.get(key), pid > 0 ? item?.checks?.[name] : undefined];
      if (loop?.pid === pid && isSame(loop.check, check)) continue;
      if (loop !== undefined) {
        loop.abortController.abort();
        this.#loops.delete(key);
        record.update({ checkResults: omit(record.context.checkResults ?? {}, [name]) });
      }
      if (check === undefined) continue;
      const abortController = new AbortController();
      this.#loops.set(key, { check, pid, abortController });
      const signal = AbortSignal.any([abortController.signal, this.#options.signal]);
      const result = getCheckResults(record.context)?.[name];
      const isNew =
        report?.state === "running" && (result === undefined || !isSame(loop?.check.probe ?? check.probe, check.probe));
      const state = createCheckState(result, this.#options.clock.monotonic(), isNew);
      const work = this.#run(record, { name, check, state }, signal).finally(() => this.#pendingLoops.delete(work));
      this.#pendingLoops.add(work);
    }
  }

  /** Resolves when all probes have ended. The signal must have aborted. */
  async idle(): Promise<void> {
    await Promise.all(this.#pendingLoops);
  }

  async #run(
    record: TaskRecord,
    start: { readonly name: CheckName; readonly check: Check; readonly state: CheckState },
    signal: AbortSignal,
  ): Promise<void> {
    const { clock } = this.#options;
    const { name, check } = start;
    let { state } = start;
    while (!signal.aborted) {
      const probe = await this.#probe(record, check, signal);
      if (signal.aborted) return;
      const previous = state.result;
      if (probe !== undefined) state = applyProbe(state, check, probe, clock.monotonic());
      if (!isSame(state.result, previous)) {
        record.update({ checkResults: { ...record.context.checkResults, [name]: state.result } });
        this.#onChange(record);
        if (name === "primary" && state.result?.isPassing === true) this.#repeatFailedReadyCheck(record);
      }
      await wait(getProbeDelay(state, check, clock.monotonic()), signal).catch(() => undefined); // It rejects only if the signal aborts.
    }
  }

  /** A replica is often unready while there is no primary. Once promoted, it must not wait for its next probe. */
  #repeatFailedReadyCheck(record: TaskRecord): void {
    if (getCheckResults(record.context)?.ready?.isPassing !== false) return;
    const key = `${record.id}/ready`;
    this.#loops.get(key)?.abortController.abort();
    this.#loops.delete(key);
    this.update(record);
  }

  /** Returns undefined if the probe says nothing about the task, so that the previous result stays. */
  async #probe(record: TaskRecord, { probe, timeoutMs }: Check, signal: AbortSignal): Promise<ProbeResult | undefined> {
    const { pauseQueue } = this.#options;
    const { container } = record.context;
    if (container === undefined) return undefined;
    // A backup or a standby copy may pause the container, so start only between two such pauses.
    const [turn, started] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const holdQueue = (): Promise<void> => {
      turn.resolve();
      return started.promise;
    };
    const queued = pauseQueue.run(container.id, signal, holdQueue).catch(() => undefined); // It rejects only if the signal aborts.
    let limit: AbortSignal | undefined;
    try {
      await abortable(turn.promise, signal);
      return await withTimeout(timeoutMs, signal, (probeSignal) => {
        limit = probeSignal;
        return this.#options.probe({ container, probe, onStart: started.resolve, signal: probeSignal });
      });
    } catch (error) {
      started.resolve();
      if (signal.aborted) return undefined;
      if (limit?.aborted !== true)
        return isEngineError(error, "away") ? undefined : { isPassing: false, summary: getErrorMessage(error) };
      await queued;
      if (pauseQueue.has(container.id)) return undefined;
      return {
        isPassing: false,
        summary: `timed out after ${timeoutMs % 1_000 === 0 ? formatWaitTime(timeoutMs) : `${timeoutMs}ms`}`,
        isTimeout: true,
      };
    } finally {
      started.resolve();
    }
  }
}
