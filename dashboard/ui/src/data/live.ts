import { useSyncExternalStore } from "react";
import { getErrorMessage } from "../../../../base/error.ts";
import type { LiveLine, LiveManager, LiveRows, Problem } from "../../../../model/api/live.ts";
import type { Caller } from "../../../../model/cluster/access.ts";
import { readJsonLines } from "./api.ts";
import { followStream } from "./follow.ts";
import { getAuthHeaders } from "./session.ts";

type Tables = { readonly [Table in keyof LiveRows]: Map<string, LiveRows[Table]> };

/** The UI's view of the cluster. Every change produces a new object. */
export interface Cluster {
  readonly tables: Tables;
  readonly problems: readonly Problem[];
  readonly caller: Caller | undefined;
  readonly version: string;
  /** See `DraftStore`. */
  readonly draftKey?: string | undefined;
  /** Empty if no admin has named the cluster. */
  readonly name: string;
  readonly managers: readonly LiveManager[];
  /** False until the first heartbeat, which reports whether the cluster has a leader. */
  readonly hasHeartbeat: boolean;
  /** The reason why the cluster has no leader, and when that was first reported. Undefined while there is a leader. */
  readonly leaderless: { readonly reason: string; readonly since: number } | undefined;
  /** True if the user is not signed in or their access was revoked. */
  readonly isSignedOut: boolean;
  /** False until the initial state has been received. */
  readonly isLoaded: boolean;
  /** The browser time of the last message before the connection was lost. Undefined while connected. */
  readonly disconnectedSince: number | undefined;
  /** The error from the most recent connection. */
  readonly failure: string;
  /** The cluster's time minus the browser's time. */
  readonly clockOffset: number;
}

function createEmptyTables(): Tables {
  return {
    node: new Map(),
    network: new Map(),
    secret: new Map(),
    config: new Map(),
    service: new Map(),
    task: new Map(),
  };
}

/** The server sends a keepalive every ten seconds. After three missed keepalives, the connection is considered dead. */
const keepaliveTimeoutMs = 30_000;

class LiveStore {
  #cluster: Cluster = {
    tables: createEmptyTables(),
    problems: [],
    caller: undefined,
    version: "",
    name: "",
    managers: [],
    hasHeartbeat: false,
    leaderless: undefined,
    isSignedOut: false,
    isLoaded: false,
    disconnectedSince: undefined,
    failure: "",
    clockOffset: 0,
  };
  #pendingTables: Tables | undefined;
  #lastMessageAt = Date.now();
  #frame: number | undefined;
  readonly #listeners = new Set<() => void>();

  readonly snapshot = (): Cluster => this.#cluster;

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  /** Streams the cluster state for as long as the page is open. */
  follow(): Promise<void> {
    // Every new connection starts with a full snapshot.
    return followStream(
      (signal) => this.#read(signal),
      (error = "") =>
        this.#update({
          disconnectedSince: this.#cluster.isLoaded ? this.#lastMessageAt : undefined,
          failure: getErrorMessage(error),
        }),
    );
  }

  async #read(closed: AbortSignal): Promise<void> {
    const keepaliveTimeout = new AbortController();
    let timer = setTimeout(() => keepaliveTimeout.abort(), keepaliveTimeoutMs);
    const signal = AbortSignal.any([closed, keepaliveTimeout.signal]);
    const response = await fetch("/api/skein/v1/live", { signal, headers: getAuthHeaders() });
    this.#update({ isSignedOut: response.status === 401 });
    for await (const lines of readJsonLines<LiveLine>(response)) {
      clearTimeout(timer);
      timer = setTimeout(() => keepaliveTimeout.abort(), keepaliveTimeoutMs);
      this.#lastMessageAt = Date.now();
      for (const line of lines) this.#handleLine(line);
    }
  }

  #handleLine(line: LiveLine): void {
    switch (line.kind) {
      case "caller":
        this.#update({
          caller: line.caller,
          version: line.version,
          draftKey: line.draftKey,
          disconnectedSince: undefined,
        });
        break;
      case "reset":
        this.#pendingTables = createEmptyTables();
        break;
      case "complete":
        this.#update({ tables: this.#pendingTables ?? this.#cluster.tables });
        this.#pendingTables = undefined;
        break;
      case "rows": {
        const table = (this.#pendingTables ?? this.#cluster.tables)[line.table] as Map<string, { readonly id: string }>;
        for (const row of line.put) table.set(row.id, row);
        for (const id of line.drop) table.delete(id);
        if (this.#pendingTables === undefined) this.#update({});
        break;
      }
      case "cluster":
        this.#update({ name: line.name });
        break;
      case "problems":
        // The first list follows the first snapshot. Before it, every object would look healthy.
        this.#update({ problems: line.problems, isLoaded: true });
        break;
      case "alive": {
        const { now, managers = [], leaderless: reason } = line;
        const leaderless = reason === undefined ? undefined : { reason, since: this.#cluster.leaderless?.since ?? now };
        this.#update({
          disconnectedSince: undefined,
          clockOffset: now - Date.now(),
          managers,
          leaderless,
          hasHeartbeat: true,
        });
      }
    }
  }

  /** Batches changes into one render per animation frame. */
  #update(part: Partial<Cluster>): void {
    this.#cluster = { ...this.#cluster, ...part };
    this.#frame ??= requestAnimationFrame(() => {
      this.#frame = undefined;
      for (const listener of this.#listeners) listener();
    });
  }
}

export const live = new LiveStore();

/** Returns the whole cluster state and re-renders on every change. */
export function useCluster(): Cluster {
  return useSyncExternalStore(live.subscribe, live.snapshot);
}

/** Returns part of the cluster state and re-renders only when the selected value changes. */
export function useClusterSelector<Selection>(select: (cluster: Cluster) => Selection): Selection {
  return useSyncExternalStore(live.subscribe, () => select(live.snapshot()));
}
