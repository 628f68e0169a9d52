import type { AccessLogEntry, RouteStatistics } from "../model/http/node-status.ts";

export interface SlotUsage {
  /** "backend/server". */
  readonly slot: string;
  readonly address: string;
  readonly connections: number;
}

/**
 * Parses the CSV output of `show stat`, and returns the statistics keyed by backend name. Columns are looked up by
 * name, because they differ between HAProxy versions.
 */
export function parseBackendStatistics(csv: string): ReadonlyMap<string, RouteStatistics> {
  const [header = "", ...lines] = csv.trim().split("\n");
  const columns = header.replace("# ", "").split(",");
  const [requests = 0, status4xx = 0, status5xx = 0, latency = 0] = ["req_tot", "hrsp_4xx", "hrsp_5xx", "rtime"].map(
    (name) => columns.indexOf(name),
  );
  return new Map(
    lines.map((line) => {
      const cells = line.split(",");
      const read = (column: number): number => Number(cells[column]) || 0;
      return [
        cells[0] ?? "",
        {
          requests: read(requests),
          responses4xx: read(status4xx),
          responses5xx: read(status5xx),
          latencyMs: read(latency),
        },
      ];
    }),
  );
}

/** Parses the output of `show servers conn`, and returns the slots that have connections in use. */
export function parseBusySlots(output: string): readonly SlotUsage[] {
  return output.split("\n").flatMap((line) => {
    const [slot = "", , address = "", , , , used] = line.split(" ", 7);
    return !line.startsWith("#") && Number(used) > 0 ? [{ slot, address, connections: Number(used) }] : [];
  });
}

/**
 * Parses an access log line, as written by the frontend's `log-format`. Returns undefined if the request matched no
 * route.
 */
export function parseAccessLogLine(line: string, routeIds: ReadonlyMap<string, string>): AccessLogEntry | undefined {
  const [backend = "", seconds, client = "", status, bytes, duration, task, method = "", ...url] = line.split(" ");
  const routeId = routeIds.get(backend);
  if (routeId === undefined || url.length === 0) return undefined;
  return {
    routeId,
    time: Math.round(Number(seconds) * 1_000),
    client,
    status: Number(status),
    bytes: Number(bytes),
    durationMs: Number(duration),
    taskAddress: task === "-" ? undefined : task,
    method,
    url: url.join(" "),
  };
}
