import { useEffect, useRef, useState } from "react";
import { callApi, getErrorMessage } from "./api.ts";
import { useClusterSelector } from "./live.ts";

export interface FetchState<Data> {
  readonly answer: Data | undefined;
  readonly error: string;
}

interface CompletedFetch<Data> extends FetchState<Data> {
  readonly path: string;
  readonly version: unknown;
}

/**
 * Fetches a path, and refetches when `version` changes. The previous response is kept until the next one arrives, and
 * only one request is in flight at a time.
 */
export function useFetch<Data>(path: string, version: unknown = ""): FetchState<Data> {
  const [done, setDone] = useState<CompletedFetch<Data>>({ path: "", version, answer: undefined, error: "" });
  const pendingPath = useRef<string>(undefined);
  const isConnected = useClusterSelector(
    ({ disconnectedSince: lostSince, leaderless }) => lostSince === undefined && leaderless === undefined,
  );
  // Retry a failed request when the managers are available again.
  useEffect(() => {
    if (isConnected) setDone((before) => (before.error === "" ? before : { ...before, version: {} }));
  }, [isConnected]);
  useEffect(() => {
    const isCurrent = done.path === path && Object.is(done.version, version);
    if (isCurrent || pendingPath.current === path) return; // This effect runs again when the pending response arrives.
    pendingPath.current = path;
    const finish = (result: Partial<FetchState<Data>>): void => {
      if (pendingPath.current !== path) return;
      pendingPath.current = undefined;
      setDone((before) => {
        const answer = before.path === path ? before.answer : undefined;
        return { path, version, answer, error: "", ...result };
      });
    };
    callApi<Data>(path).then(
      (answer) => finish({ answer }),
      (error: unknown) => finish({ error: getErrorMessage(error) }),
    );
  }, [path, version, done]);
  return done.path === path ? done : { answer: undefined, error: "" };
}
