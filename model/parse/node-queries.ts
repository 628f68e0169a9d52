import type { Instant } from "../../base/clock.ts";
import { SkeinError } from "../../base/error.ts";
import type { TaskId } from "../../base/id.ts";
import type {
  AccessLogEntry,
  AccessLogRequest,
  ProxyStatus,
  TaskTraffic,
  TaskTrafficRequest,
} from "../http/node-status.ts";
import type { ImageStoreQuery, ImageStoreReport } from "../image/node-protocol.ts";
import type { ChannelQuery } from "../node/channel.ts";
import { NodeQuery } from "../node/query.ts";
import type { DrainRequest, ProxyDrainRequest } from "../task/drain.ts";
import type { CurrentUsage, HistoricalUsage } from "../usage/usage.ts";
import { parseImageStoreReport } from "./image-message.ts";
import { type ParsedProxyStatus, parseAccessLog, parseProxyStatus } from "./proxy-message.ts";
import { parseTaskTrafficReply } from "./task-traffic.ts";
import { parseCurrentUsage, parsePastUsage } from "./usage-message.ts";

/* All queries from the leader to a node. Nodes of other versions use the same topics, so a topic must never change. */

const ignoreReply = (): void => undefined;

/** Asks the node to connect back to the leader. A node supports the query if it has a handler for the channel. */
export function getChannelQuery(kind: string): NodeQuery<ChannelQuery, void> {
  return new NodeQuery(`channel/${kind}`, ignoreReply);
}

/** The node replies once its load balancers have stopped sending traffic to all of the listed tasks. */
export const drainQuery = new NodeQuery<DrainRequest, void>("drain", ignoreReply);

export const currentUsageQuery = new NodeQuery<null, CurrentUsage>("usage", parseCurrentUsage);
/** Returns the samples since the given time on the node's clock. */
export const usageHistoryQuery = new NodeQuery<Instant, HistoricalUsage>("usage-history", parsePastUsage);

export const proxyStatusQuery = new NodeQuery<null, ProxyStatus, ParsedProxyStatus>("proxyStatus", parseProxyStatus);
/** Returns the oldest entry first. */
export const accessLogQuery = new NodeQuery<AccessLogRequest, readonly AccessLogEntry[]>("accessLog", parseAccessLog);
/** Returns one entry per route and task. */
export const taskTrafficQuery = new NodeQuery<TaskTrafficRequest, readonly TaskTraffic[]>(
  "taskTraffic",
  parseTaskTrafficReply,
);
/** Returns the tasks that still have requests in progress. */
export const proxyDrainQuery = new NodeQuery<ProxyDrainRequest, readonly TaskId[], ReadonlySet<unknown>>(
  "proxyDrain",
  (json) => {
    if (Array.isArray(json)) return new Set(json);
    throw new SkeinError("BAD_REQUEST", { reason: "invalid JSON: the reply must be an array" });
  },
);

export const imageStoreQuery = new NodeQuery<ImageStoreQuery, ImageStoreReport>("image-store", parseImageStoreReport);
