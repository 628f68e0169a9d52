import type { AccessLogEntry, RouteStatistics, TaskTraffic } from "../model/http/node-status.ts";
import { placeholderAddress } from "./layout.ts";
import { delayServer } from "./repeat-delay.ts";

const streamSuffix = "+";
const grpcErrorSuffix = "!";
const downloadSuffix = ">";
const truncatedSuffix = "~";
/** An ordinary chunked response is not a stream, because a page that never finishes would count as a success. */
const isStream = "{ res.hdr(content-type) -i -m beg text/event-stream application/grpc }";
const maxPageBytes = 2 ** 20;
/** A healthy task may take any time for these bodies. Without a length, only a page is certain not to be a stream. */
const isDownload = `{ res.hdr_val(content-length) gt ${maxPageBytes} } || !{ res.hdr(content-length) -m found } !{ status 204 304 } !{ res.hdr(content-type) -i -m beg text/html }`;
/**
 * The gRPC codes that correspond to a 5xx status. A call that fails before its first message has the code in its
 * headers. HAProxy cannot read trailers.
 */
const isGrpcError = "{ res.hdr(grpc-status) -m str 2 4 12 13 14 15 }";

/**
 * Counts by slot the responses that HAProxy does not count: those with status 101, streams, downloads, failed gRPC calls,
 * and in `gpc0` the bodies that the script in `no-response.ts` found truncated. Only the first match of each `sc` counts.
 */
export const upgradeTable = {
  name: "upgrades",
  line: "stick-table type string len 24 size 1m store gpc0,conn_cnt",
  /** These must be the frontend's last response rules, because most responses skip them. */
  frontendRules: [
    `http-response allow if { res.hdr_val(content-length) le ${maxPageBytes} } !{ status 101 } !${isStream} !${isGrpcError} !{ var(txn.watched_status) -m found }`,
    `http-response set-var(txn.kind) str(${downloadSuffix}) if ${isDownload}`,
    `http-response set-var(txn.kind) str(${streamSuffix}) if { status 101 } || ${isStream}`,
    `http-response set-var(txn.is_grpc_error) bool(1) if ${isGrpcError} { status 200 }`,
    "http-response set-var(txn.slot) srv_name if { var(txn.kind) -m found } || { var(txn.is_grpc_error) -m found } || { var(txn.watched_status) -m found }",
    "http-response allow unless { var(txn.slot) -m found }",
    "http-response track-sc1 be_name,concat(/,txn.slot) table upgrades if { status 101 }",
    `http-response track-sc1 be_name,concat(/,txn.slot,${grpcErrorSuffix}) table upgrades if { var(txn.is_grpc_error) -m found }`,
    `http-response track-sc1 be_name,concat(/,txn.slot,${truncatedSuffix}) table upgrades if { var(txn.watched_status) -m found }`,
    "http-response track-sc2 be_name,concat(/,txn.slot),concat(,txn.kind) table upgrades if { var(txn.kind) -m found }",
  ],
} as const;

export interface SlotUsage {
  /** "backend/server". */
  readonly slot: string;
  readonly address: string;
  readonly port: number;
  readonly connections: number;
}

/** Parses the CSV output of `show stat`. Columns are looked up by name, because they differ between HAProxy versions. */
function parseRows(csv: string): readonly ((column: string) => string)[] {
  const [header = "", ...lines] = csv.trim().split("\n");
  const columns = new Map(
    header
      .replace("# ", "")
      .split(",")
      .map((name, index) => [name, index]),
  );
  return lines.map((line) => {
    const cells = line.split(",");
    return (column) => cells[columns.get(column) ?? -1] ?? "";
  });
}

/** Parses the output of `show stat` for backends, and returns the statistics keyed by backend name. */
export function parseBackendStatistics(csv: string): ReadonlyMap<string, RouteStatistics> {
  return new Map(
    parseRows(csv).map((read) => [
      read("pxname"),
      {
        requests: Number(read("req_tot")),
        responses4xx: Number(read("hrsp_4xx")),
        responses5xx: Number(read("hrsp_5xx")),
        latencyMs: Number(read("rtime")),
      },
    ]),
  );
}

/**
 * Parses the output of `show stat` for the servers of one backend. Skips the placeholder and the disabled slots.
 * `upgrades` is the output of `show table` for the upgrade table.
 */
