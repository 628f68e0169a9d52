// Compatibility: live nodes up to 0.3
import type { Convergence } from "../convergence.ts";

/* These managers return no `RolloutStatus`, so the client detects a crash loop itself. */

const minCrashes = 3;
/** How long a replica must keep crashing after all other services have started. */
const graceMs = 60_000;
/** A rejected task has no application that waits for a database, but its registry may have a brief outage. */
const rejectedGraceMs = 15_000;

interface CrashHistory {
  readonly taskIds: Set<string>;
  readonly firstAt: number;
  lastAt: number;
  isRejected?: boolean;
}

/**
 * Decides when waiting for a crashing service is pointless. Many applications exit until their database accepts
 * connections, and a wrong decision would fail a deploy that was about to succeed. Crashes therefore count only once no
 * other service is still starting, and the database then gets a grace period.
 */
export class CrashLoopDetector {
  /** Keyed by the replica's name. */
  readonly #crashes = new Map<string, CrashHistory>();
  /** For each service that is running, the time since when. */
  readonly #settledAt = new Map<string, number>();

  /** Takes the current state of all services of the command, and returns the names of those in a crash loop. */
  update(views: readonly Convergence[], now: number): readonly string[] {
    for (const view of views) this.#record(view, now);
    return views.filter((view) => this.#isInCrashLoop(view, views)).map(({ name }) => name);
  }

  #record({ name, slots, status }: Convergence, now: number): void {
    if (status.kind === "working") this.#settledAt.delete(name);
    else if (!this.#settledAt.has(name)) this.#settledAt.set(name, now);
    for (const { name: replica, crash } of slots) {
      if (crash === undefined) continue;
      const history = this.#crashes.get(replica) ?? { taskIds: new Set(), firstAt: now, lastAt: now };
      if (!history.taskIds.has(crash.taskId)) history.lastAt = now;
      history.isRejected = crash.isRejected === true;
      history.taskIds.add(crash.taskId);
      this.#crashes.set(replica, history);
    }
  }

  #isInCrashLoop(view: Convergence, views: readonly Convergence[]): boolean {
    const histories = this.#listRepeatedCrashes(view);
    if (view.status.kind !== "working" || histories.length === 0) return false;
    const othersStartedAt = Math.max(
      ...views.filter((other) => other !== view).map((other) => this.#getStartTime(other)),
    );
    return histories.some(
      ({ firstAt, lastAt, isRejected }) =>
        lastAt - Math.max(firstAt, othersStartedAt) >= (isRejected ? rejectedGraceMs : graceMs),
    );
  }

  /** Returns Infinity while the service is starting. A service that keeps crashing too does not delay the decision. */
  #getStartTime(view: Convergence): number {
    const isCrashing = this.#listRepeatedCrashes(view).length > 0;
    return this.#settledAt.get(view.name) ?? (isCrashing ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY);
  }

  #listRepeatedCrashes({ slots }: Convergence): readonly CrashHistory[] {
    return slots
      .flatMap(({ name, crash }) => (crash === undefined ? [] : (this.#crashes.get(name) ?? [])))
      .filter(({ taskIds }) => taskIds.size >= minCrashes);
  }
}
