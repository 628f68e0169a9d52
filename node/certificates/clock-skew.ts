import { realClock } from "../../base/io/real.ts";
import { describeClockSkew } from "../../manager/io/certificates/clock-skew.ts";
import { fetchManagerTime } from "../../manager/io/certificates/manager-time.ts";

const requestTimeoutMs = 5_000;

/** Only a few managers are queried, because a single response is enough. */
const maxQueriedManagers = 5;

/**
 * Compares this host's clock with a manager's clock. Returns a description of the skew, or undefined if the clocks
 * agree or no manager responds. The manager is not authenticated, because certificates cannot be verified with a wrong
 * clock. The result is therefore untrusted and must be used only in messages.
 */
export async function detectClockSkew(addresses: readonly string[], signal: AbortSignal): Promise<string | undefined> {
  const responses = addresses
    .slice(0, maxQueriedManagers)
    .map((address) => fetchManagerTime(address, { signal, timeoutMs: requestTimeoutMs }));
  const time = await Promise.any(responses).catch(() => signal.throwIfAborted()); // No manager responded.
  return describeClockSkew(time ?? undefined, realClock.now());
}
