import type { Clock } from "../../../base/clock.ts";
import { wait } from "../../../base/io/wait.ts";
import type { Engine } from "../../engine/engine.ts";

const pollMs = 250;
/** Four of Docker's default health check intervals. After that, the user gets an error instead of a silent wait. */
const maxWaitMs = 120_000;

/**
 * Waits until a pause no longer disturbs the containers' health checks. The engine ends a container's start period when
 * it pauses the container, and waits a full interval after each pause, so frequent pauses would prevent every check.
 *
 * After two minutes, returns "starting" if a container has never been healthy, and "unchecked" if a container has not
 * passed a check since its last pause.
 */
export async function waitForHealthChecks(
  { engine, clock }: { readonly engine: Pick<Engine, "inspect">; readonly clock: Pick<Clock, "monotonic"> },
  containerIds: readonly string[],
  signal: AbortSignal,
): Promise<"ready" | "waited" | "starting" | "unchecked"> {
  const deadline = clock.monotonic() + maxWaitMs;
  for (let hasWaited = false; ; hasWaited = true) {
    const containers = await Promise.all(containerIds.map((id) => engine.inspect(id)));
    const pending = containers.filter((container) => container?.state === "running" && container.health === "starting");
    if (pending.length === 0) return hasWaited ? "waited" : "ready";
    if (clock.monotonic() >= deadline)
      return pending.every((container) => container?.isUncheckedSincePause) ? "unchecked" : "starting";
    await wait(pollMs, signal);
  }
}
