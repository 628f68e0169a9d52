import type { Clock } from "../../../base/clock.ts";
import { formatWaitTime } from "../../../base/duration.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import type { HistoryRequest } from "../../../model/volume/restore-point.ts";
import type { FeatureHost, RestorePointRequest } from "../../io/feature.ts";

/** A failure, such as a timeout, delays each refresh that tries again. Such attempts get at most 2% of the time. */
const retry = { minMs: 600_000, factor: 50 } as const;

/** Stores the restore points of one standby. A failure never stops the refreshes. */
export class RestorePointKeeper {
  readonly #host: Pick<FeatureHost, "keepRestorePoint"> & { readonly clock: Pick<Clock, "monotonic"> };
  #failure: { readonly error: string; readonly retryAt: number } | undefined;

  constructor(host: Pick<FeatureHost, "keepRestorePoint" | "clock">) {
    this.#host = host;
  }

  /** Returns the error of the last attempt, if that attempt has failed. */
  async keep(request: RestorePointRequest & HistoryRequest, signal: AbortSignal): Promise<string | undefined> {
    const { clock } = this.#host;
    const startedAt = clock.monotonic();
    if (request.reason === "hourly" && startedAt < (this.#failure?.retryAt ?? 0)) return this.#failure?.error;
    try {
      await withTimeout(request.timeoutMs, signal, (within) => this.#host.keepRestorePoint(request, within));
      this.#failure = undefined;
    } catch (cause) {
      signal.throwIfAborted();
      const ms = clock.monotonic() - startedAt;
      const error =
        ms < request.timeoutMs
          ? getErrorMessage(cause)
          : `it took more than ${formatWaitTime(request.timeoutMs)}: raise skein.standby.max-age`;
      this.#failure = { error, retryAt: startedAt + Math.max(retry.minMs, retry.factor * ms) };
    }
    return this.#failure?.error;
  }
}
