import { never } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { asId } from "../../../base/id.ts";
import { CoalescedJob } from "../../../base/io/coalesced-job.ts";
import type { BackupRun } from "../../../model/backup/run.ts";
import { advanceBackups } from "../../control/backup/advance.ts";
import { createDraft } from "../../store/draft.ts";
import type { BackupPort } from "./port.ts";
import { superviseStep } from "./supervise-step.ts";

/**
 * The maximum sleep time. Timers use the monotonic clock, so the loop does not notice a jump of the wall clock until it
 * wakes up.
 */
const maxSleepMs = 60_000;
/** The delay after a failed commit, for example while the disk is full. */
const commitRetryMs = 5_000;

/**
 * Starts scheduled backups, advances running backups and polls the nodes for results. The loop runs on the leader. All
 * progress is stored in the cluster state, so a new leader can continue the work.
 */
export class BackupLoop {
  readonly #port: BackupPort;
  readonly #pass = new CoalescedJob(() => this.#runPass());
  /** The backup steps whose results are currently being polled, keyed by `getStepKey`. */
  readonly #steps = new Map<string, AbortController>();
  #timer: NodeJS.Timeout | undefined;

  constructor(port: BackupPort) {
    this.#port = port;
    port.signal.addEventListener("abort", () => this.#stop(), { once: true });
  }

  wake(): void {
    void this.#pass.request();
  }

  async #runPass(): Promise<void> {
    const { self: leaderId, view, now, submit, log, signal } = this.#port;
    let wakeAt = never;
    try {
      // Do a dry run first, and submit the command only if it would change something. This avoids an unnecessary
      // planning cycle on the leader.
      const draft = createDraft(view());
      wakeAt = advanceBackups(draft, { now: now(), mint: () => asId("trial"), leaderId });
      if (!draft.empty) await submit({ kind: "advanceBackups", leaderId }, signal);
    } catch (error) {
      if (!signal.aborted)
        log("failed to update the state of backup runs; retrying", { error: getErrorMessage(error) });
      wakeAt = now() + commitRetryMs;
    }
    if (signal.aborted) return;
    this.#superviseSteps();
    clearTimeout(this.#timer);
    if (wakeAt !== never)
      this.#timer = setTimeout(() => this.wake(), Math.min(Math.max(wakeAt - now(), 1), maxSleepMs));
  }

  #superviseSteps(): void {
    const runs = this.#port.view().find("backupRun", "state", "unfinished");
    const activeRuns = runs.filter(({ step }) => step !== undefined && step !== "stopping");
    const current = new Map(activeRuns.map((run) => [getStepKey(run), run]));
    for (const [key, controller] of this.#steps) {
      if (current.has(key)) continue;
      controller.abort();
      this.#steps.delete(key);
    }
    for (const [key, run] of current) {
      if (this.#steps.has(key)) continue;
      const controller = new AbortController();
      this.#steps.set(key, controller);
      void superviseStep({ ...this.#port, signal: controller.signal }, run);
    }
  }

  #stop(): void {
    clearTimeout(this.#timer);
    for (const controller of this.#steps.values()) controller.abort();
  }
}

function getStepKey({ id, job, nodeId }: BackupRun): string {
  return `${job?.id ?? id} ${nodeId}`;
}
