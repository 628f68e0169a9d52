import type { Meta } from "./meta.ts";

/**
 * Audit log records of one planning cycle, which can have several batches. The records are written in the same Raft entry
 * as the changes that they describe. Rejected changes are recorded too.
 */
export interface AuditBatch {
  readonly id: string;
  readonly meta: Meta;
  /** In execution order. */
  readonly changes: readonly AuditedChange[];
}

/** A change requested through the API. */
export interface AuditedChange {
  /** The caller's name. */
  readonly by: string;
  /** See `CommandEnvelope.isAutomatic`. */
  readonly isAutomatic?: true;
  /** The origin of the request, such as the client's IP address. Absent if unknown. */
  readonly from?: string;
  /** The equivalent CLI command and the object name, such as "service update shop_web". */
  readonly asked: string;
  /** A summary such as "image web:1 → web:2, env TOKEN". Never includes environment variable values or secret data. */
  readonly details: string;
  /** The stack of the changed object. Absent if the object belongs to no stack. */
  readonly stack?: string;
  /** The ids of the changed objects. Events for these objects include the caller's name. */
  readonly objects: readonly string[];
  /**
   * Absent if the change succeeded. Similar rejections are merged into one record with the latest reason and a count.
   */
  readonly refused?: { readonly reason: string; readonly count: number };
}

/**
 * API requests that were denied by role-based access control. The denial happens before a request is converted to a
 * command, so `asked` holds the HTTP method and path.
 */
export interface DeniedRequest extends Pick<AuditedChange, "by" | "from" | "asked"> {
  readonly reason: string;
  readonly count: number;
}

export function isRejection({ changes }: AuditBatch): boolean {
  return changes[0]?.refused !== undefined;
}
