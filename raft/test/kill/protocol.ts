/** A client request to the key-value store. */
export type Request =
  | { readonly kind: "write" | "append"; readonly key: string; readonly value: string }
  | { readonly kind: "read"; readonly key: string; readonly consistency: "quorum" | "lease" };

/** A command from the test to a member process. */
export type Command =
  | { readonly kind: "request"; readonly request: Request }
  | { readonly kind: "add"; readonly id: number; readonly address: string }
  | { readonly kind: "remove"; readonly id: number }
  | { readonly kind: "replace"; readonly id: number; readonly address: string; readonly departing: number }
  | { readonly kind: "dump" };

export interface Dump {
  readonly appliedIndex: number;
  readonly members: readonly number[];
  readonly values: readonly (readonly [key: string, value: string])[];
}

export type Response =
  | { readonly kind: "done"; readonly result?: string; readonly dump?: Dump }
  | { readonly kind: "refused"; readonly code: string; readonly leaderId: number }
  /** The process exited or did not respond in time. */
  | { readonly kind: "lost" };

export interface CommandEnvelope {
  readonly number: number;
  readonly command: Command;
}

/** A message from a member process to the test. */
export type MemberMessage =
  | { readonly kind: "ready" }
  | { readonly kind: "status"; readonly term: number; readonly leads: boolean; readonly leaderId: number }
  | { readonly kind: "response"; readonly number: number; readonly response: Response };

/** The options of a member process. They stay the same when the process restarts. */
export interface MemberOptions {
  readonly id: number;
  /** The address that the member listens on. Peers do not use it directly: they connect to `address`. */
  readonly listen: string;
  readonly address: string;
  readonly directory: string;
  readonly leaseReads: boolean;
}
