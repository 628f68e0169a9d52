/**
 * Defines every error that a caller can handle, with its HTTP status and gRPC status name. `rpc: true` means that
 * Docker clients expect the message to have SwarmKit's prefix ("rpc error: code = X desc = …").
 *
 * Error codes are public, so never reuse a retired code. Each `text` is part of the wire format: when a node receives
 * an error over gRPC, it identifies the error by comparing the message with `text` (see proto/grpc-error.ts).
 */
export const errorDefinitions = {
  INVALID: { http: 400, grpc: "InvalidArgument", rpc: true, text: "{reason}" },
  BAD_REQUEST: { http: 400, grpc: "InvalidArgument", rpc: false, text: "{reason}" },
  PRECONDITION: { http: 400, grpc: "FailedPrecondition", rpc: true, text: "{reason}" },
  UNAUTHENTICATED: { http: 401, grpc: "Unauthenticated", rpc: false, text: "{reason}" },
  FORBIDDEN: { http: 403, grpc: "PermissionDenied", rpc: false, text: "{reason}" },
  NOT_FOUND: { http: 404, grpc: "NotFound", rpc: false, text: "{kind} {name} not found" },
  AMBIGUOUS: {
    http: 400,
    grpc: "InvalidArgument",
    rpc: false,
    text: "{kind} {name} is ambiguous ({matches} matches found)",
  },
  EXISTS: {
    http: 409,
    grpc: "AlreadyExists",
    rpc: true,
    text: "name conflicts with an existing object: {kind} {name} already exists",
  },
  PAYLOAD_EXISTS: { http: 409, grpc: "AlreadyExists", rpc: true, text: "{kind} {name} already exists" },
  NETWORK_EXISTS: { http: 409, grpc: "AlreadyExists", rpc: false, text: "network with name {name} already exists" },
  CONFLICT: { http: 409, grpc: "AlreadyExists", rpc: false, text: "{reason}" },
  OUT_OF_SEQUENCE: { http: 500, grpc: "Unknown", rpc: true, text: "update out of sequence" },
  UNKNOWN: { http: 500, grpc: "Unknown", rpc: false, text: "{reason}" },
  INTERNAL: { http: 500, grpc: "Internal", rpc: false, text: "{reason}" },
  UNSUPPORTED: { http: 501, grpc: "Unimplemented", rpc: true, text: "{reason}" },
  NOT_IMPLEMENTED: { http: 501, grpc: "Unimplemented", rpc: false, text: "{reason}" },
  UNAVAILABLE: { http: 503, grpc: "Unavailable", rpc: false, text: "{reason}" },
  BUSY: { http: 503, grpc: "ResourceExhausted", rpc: false, text: "{queue} is full ({limit}): retry in a moment" },
  OUTCOME_UNKNOWN: {
    http: 503,
    grpc: "Unavailable",
    rpc: false,
    text: "outcome unknown: leadership was lost before the change was confirmed; check whether it was applied before you retry",
  },
  NO_LEADER: {
    http: 503,
    grpc: "Unavailable",
    rpc: false,
    text:
      "The swarm does not have a leader. It's possible that too few managers are online. " +
      "Make sure more than half of the managers are online.",
  },
  NOT_MANAGER: {
    http: 503,
    grpc: "FailedPrecondition",
    rpc: false,
    text:
      'This node is not a swarm manager. Use "skein swarm init" or "skein swarm join" to connect this node to swarm ' +
      "and try again.",
  },
  WORKER_ONLY: {
    http: 503,
    grpc: "FailedPrecondition",
    rpc: false,
    text:
      "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please run this " +
      "command on a manager node or promote the current node to a manager.",
  },
  MANAGER_STARTING: {
    http: 503,
    grpc: "Unavailable",
    rpc: false,
    text: "This node is not a swarm manager. Manager is being prepared or has trouble connecting to the cluster.",
  },
  LOCKED: {
    http: 503,
    grpc: "FailedPrecondition",
    rpc: false,
    text:
      'Swarm is encrypted and needs to be unlocked before it can be used. Please use "docker swarm unlock" to unlock ' +
      "it.",
  },
  ALREADY_IN_SWARM: {
    http: 503,
    grpc: "FailedPrecondition",
    rpc: false,
    text: 'This node is already part of a swarm. Use "skein swarm leave" to leave this swarm and join another one.',
  },
  NOT_IN_SWARM: { http: 503, grpc: "FailedPrecondition", rpc: false, text: "This node is not part of a swarm" },
} as const satisfies Record<string, { http: number; grpc: string; rpc: boolean; text: string }>;

export type ErrorCode = keyof typeof errorDefinitions;
type Placeholders<Text extends string> = Text extends `${string}{${infer Name}}${infer Rest}`
  ? Name | Placeholders<Rest>
  : never;
export type ErrorDetails<Code extends ErrorCode> = Readonly<
  Record<Placeholders<(typeof errorDefinitions)[Code]["text"]>, string>
>;

/** An error that a caller can handle. Any other thrown error is a bug in Skein. */
export class SkeinError<Code extends ErrorCode = ErrorCode> extends Error {
  override readonly name = "SkeinError";
  readonly code: Code;
  constructor(code: Code, details: ErrorDetails<Code>, cause?: unknown) {
    super(fillPlaceholders(errorDefinitions[code].text, details), cause === undefined ? undefined : { cause });
    this.code = code;
  }
  get http(): number {
    return errorDefinitions[this.code].http;
  }
  /** The message for Docker clients. Errors defined with `rpc: true` get swarmkit's "rpc error" prefix. */
  get clientText(): string {
    const definition = errorDefinitions[this.code];
    return definition.rpc ? `rpc error: code = ${definition.grpc} desc = ${this.message}` : this.message;
  }
}

/** Creates an INVALID error for an invalid spec or argument. `reason` should name the field and the fix. */
export function invalid(reason: string): SkeinError<"INVALID"> {
  return new SkeinError("INVALID", { reason });
}

/** Creates a BAD_REQUEST error for a malformed request or flag. */
export function badRequest(reason: string): SkeinError<"BAD_REQUEST"> {
  return new SkeinError("BAD_REQUEST", { reason });
}

/** Creates a PRECONDITION error for a valid request that the current state does not allow. */
export function precondition(reason: string): SkeinError<"PRECONDITION"> {
  return new SkeinError("PRECONDITION", { reason });
}

/** Creates a NOT_IMPLEMENTED error for a Docker feature that Skein does not support. */
export function notImplemented(reason: string): SkeinError<"NOT_IMPLEMENTED"> {
  return new SkeinError("NOT_IMPLEMENTED", { reason });
}

function fillPlaceholders(text: string, details: Readonly<Record<string, string>>): string {
  return text.replace(/\{(\w+)\}/g, (_, name: string) => details[name] ?? `{${name}}`);
}
