import type { ServiceId } from "../../../../../base/id.ts";
import { accessLogTailMax } from "../../../../../model/api/route-responses.ts";
import { type AccessLogEntry, getEndTime } from "../../../../../model/http/node-status.ts";
import type { NodeClient } from "../../../../../model/node/query.ts";
import { accessLogQuery } from "../../../../../model/parse/node-queries.ts";
import type { ProxyTally } from "../../canary-tally.ts";

/**
 * Reads the requests of a proxy that runs an older version, and has no counters for each task. Its log lacks hanging
 * requests, and attempts that were retried. Returns undefined for the first reply.
 */
export async function readNewLogEntries(
  client: NodeClient | undefined,
  serviceId: ServiceId,
  proxy: ProxyTally,
  signal: AbortSignal,
): Promise<readonly AccessLogEntry[] | undefined> {
  const { cursor } = proxy;
  // Use a proxy's first reply only to initialize the cursor. Earlier requests are not counted, because they may have
  // gone to another task that had the same address.
  const limit = cursor === undefined ? 1 : accessLogTailMax;
  const request = { serviceId, since: 0, endedAfter: cursor ?? 0, limit };
  const entries = await accessLogQuery.send(client, request, signal);
  const last = entries.at(-1);
  proxy.cursor = last === undefined ? (cursor ?? 0) : getEndTime(last);
  return cursor === undefined ? undefined : entries;
}
