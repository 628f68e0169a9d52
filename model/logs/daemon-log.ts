import type { daemonLogSchema } from "../parse/log-message.ts";
import type { Parsed } from "../parse/schema.ts";
import type { LogSearch } from "./search.ts";

/** A request for the recent lines of a node's skeind log. */
export interface DaemonLogRequest {
  /** Returns only lines that were written after the reply that had this cursor. */
  readonly after: number;
  /** A Unix time in milliseconds. */
  readonly since: number;
  readonly tail?: number;
  readonly search?: LogSearch;
}

export type DaemonLogReply = Parsed<typeof daemonLogSchema>;

/** The number of characters of its own log that skeind keeps. */
export const daemonLogLengthMax = 2 ** 20;
export const daemonLogLinesMax = 10_000;
