import { useState, useSyncExternalStore } from "react";
import { callApi, type RequestOptions } from "./api.ts";
import type { FetchState } from "./use-fetch.ts";
import { usePolling } from "./use-polling.ts";

/* Volumes, backups and images are not in the live stream. Their pages poll, and refetch as soon as the user changes one. */

let changeCount = 0;
const listeners = new Set<() => void>();

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Sends a change, and then refetches the data of every `useRefreshed` hook. The default method is POST. */
export async function sendChange(path: string, options: RequestOptions & { readonly signal: AbortSignal }): Promise<void> {
  try {
    await callApi<{ readonly Warnings?: readonly string[] | null } | undefined>(path, { method: "POST", ...options });
  } finally {
    // A request that failed or was cancelled may still have been applied.
    changeCount += 1;
    for (const listener of listeners) listener();
  }
}

interface RefreshOptions<Data> {
  /** The data is also refetched when this value changes. */
  readonly version?: string;
  /** Whether the data describes an operation in progress, which is then polled more often. */
  readonly isActive?: (data: Data) => boolean;
}

const [activeIntervalMs, idleIntervalMs] = [1_000, 5_000];

export function useRefreshed<Data>(path: string, { version = "", isActive }: RefreshOptions<Data> = {}): FetchState<Data> {
  const changes = useSyncExternalStore(subscribe, () => changeCount);
  const [intervalMs, setIntervalMs] = useState(idleIntervalMs);
  const state = usePolling<Data>(path, `${changes} ${version}`, intervalMs);
  const wantedMs = state.data !== undefined && isActive?.(state.data) === true ? activeIntervalMs : idleIntervalMs;
  if (wantedMs !== intervalMs) setIntervalMs(wantedMs);
  return state;
}
