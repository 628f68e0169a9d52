import type { TaskTraffic } from "../http/node-status.ts";
import { count, flag, keepZero, list, objectSchema, readDocument, text } from "./schema.ts";

/** Parses a node's reply to a `TaskTrafficRequest`. Throws BAD_REQUEST. */
export function parseTaskTrafficReply(json: unknown): readonly TaskTraffic[] {
  return readDocument(list(taskTrafficSchema, maxEntries), json ?? []);
}

/** A reply has one entry for each route and task. */
const maxEntries = 100_000;

export const taskTrafficSchema = objectSchema(
  {
    /** The task's mesh address. */
    address: text,
    /** Changes when the counters are reset. */
    epoch: text,
    /** The requests that the proxy sent or tried to send, including requests that another task served in the end. */
    attempts: count,
    /** The attempts for which the task sent response headers. */
    responses: count,
    /** Includes the gRPC calls that failed with a server error. */
    responses5xx: count,
    /** The responses that announced no length, such as event streams and WebSockets. They may never end. */
    streams: count,
    /**
     * The other responses that may be slow or cancelled although the task is healthy: large bodies, and bodies without a
     * length that are not HTML.
     */
    downloads: keepZero(count),
    /** The attempts that the client ended, before or during the response. */
    cancelled: count,
    /** The requests, streams and WebSockets that are open now. */
    active: count,
    /** True from a failed connection until the task accepts connections again. The task gets no requests in between. */
    isUnreachable: flag,
  },
  {
    defaults: {
      address: "",
      epoch: "",
      attempts: 0,
      responses: 0,
      responses5xx: 0,
      streams: 0,
      cancelled: 0,
      active: 0,
      isUnreachable: false,
    },
  },
);
