import type { Meta } from "./meta.ts";

/** The changes that users asked for in one turn of the leader, written by the entry that makes them; or a refused one. */
export interface AuditedTurn {
  readonly id: string;
  readonly meta: Meta;
  /** In the order in which they were made. */
  readonly changes: readonly AuditedChange[];
}

/** A change that somebody asked for through the API. */
export interface AuditedChange {
  /** The caller's name. */
  readonly by: string;
  /** Where the caller sat, such as an address. Absent if that is not known. */
  readonly from?: string;
  /** The command in skein's words, with the object's name: "service update shop_web". */
  readonly asked: string;
  /** What it changes: "image web:1 → web:2, env TOKEN". Never has values of variables, or the content of secrets. */
  readonly details: string;
  /** The ids of the objects that were changed. Their events carry the caller's name. */
  readonly objects: readonly string[];
  /** Absent if the change was made. Refusals that are alike count as one: this is the last one's reason, and their number. */
  readonly refused?: { readonly reason: string; readonly count: number };
}

/** Requests that the caller's role does not allow, and that never became commands. `asked` is their method and path. */
export interface RefusedRequest extends Pick<AuditedChange, "by" | "from" | "asked"> {
  readonly reason: string;
  readonly count: number;
}
