import { useEffect, useState } from "react";
import type { ResponseOf } from "../../../../model/api/route-types.ts";
import { type FetchState, useFetch } from "./use-fetch.ts";

/** Nodes sample usage once a minute. */
const usageIntervalMs = 20_000;

/** Like `useFetch`, but also refetches periodically while the page is visible. */
export function usePolling<Body, const Path extends string = string>(
  path: Path,
  version = "",
  pollIntervalMs = usageIntervalMs,
): FetchState<ResponseOf<"GET", Path, Body>> {
  const [round, setRound] = useState(0);
  useEffect(() => {
    const next = (): void => {
      if (!document.hidden) setRound((before) => before + 1);
    };
    const timer = setInterval(next, pollIntervalMs);
    document.addEventListener("visibilitychange", next);
    return () => {
      clearInterval(timer);
      document.removeEventListener("visibilitychange", next);
    };
  }, [pollIntervalMs]);
  return useFetch(path, `${round} ${version}`);
}
