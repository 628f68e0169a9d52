/**
 * One client call. If `return` is undefined, the outcome is unknown: the call may take effect at any later time, or
 * never.
 */
export interface Operation {
  readonly client: number;
  readonly key: string;
  /**
   * The start time. Times are integers on a clock shared by all clients. An operation that returns at time t precedes
   * only the operations that start after t.
   */
  readonly call: number;
  readonly return: number | undefined;
  readonly kind: "write" | "append" | "read";
  /** The written or appended value. Ignored for reads. */
  readonly value: string;
  /** The result of a read: the register value ("" if never written), or the list items joined by ",". */
  readonly result?: string;
}

/** Returns the latest time at which the operation can take effect. */
export function getEndTime(operation: Operation): number {
  return operation.return ?? Number.POSITIVE_INFINITY;
}

/**
 * Formats an operation for display. If a result is long, its beginning is cut off, which drops the oldest items of a
 * list.
 */
export function formatOperation(operation: Operation): string {
  const { client, kind, call, value } = operation;
  if (kind === "read" && operation.return === undefined) return `client ${client}: read, no response [${call}..]`;
  const action = kind === "read" ? `read -> ${quote(operation.result ?? "?")}` : `${kind} ${quote(value)}`;
  return `client ${client}: ${action} [${call}..${operation.return ?? "unknown"}]`;
}

export function quote(text: string): string {
  return JSON.stringify(text.length > 60 ? `…${text.slice(-60)}` : text);
}
