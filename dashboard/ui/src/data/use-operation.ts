import { useEffect, useRef, useState } from "react";
import { hasAppliedChanges } from "./api.ts";
import { describeError } from "./error-text.ts";
import { setNotice } from "./notice.ts";

interface Operation {
  /** Runs the operation, and resolves to whether it succeeded. `run` must pass the signal to every request. */
  readonly start: (run: (signal: AbortSignal) => Promise<unknown>) => Promise<boolean>;
  /** Aborts the request in flight, and prevents all retries and further requests. */
  readonly cancel: () => void;
  readonly isBusy: boolean;
  readonly error: string;
}

/**
 * Tracks a cancellable change to the cluster. Leaving the page cancels the change. `name` is used in the notice that
 * reports a cancellation, or a failure that occurs after the component has unmounted.
 */
export function useOperation(name: string): Operation {
  const running = useRef<{ readonly controller: AbortController; readonly path: string }>(undefined);
  const isMounted = useRef(false);
  const [error, setError] = useState("");
  const [isBusy, setBusy] = useState(false);
  // On unmount, cancel the operation only if the user has left the page. An operation often removes the button that
  // started it, and must keep running in that case.
  useEffect(() => {
    isMounted.current = true;
    return () => {
      isMounted.current = false;
      if (running.current?.path !== location.pathname) running.current?.controller.abort();
    };
  }, []);
  const start: Operation["start"] = async (run) => {
    if (running.current !== undefined) return false;
    running.current = { controller: new AbortController(), path: location.pathname };
    const { signal } = running.current.controller;
    setBusy(true);
    setError("");
    setNotice("");
    try {
      await run(signal);
      return true;
    } catch (reason) {
      if (signal.aborted) setNotice(describeCancellation(name, signal));
      else if (isMounted.current) setError(describeError(reason));
      else setNotice(`"${name}" failed: ${describeError(reason)}`);
      return false;
    } finally {
      running.current = undefined;
      setBusy(false);
    }
  };
  return { start, cancel: () => running.current?.controller.abort(), isBusy, error };
}

/**
 * Describes a cancelled operation. The outcome can be uncertain, because a manager may have committed a request before
 * the connection was closed.
 */
function describeCancellation(name: string, signal: AbortSignal): string {
  const outcome = hasAppliedChanges(signal)
    ? "Some of its changes had already been applied and were not undone."
    : "If a manager had already accepted the request, the change still takes effect.";
  return `"${name}" was cancelled and will not be retried. ${outcome} The Activity page lists all applied changes.`;
}
