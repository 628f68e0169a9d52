import type { ProxyRoute } from "./proxy-state.ts";
import { renderRejectionRules } from "./rejected-upload.ts";

/*
 * The period of a stick table is fixed, so the routes with the same period share a table. The usual periods always have a
 * table, and only another period needs a reload. During a reload, the old worker sends its tables to the new worker.
 * HAProxy 2 does not send them within five seconds of its start, or within ten seconds of a reload that received none.
 */

const usualPeriodsMs = [1, 2, 5, 10, 15, 20, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 86_400].map((s) => s * 1_000);
/** The name of the `peers` section, and of its only peer. */
export const localPeer = "local";

export function listRatePeriods(routes: readonly ProxyRoute[]): readonly number[] {
  const periodsMs = routes.flatMap(({ options }) => options?.rateLimit?.periodMs ?? []);
  return [...new Set([...usualPeriodsMs, ...periodsMs])].sort((left, right) => left - right);
}

/** Returns the value of `txn.rate_limit`. The counters belong to the route's ID, because a reload renames the backends. */
export function formatRateLimit({ id, options: { rateLimit } = {} }: ProxyRoute): string | undefined {
  return rateLimit && [rateLimit.requests, rateLimit.periodMs, encodeURIComponent(id)].join("|");
}

export function renderPeerLines(configDirectory: string, periodsMs: readonly number[]): readonly string[] {
  return [
    `bind unix@${configDirectory}/../run/peers.sock mode 600`,
    `server ${localPeer}`,
    // A full table evicts its oldest entries.
    ...periodsMs.map(
      (ms) => `table rate${ms} type binary len 20 size 250k expire ${2 * ms}ms store gpc0,gpc0_rate(${ms}ms)`,
    ),
  ];
}

/** These must be the frontend's last request rules, because a route without a rate limit skips them. */
export function renderRateFrontendRules(periodsMs: readonly number[]): readonly string[] {
  return [
    "http-request allow unless { var(txn.rate_limit) -m found }",
    "http-request set-var(req.period) var(txn.rate_limit),field(2,|),add(0)",
    // Each request counts twice, because HAProxy keeps a rate of 1 for two periods instead of one.
    "http-request set-var(req.max_rate) var(txn.rate_limit),field(1,|),mul(2)",
    "http-request set-var(req.route) var(txn.rate_limit),field(3,|)",
    // An IPv6 client usually has a whole /64 subnet.
    "http-request set-var(req.rate_key) var(txn.client),ipmask(32,64),concat(|,req.route),sha1",
    ...periodsMs.map(
      (ms) =>
        `http-request track-sc0 var(req.rate_key) table ${localPeer}/rate${ms} if { var(req.period) -m int ${ms} }`,
    ),
  ];
}

export const rateBackendRules: readonly string[] = [
  "acl is_over_limit sc0_gpc0_rate,sub(req.max_rate) -m int ge 0",
  ...renderRejectionRules(
    429,
    'return status 429 content-type text/plain string "429 Too Many Requests\\n" hdr Cache-Control no-store hdr Retry-After %[var(req.period),add(999),div(1000)]',
    "is_over_limit",
  ),
  // Count only the accepted requests. Otherwise, a client that keeps retrying would never be served again.
  "http-request sc-inc-gpc0(0)",
  "http-request sc-inc-gpc0(0)",
];