export function parseTaskTraffic(csv: string, upgrades: string, workerPid: number): readonly TaskTraffic[] {
  const upgradesBySlot = new Map(
    [...upgrades.matchAll(/ key=(\S+) .* gpc0=(\d+) conn_cnt=(\d+)/g)].map(([, key = "", truncated, count]) => [
      key,
      Number(key.endsWith(truncatedSuffix) ? truncated : count),
    ]),
  );
  return parseRows(csv)
    .filter((read) => read("bck") === "0" && read("svname") !== delayServer && !read("status").startsWith("MAINT"))
    .map((read) => {
      const slot = `${read("pxname")}/${read("svname")}`;
      // HAProxy counts the reset of such a stream as an abort by the client.
      const truncated = upgradesBySlot.get(slot + truncatedSuffix) ?? 0;
      // Ignore `hrsp_1xx`, which also counts interim responses such as "103 Early Hints".
      const started = ["2xx", "3xx", "4xx", "5xx", "other"].reduce(
        (sum, kind) => sum + Number(read(`hrsp_${kind}`)),
        upgradesBySlot.get(slot) ?? 0,
      );
      return {
        address: read("addr").split(":")[0] ?? "",
        epoch: `${workerPid}/${slot}`,
        attempts: Number(read("stot")),
        responses: Math.max(0, started - Number(read("srv_abrt")) - truncated),
        responses5xx: Number(read("hrsp_5xx")) + (upgradesBySlot.get(slot + grpcErrorSuffix) ?? 0),
        streams: upgradesBySlot.get(slot + streamSuffix) ?? 0,
        downloads: upgradesBySlot.get(slot + downloadSuffix) ?? 0,
        cancelled: Math.max(0, Number(read("cli_abrt")) - truncated),
        active: Number(read("scur")),
        isUnreachable: read("status").startsWith("DOWN"),
      };
    });
}

/** Parses the output of `show servers conn`, and returns the routes' slots that have connections in use. */
export function parseBusySlots(output: string): readonly SlotUsage[] {
  return output.split("\n").flatMap((line) => {
    const [slot = "", , address = "", port, , , used] = line.split(" ", 7);
    return /\/s\d+$/.test(slot) && Number(used) > 0
      ? [{ slot, address, port: Number(port), connections: Number(used) }]
      : [];
  });
}

/** Parses the output of `show sess`, and returns the IDs of the streams that use the slot ("backend/server"). */
export function parseStreamIds(output: string, slot: string): readonly string[] {
  const streams = [...output.matchAll(/^(0x[0-9a-f]+): .* be=(\S+) srv=(\S+) /gm)];
  return streams.flatMap(([, id = "", backend, server]) => (`${backend}/${server}` === slot ? [id] : []));
}

/**
 * Parses an access log line, as written by HAProxy's `log-format`. Returns undefined if the request matched no
 * route.
 */
export function parseAccessLogLine(line: string, routeIds: ReadonlyMap<string, string>): AccessLogEntry | undefined {
  const [backend = "", seconds, client = "", result = "", bytes, duration, task, method = "", ...url] = line.split(" ");
  const routeId = routeIds.get(backend);
  if (routeId === undefined || url.length === 0) return undefined;
  const [status, terminationState = "", hasFailed] = result.split("/");
  // The script in `no-response.ts` has written its own line for this request.
  if (hasFailed === "1") return undefined;
  // For a truncated response, the script has saved the task's status there.
  const taskStatus = Number(hasFailed) || Number(status);
  // The status that HAProxy logs for a request without a response depends on its version, so use the termination state.
  const hasClientLeft = /^C[CHQ]/.test(terminationState);
  const hasServerFailed = /^[SK]H/.test(terminationState);
  const taskAddress = task === "-" || task === placeholderAddress ? undefined : task;
  const cause = Number(hasFailed) > 0 ? causes["SD"] : describeFailure(terminationState, taskStatus, taskAddress);
  return {
    routeId,
    time: Math.round(Number(seconds) * 1_000),
    client,
    status: hasClientLeft ? -1 : hasServerFailed ? 502 : taskStatus,
    bytes: Number(bytes),
    durationMs: Number(duration),
    taskAddress,
    method,
    url: url.join(" "),
    ...(cause !== undefined && { cause }),
  };
}

/** The keys are HAProxy's termination states: the side that has ended the request, and the phase of the request. */
const causes: Readonly<Record<string, string>> = {
  SC: "the task refused the connection",
  sC: "the connection to the task timed out",
  SH: "the task closed the connection without a response",
  KH: "the task's node failed",
  sH: "the task did not respond within the route's timeout",
  PH: "the task sent an invalid HTTP response",
  SD: "the task closed the connection during its response",
  sD: "the task's response stalled until the route's timeout",
};

function describeFailure(state: string, status: number, taskAddress: string | undefined): string | undefined {
  if (status === 503 && taskAddress === undefined && /^(SC|sQ)$/.test(state)) return "no task is ready";
  if (state === "--")
    return status >= 502 && taskAddress !== undefined ? "the application sent this status" : undefined;
  // A task may close a WebSocket at any time, and the proxy also rejects requests in the state PH.
  return status === 101 || (state === "PH" && status !== 502) ? undefined : causes[state];
}
