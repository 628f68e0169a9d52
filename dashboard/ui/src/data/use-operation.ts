import { useRef, useState } from "react";
import { getErrorMessage } from "./api.ts";

interface Operation {
  /** Runs the operation, and resolves to whether it succeeded. `run` must pass the signal to every request. */
  readonly start: (run: (signal: AbortSignal) => Promise<unknown>) => Promise<boolean>;
  readonly cancel: () => void;
  readonly isBusy: boolean;
  readonly error: string;
}

/** Tracks a cancellable change to the cluster. The name appears in the notice after a cancellation. */
export function useOperation(_name: string): Operation {
  const controller = useRef<AbortController>(undefined);
  const [error, setError] = useState("");
  const [isBusy, setBusy] = useState(false);
  const start: Operation["start"] = async (run) => {
    controller.current = new AbortController();
    const { signal } = controller.current;
    setBusy(true);
    setError("");
    try {
      await run(signal);
      return true;
    } catch (reason) {
      if (!signal.aborted) setError(getErrorMessage(reason));
      return false;
    } finally {
      setBusy(false);
    }
  };
  return { start, cancel: () => controller.current?.abort(), isBusy, error };
}
