import type { Instant } from "../base/clock.ts";
import type { AccessLogEntry, RouteCounters } from "../model/http/node-status.ts";
import type { ProxyRoute } from "./proxy-state.ts";

/* Detects the routes whose requests mostly fail, from the counters of one node's proxy. */

/** A route is evaluated by the fewest recent samples that contain this many requests. */
const minRequests = 10;
/** A task that restarts fails requests for a moment, so the failures must span this time. */
const minDurationMs = 15_000;
/** Older requests say nothing about a route, so a report also ends without traffic. */
const maxAgeMs = 15 * 60_000;

interface Sample {
  readonly at: Instant;
  readonly requests: number;
  readonly errors: number;
}

/** A period in which most requests have failed. */
interface Streak {
  readonly since: Instant;
  readonly samples: readonly Sample[];
  readonly isConfirmed: boolean;
}

interface RouteState {
  readonly endpoints: ReadonlySet<string>;
  readonly counters?: RouteCounters | undefined;
  readonly streak?: Streak | undefined;
}

export class RouteFailureDetector {
  #routes: ReadonlyMap<string, RouteState> = new Map();

  /**
   * Selects the routes to evaluate. A route without tasks or in maintenance mode responds with status 503 for a known
   * reason. A route whose tasks have all been replaced starts afresh, because the new tasks may be the fix.
   */
  setRoutes(routes: readonly ProxyRoute[]): void {
    const served = routes.filter(
      ({ endpoints, maintenancePage }) => endpoints.length > 0 && maintenancePage === undefined,
    );
    this.#routes = new Map(
      served.map(({ id, endpoints: list }) => {
        const [before, endpoints] = [
          this.#routes.get(id),
          new Set(list.map(({ address, port }) => `${address}:${port}`)),
        ];
        const keepsTask = [...endpoints].some((endpoint) => before?.endpoints.has(endpoint));
        return [id, { ...(keepsTask && before), endpoints }];
      }),
    );
  }

  record(statistics: ReadonlyMap<string, RouteCounters>, at: Instant): void {
    const advance = ([id, state]: readonly [string, RouteState]): [string, RouteState] => {
      const counters = statistics.get(id);
      if (counters === undefined || state.counters === undefined) return [id, { ...state, counters }];
      const requests = counters.requests - state.counters.requests;
      const errors = counters.responses5xx - state.counters.responses5xx;
      return [id, { ...state, counters, streak: extendStreak(state.streak, { at, requests, errors }) }];
    };
    this.#routes = new Map([...this.#routes].map(advance));
  }

  listFailing(): readonly { readonly id: string; readonly since: Instant }[] {
    return [...this.#routes].flatMap(([id, { streak }]) => (streak?.isConfirmed ? [{ id, since: streak.since }] : []));
  }
}

function extendStreak(streak: Streak | undefined, sample: Sample): Streak | undefined {
  const samples = [...(streak?.samples ?? []), sample].filter(
    ({ at, requests }) => requests > 0 && Math.abs(sample.at - at) < maxAgeMs,
  );
  const sum = (key: "requests" | "errors", from = 0): number =>
    samples.slice(from).reduce((total, each) => total + each[key], 0);
  while (sum("requests", 1) >= minRequests) samples.shift();
  const { since = sample.at, isConfirmed = false } = streak ?? {};
  // The lower limit for the end keeps a route near the limit from causing an alert every minute.
  if (sum("errors") <= sum("requests") * (isConfirmed ? 0.25 : 0.5)) return undefined;
  const isProven = sample.errors > 0 && sum("requests") >= minRequests && sample.at - since >= minDurationMs;
  return { since, samples, isConfirmed: isConfirmed || isProven };
}

/** Describes the most frequent failure among a route's latest requests. */
export function describeCommonFailure(log: readonly AccessLogEntry[], routeId: string): string {
  const failures = log.filter((entry) => entry.routeId === routeId && entry.status >= 500).slice(-minRequests);
  const groups = Map.groupBy(
    failures,
    ({ status, cause }) => `status ${status}, ${cause ?? "sent by the application"}`,
  );
  return [...groups].sort(([, left], [, right]) => right.length - left.length)[0]?.[0] ?? "a 5xx status";
}
