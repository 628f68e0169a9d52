import { healthPath } from "./path-patterns.ts";
import type { ProxyState } from "./proxy-state.ts";
import { outOfServiceKey, unreachableKey } from "./route-map.ts";

/*
 * HAProxy outlives skeind, so it decides alone whether its node is in rotation. The worker renews two leases while it
 * follows a leader. A node whose long lease has expired leaves the rotation, but only while a witness, which is another
 * ingress node, holds its short lease. If all nodes lose the leader or their skeind, all of them therefore stay.
 * The leases are stick table entries, whose expiry does not depend on the time of day.
 */

export interface LeaseDurations {
  /** How long a node is a witness for the other nodes. It must cover several of the worker's renewals. */
  readonly shortMs: number;
  /**
   * How long a node stays in rotation. It covers a restart of skeind. When the leader fails, every short lease must have
   * expired, and every witness must have been probed, before the first long lease expires.
   */
  readonly longMs: number;
  readonly probeIntervalMs: number;
}

const defaultDurations: LeaseDurations = { shortMs: 6_000, longMs: 15_000, probeIntervalMs: 2_000 };
const [shortLease, longLease, witnessBackend] = ["short-lease", "long-lease", "witnesses"];
/** The query of a probe, and the body of a positive response. An older version responds with "ok". */
const witnessWord = "current";

export const leaseRenewalCommands: readonly string[] = [shortLease, longLease].map(
  (table) => `set table ${table} key 1 data.gpt0 1`,
);

export function renderHealthRules(mapFile: string): readonly string[] {
  const respond = (status: number, text: string): string =>
    `http-request return status ${status} content-type text/plain string "${text}\\n" hdr Cache-Control no-store if { path ${healthPath} }`;
  const fail = respond(503, "out of service");
  const hasKey = (key: string): string => `{ str(${key}),map_beg(${mapFile}) -m found }`;
  const holds = (lease: string): string => `{ int(1),in_table(${lease}) }`;
  const isProbe = `{ query -m str ${witnessWord} }`;
  return [
    `http-request set-log-level silent if { path ${healthPath} } ${isProbe}`,
    `${fail} ${hasKey(outOfServiceKey)}`,
    `${fail} { query -m str strict ${witnessWord} } ${hasKey(unreachableKey)}`,
    `${fail} !${holds(longLease)} { nbsrv(${witnessBackend}) gt 0 }`,
    `${respond(200, witnessWord)} ${isProbe} ${holds(shortLease)}`,
    respond(200, "ok"),
  ];
}

/** Returns the lines of each backend, by its name. */
export function renderHealthBackends(
  state: ProxyState,
  httpPort: number,
  { shortMs, longMs, probeIntervalMs }: LeaseDurations = defaultDurations,
): Readonly<Record<string, readonly string[]>> {
  const renderTable = (ms: number): string => `stick-table type integer size 16 expire ${ms}ms store gpt0`;
  return {
    [shortLease]: [renderTable(shortMs)],
    [longLease]: [renderTable(longMs)],
    [witnessBackend]: [
      "no log",
      `option httpchk GET ${healthPath}?${witnessWord}`,
      `http-check expect string ${witnessWord}`,
      ...listWitnessServers(state).map(
        ({ address, sendsProxyHeader }, index) =>
          `server w${index} ${address}:${httpPort} check inter ${probeIntervalMs}ms rise 2 fall 1${sendsProxyHeader ? " check-send-proxy" : ""} disabled`,
      ),
    ],
  };
}

/**
 * A new HAProxy worker has no lease, and would assume that every witness is up. The witnesses therefore start disabled,
 * and count only after they have been probed.
 */
export function listWitnessActivationCommands(frontend: string): readonly string[] {
  return [...frontend.matchAll(/^ {2}server (w\d+) /gm)].flatMap(([, name]) => [
    `enable server ${witnessBackend}/${name}`,
    `set server ${witnessBackend}/${name} health down`,
  ]);
}

/** A witness requires the PROXY header only if this node's source address is a trusted proxy, so try both ways. */
function listWitnessServers({
  witnesses = [],
  expectsProxyProtocol,
}: ProxyState): readonly { readonly address: string; readonly sendsProxyHeader: boolean }[] {
  const variants = expectsProxyProtocol === true ? [false, true] : [false];
  return witnesses.flatMap((address) => variants.map((sendsProxyHeader) => ({ address, sendsProxyHeader })));
}
