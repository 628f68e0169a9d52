import type { proxyUpdateStatusSchema } from "../parse/proxy-message.ts";
import type { Parsed } from "../parse/schema.ts";
import type { taskTrafficSchema } from "../parse/task-traffic.ts";

export interface ProxyStatus {
  /** The ACME account thumbprint that the proxy currently uses in its responses to challenges. */
  readonly acmeThumbprint?: string;
  /** Statistics by route ID. */
  readonly routes: Readonly<Record<string, RouteStatistics>>;
}

export interface AccessLogRequest {
  readonly serviceId: string;
  /** Returns only entries at or after this time, in milliseconds since the Unix epoch. */
  readonly since: number;
  /**
   * Returns only requests that ended after this time. The log is sorted by end time, so this value can be used as a
   * cursor.
   */
  readonly endedAfter?: number;
  /** The maximum number of entries to return. The newest entries are returned. */
  readonly limit: number;
}

export interface ProxyUpdateRequest {
  /** The minimum version of each service. */
  readonly services: readonly { readonly id: string; readonly version: number }[];
}

export type ProxyUpdateStatus = Parsed<typeof proxyUpdateStatusSchema>;

export interface TaskTrafficRequest {
  readonly serviceId: string;
}

/**
 * The counters of one task in one route of a node's proxy. They do not start at zero, so only the difference between
 * two readings with the same `address` and `epoch` is meaningful.
 */
export type TaskTraffic = Parsed<typeof taskTrafficSchema>;

/** The problems that prevent a node's proxy from serving some or all of its routes. Stored in `NodeDescription`. */
export interface ProxyHealth {
  /** Set if the proxy is not running, for example because HAProxy is not installed or port 80 is in use. */
  readonly error?: string;
  readonly rejections?: readonly Rejection[];
  /** The IDs of the routes whose basic authentication secret is still being loaded. */
  readonly loadingRoutes?: readonly string[];
  readonly failingRoutes?: readonly FailingRoute[];
  /** The version of HAProxy, if it runs but is too old to follow all retry rules. */
  readonly outdatedVersion?: string;
}

/** A route that has ready tasks, but whose requests mostly get a 5xx status. */
export interface FailingRoute {
  readonly id: string;
  /** Milliseconds since the Unix epoch. */
  readonly since: number;
  /** The most frequent status, with its cause. */
  readonly reason: string;
}

/** A route or certificate that the proxy has rejected. Other routes and certificates are unaffected. */
export interface Rejection {
  readonly kind: "route" | "certificate";
  /** The ID of the route, or the host of the certificate. */
  readonly id: string;
  readonly reason: string;
}

/**
 * The counters of one route on one node. They never decrease while `skeind` is running, even when HAProxy is reloaded.
 */
export interface RouteCounters {
  readonly requests: number;
  readonly responses4xx: number;
  readonly responses5xx: number;
}

export interface RouteStatistics extends RouteCounters {
  /** The average time until the task's response headers arrived, over the last 1,024 requests. */
  readonly latencyMs: number;
}

/** A request that the proxy has repeated can have a second entry, with status 502, for the first delivery. */
export interface AccessLogEntry {
  readonly routeId: string;
  /** Milliseconds since the Unix epoch. */
  readonly time: number;
  readonly client: string;
  /** -1 if the client disconnected before the response. */
  readonly status: number;
  readonly bytes: number;
  readonly durationMs: number;
  /**
   * The task's mesh address. Undefined if the proxy responded itself. Recent HAProxy versions also omit the address if
   * the task has closed a reused connection without a response.
   */
  readonly taskAddress: string | undefined;
  readonly method: string;
  /** The host and path, as the client sent them. The query string is not logged, because it may contain credentials. */
  readonly url: string;
  /** Why the request has failed, as a phrase for users. */
  readonly cause?: string;
}

export function getEndTime({ time, durationMs }: AccessLogEntry): number {
  return time + Math.max(0, durationMs);
}

export const duplicateRouteReason =
  "another service of the stack has a route with the same host and path; remove one of the routes";
