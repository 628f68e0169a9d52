import { setTimeout } from "node:timers/promises";
import { UnavailableError } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import { escapeLine } from "../../client/text/escape.ts";
import type { AccessLogLine, AccessLogResponse } from "../../model/api/route-responses.ts";
import { type Context, command } from "../command.ts";
import { boolFlag, stringFlag } from "../flag.ts";
import { parseSinceFlag } from "../since.ts";
import { printList } from "../template/list.ts";
import { AccessLogCursor } from "./log-cursor.ts";

const pollIntervalMs = 1_000;
/** The number of entries that each poll requests. */
const entriesPerPoll = 1_000;

export const logs = command({
  usage: "route logs [OPTIONS] SERVICE",
  summary: "Fetch the access log of a service's routes",
  about:
    "Fetch a service's recent HTTP requests from all ingress nodes. Each line shows the time, node, client, method, URL, status, " +
    "size, duration and task, and the cause of a 502, 503 or 504. Each node keeps its newest requests in memory, and query strings are not logged.",
  examples: [
    ["skein route logs -f --tail 20 web", "Show the last 20 requests and follow new requests"],
    ["skein route logs --since 5m --format '{{.Status}} {{.URL}}' web", "Show requests from the last five minutes"],
  ],
  next: "run 'skein service logs SERVICE' to view the application's logs",
  flags: {
    follow: boolFlag("Stream new requests, even after a node failure or leader change", "f"),
    format: stringFlag("Format output: 'json' or a Go template such as '{{.Client}} {{.Status}} {{.URL}}'"),
    since: stringFlag('Show requests since a timestamp (e.g. "2026-01-02T13:23:37Z") or relative time (e.g. "42m")'),
    tail: stringFlag('Number of requests to show from the end of the log, at most 5000 (default "all")', "n"),
  },
  arguments: { min: 1, max: 1 },
  run: async (context, { follow, format, since, tail = "all" }, [service = ""]) => {
    if (format?.startsWith("table") === true) throw new CliError("--format must be json or a Go template, not a table");
    const path = `/skein/v1/services/${encodeURIComponent(service)}/access-log` as const;
    const query = { since: since === undefined ? undefined : parseSinceFlag(since, context.now()) };
    const print = createPrinter(context, format);
    // With --follow, the first request must fetch at least as many entries as later polls, even if it prints fewer.
    // Otherwise, the next poll would treat older entries as new.
    const isTailBelowPollSize = follow === true && /^\d+$/.test(tail) && Number(tail) < entriesPerPoll;
    const first = await context.api.get(path, {
      ...query,
      tail: isTailBelowPollSize ? String(entriesPerPoll) : tail,
    });
    const skippedCount = isTailBelowPollSize ? Math.max(0, first.Entries.length - Number(tail)) : 0;
    print({ ...first, Entries: first.Entries.slice(skippedCount) });
    if (follow !== true) return 0;
    const cursor = new AccessLogCursor();
    cursor.advance(first.Entries);
    for (;;) {
      await setTimeout(pollIntervalMs, undefined, { signal: context.signal });
      const { Entries, Warnings } = await poll(context, path, { ...query, tail: String(entriesPerPoll) });
      const added = cursor.advance(Entries);
      const gap =
        added.length < entriesPerPoll ? [] : [`more than ${entriesPerPoll} requests per poll: some are not shown`];
      print({ Entries: added, Warnings: [...Warnings, ...gap] });
    }
  },
});

async function poll(
  { api, signal }: Context,
  path: `/skein/v1/services/${string}/access-log`,
  query: Readonly<Record<string, string | undefined>>,
): Promise<AccessLogResponse> {
  try {
    return await api.poll(path, query, signal);
  } catch (error) {
    if (!(error instanceof UnavailableError)) throw error;
    return { Entries: [], Warnings: ["the managers are unavailable; retrying"] };
  }
}

/**
 * Returns a function that prints a response. If consecutive responses contain the same warning, the warning is printed
 * only once.
 */
function createPrinter({ terminal }: Context, format: string | undefined): (response: AccessLogResponse) => void {
  let previous: readonly string[] = [];
  return ({ Entries, Warnings }) => {
    for (const warning of Warnings) if (!previous.includes(warning)) terminal.warn(`warning: ${escapeLine(warning)}\n`);
    previous = Warnings;
    if (format === undefined) for (const entry of Entries) terminal.printLine(escapeLine(formatEntry(entry)));
    else printList(terminal, { titles: {}, table: "", rows: Entries.map((entry) => ({ ...entry })) }, { format });
  };
}

function formatEntry(entry: AccessLogLine): string {
  const { Time, Node, Client, Method, URL, Status, Bytes, DurationMs, Backend, Task, Cause } = entry;
  const status = Status < 0 ? "-" : Status;
  return `${Time} ${Node} ${Client} ${Method} ${URL} ${status} ${Bytes}B ${DurationMs}ms ${Task || Backend || "-"}${Cause ? ` (${Cause})` : ""}`;
}
