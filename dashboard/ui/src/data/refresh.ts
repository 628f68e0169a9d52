import { useState, useSyncExternalStore } from "react";
import type { ResponseOf } from "../../../../model/api/route-types.ts";
import { callApi, type RequestOptions } from "./api.ts";
import { toSentence } from "./error-text.ts";
import { setNotice } from "./notice.ts";
import type { FetchState } from "./use-fetch.ts";
import { usePolling } from "./use-polling.ts";

/*
 * Volumes, backups and images are not in the live stream, so their pages poll, and also refetch after each user action.
 */

let changeCount = 0;
const listeners = new Set<() => void>();

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

interface ChangeOptions extends RequestOptions {
  readonly signal: AbortSignal;
  /** Warnings that the user has already seen, and that are not shown again. */
  readonly knownWarnings?: readonly string[] | undefined;
}

/** Sends a change, shows its warnings, and refetches the data of every `useRefreshingFetch` hook. The default method is POST. */
export async function sendChange(path: string, { knownWarnings = [], ...options }: ChangeOptions): Promise<void> {
  try {
    const response = await callApi<{ readonly Warnings?: readonly string[] | null } | undefined>(path, {
      method: "POST",
      ...options,
    });
    const warnings = response?.Warnings?.filter((warning) => !knownWarnings.includes(warning)) ?? [];
    if (warnings.length > 0) setNotice(`Warning: ${warnings.map(toSentence).join(" ")}`);
  } finally {
    // Refetch even if the request failed or was cancelled, because it may still have been applied.
    changeCount += 1;
    for (const listener of listeners) listener();
  }
}

interface RefreshOptions<Data> {
  /** The data is also refetched when this value changes. */
  readonly version?: string;
  /** Returns whether the data describes an operation in progress. If so, the data is polled more often. */
  readonly isActive?: (data: Data) => boolean;
}

const [activeIntervalMs, idleIntervalMs] = [1_000, 5_000];

export function useRefreshingFetch<Body, const Path extends string = string>(
  path: Path,
  { version = "", isActive }: RefreshOptions<ResponseOf<"GET", Path, Body>> = {},
): FetchState<ResponseOf<"GET", Path, Body>> {
  const changes = useSyncExternalStore(subscribe, () => changeCount);
  const [intervalMs, setIntervalMs] = useState(idleIntervalMs);
  const state = usePolling<Body, Path>(path, `${changes} ${version}`, intervalMs);
  const desiredIntervalMs =
    state.data !== undefined && isActive?.(state.data) === true ? activeIntervalMs : idleIntervalMs;
  if (desiredIntervalMs !== intervalMs) setIntervalMs(desiredIntervalMs);
  return state;
}
