import { getErrorMessage } from "../../base/error.ts";
import { waitCoalesced } from "../../base/io/coalesced-wait.ts";
import { wait } from "../../base/io/wait.ts";
import type { Assignments } from "../../model/task/assignment.ts";
import type { HostChanges } from "./kernel/change-watch.ts";

/**
 * The interval at which to poll for changes that other processes have made. The same value is the retry delay after a
 * failure.
 */
const pollIntervalMs = 1_000;
/** Idle nodes poll less often, because wakeups account for most of their CPU time. */
const idlePollingSettings = { afterMs: 30_000, pollMs: 2_000 } as const;
/** The interval between full checks while no changes are detected. */
const fullCheckIntervalMs = 60_000;
/** How long repairs may keep failing before the node reports loss of connectivity. */
const connectivityLossTimeoutMs = 20_000;

/** The data plane operations that the monitor schedules. */
export interface DriftTarget {
  /** Returns the latest assignments. */
  assignments(): Assignments;
  /** Applies the latest assignments. */
  reconcile(): Promise<void>;
  /**
   * Runs the cheap checks and returns the changes on the host since the last poll. Returns undefined until the first
   * assignments arrive.
   */
  poll(): Promise<HostChanges | undefined>;
  repairSysctls(): void;
  /** Verifies the rules, routes and links in the kernel, and reconciles if any are missing. */
  runFullCheck(changes: HostChanges): Promise<void>;
}

/**
 * Keeps the data plane in sync with its assignments. The monitor retries failed reconciles. It also repairs changes
 * that other processes make, for example when the firewall is reloaded or the Docker Engine starts late.
 */
export class DriftMonitor {
  readonly #target: DriftTarget;
  readonly #log: (message: string, error?: unknown) => void;
  #needsReconcile = false;
  /** The last assignments that were applied successfully. */
  #lastAppliedAssignments: Assignments | undefined;
  #lastReconcileAt = 0;
  /** The time of the last successful full check. Undefined if a full check is needed. */
  #lastFullCheckAt: number | undefined;
  /**
   * The time when repairs started to fail. A repair means applying assignments again that were already applied
   * successfully. A failure to apply new assignments does not set this field.
   */
  #failingSince: number | undefined;
  #onApplied: () => void = () => {};
  #onConnectivityChange: (reason: string | undefined) => void = () => {};

  constructor(target: DriftTarget, log: (message: string, error?: unknown) => void) {
    this.#target = target;
    this.#log = log;
  }

  /**
   * Registers a listener. It receives the reason when repairs have been failing for a while, and receives undefined
   * when they succeed again.
   */
  onConnectivityChange(listener: (reason: string | undefined) => void): void {
    this.#onConnectivityChange = listener;
  }

  onApplied(listener: () => void): void {
    this.#onApplied = listener;
  }

  /** Records the start of a reconcile. The monitor then no longer treats the node as idle. */
  markActive(): void {
    this.#lastReconcileAt = performance.now();
  }

  /**
   * Records that the network configuration is about to change. Until `markApplied` is called, the monitor keeps
   * retrying the reconcile.
   */
  markApplying(): void {
    this.#needsReconcile = true;
  }

  markApplied(assignments: Assignments): void {
    this.#needsReconcile = false;
    this.#lastAppliedAssignments = assignments;
    if (this.#failingSince !== undefined) this.#onConnectivityChange(undefined);
    this.#failingSince = undefined;
    this.#onApplied();
  }

  /** Runs until the signal aborts. Failures are logged and retried. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const isIdle = performance.now() - this.#lastReconcileAt >= idlePollingSettings.afterMs;
      // Ignore a rejection. The wait rejects only if the signal aborts, and the loop then ends.
      await (isIdle ? waitCoalesced(idlePollingSettings.pollMs, signal) : wait(pollIntervalMs, signal)).catch(() => {});
      if (signal.aborted) break;
      await (this.#needsReconcile ? this.#target.reconcile() : this.#checkForDrift()).catch((error: unknown) =>
        this.#recordFailure(error),
      );
    }
  }

  async #checkForDrift(): Promise<void> {
    const changes = await this.#target.poll();
    if (changes === undefined) return;
    const now = performance.now();
    const isLastFullCheckTooOld =
      this.#lastFullCheckAt === undefined || now - this.#lastFullCheckAt >= fullCheckIntervalMs;
    const isFullCheckDue = changes.network || changes.rules || isLastFullCheckTooOld;
    if (isFullCheckDue || changes.sysctls) this.#target.repairSysctls();
    if (!isFullCheckDue) return;
    this.#lastFullCheckAt = undefined;
    await this.#target.runFullCheck(changes);
    this.#lastFullCheckAt = now;
  }

  #recordFailure(error: unknown): void {
    this.#needsReconcile = true;
    this.#log("failed to reconcile the data plane; retrying", error);
    // A failure to apply new assignments is not treated as loss of connectivity. It is reported to the caller of
    // apply() instead.
    if (this.#target.assignments() !== this.#lastAppliedAssignments) return;
    this.#failingSince ??= performance.now();
    if (performance.now() - this.#failingSince >= connectivityLossTimeoutMs)
      this.#onConnectivityChange(getErrorMessage(error));
  }
}
