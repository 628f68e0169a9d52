import { useEffect, useRef, useState } from "react";
import type { ResponseOf } from "../../../../model/api/route-types.ts";
import { ApiResponseError, callApi } from "./api.ts";
import { describeError } from "./error-text.ts";
import { useClusterSelector } from "./live.ts";

export interface FetchState<Data> {
  readonly data: Data | undefined;
  readonly error: string;
  /** Whether the object does not exist, or belongs to a stack that the user may not see. */
  readonly isNotFound?: boolean;
  /** Whether `data` is from before the last change of the version. */
  readonly isRefreshing?: boolean;
}

interface CompletedFetch<Data> extends FetchState<Data> {
  readonly path: string;
  readonly version: unknown;
}

/**
 * Fetches a path, and refetches when `version` changes. The previous response is kept until the next one arrives, and
 * only one request is in flight at a time.
 */
export function useFetch<Body, const Path extends string = string>(
  path: Path,
  version: unknown = "",
): FetchState<ResponseOf<"GET", Path, Body>> {
  type Data = ResponseOf<"GET", Path, Body>;
  const [done, setDone] = useState<CompletedFetch<Data>>({ path: "", version, data: undefined, error: "" });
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
    // Skipping is safe, because this effect runs again when the pending response arrives.
    if (isCurrent || pendingPath.current === path) return;
    pendingPath.current = path;
    const finish = (result: Partial<FetchState<Data>>): void => {
      if (pendingPath.current !== path) return;
      pendingPath.current = undefined;
      setDone((before) => {
        const data = before.path === path ? before.data : undefined;
        return { path, version, data, error: "", ...result };
      });
    };
    callApi<Body, Path>(path).then(
      (data) => finish({ data }),
      (error: unknown) =>
        finish({
          error: describeError(error),
          isNotFound: error instanceof ApiResponseError && error.status === 404,
        }),
    );
  }, [path, version, done]);
  return done.path === path
    ? { ...done, isRefreshing: !Object.is(done.version, version) }
    : { data: undefined, error: "" };
}
