import * as grpc from "@grpc/grpc-js";
import { getErrorMessage } from "../base/error.ts";
import { type ErrorCode, type ErrorDetails, errorDefinitions, SkeinError } from "../model/shared/error.ts";
import { limits } from "../model/shared/limit.ts";

const errorCodeMetadataKey = "skein-code";
const leaderAddressMetadataKey = "leader-address";

/**
 * Converts an error to a gRPC status. The metadata carries the error code, so that the client can throw the same error.
 */
export function toStatus(error: unknown): grpc.StatusObject {
  if (error instanceof NotLeaderError) return createNotLeaderStatus(error.leaderAddress);
  const metadata = new grpc.Metadata();
  if (!(error instanceof SkeinError))
    return { code: grpc.status.INTERNAL, details: truncateMessage(getErrorMessage(error)), metadata };
  const code: ErrorCode = error.code;
  metadata.set(errorCodeMetadataKey, code);
  return { code: toGrpcCode(errorDefinitions[code].grpc), details: truncateMessage(error.message), metadata };
}

/**
 * Truncates an error message and makes it well-formed, so that it can be used in a gRPC status. The status is sent in
 * HTTP/2 headers. A character can take up to nine bytes there, and headers above 64 KiB are not delivered. The message
 * must be well-formed because the encoder throws on a lone surrogate.
 */
function truncateMessage(message: string): string {
  const { reportedTextMax: max } = limits;
  return (message.length > max ? `${message.slice(0, max - 1)}…` : message).toWellFormed();
}

/**
 * Converts an error to the form that grpc-js handlers return. Returns a new object, because several calls may fail with
 * the same error object.
 */
export function toServiceError(error: unknown): grpc.ServerErrorResponse {
  return Object.assign(new Error(getErrorMessage(error), { cause: error }), toStatus(error));
}

/** Returns the status for a not-leader error. The status includes the leader's address if that address is known. */
function createNotLeaderStatus(leaderAddress: string | undefined): grpc.StatusObject {
  const metadata = new grpc.Metadata();
  metadata.set(errorCodeMetadataKey, "NO_LEADER");
  if (leaderAddress !== undefined) metadata.set(leaderAddressMetadataKey, leaderAddress);
  return { code: grpc.status.FAILED_PRECONDITION, details: "this manager is not the leader", metadata };
}

/** Thrown when a follower receives a call that only the leader can handle. */
export class NotLeaderError extends Error {
  readonly leaderAddress: string | undefined;
  constructor(leaderAddress: string | undefined) {
    super("this manager is not the leader");
    this.leaderAddress = leaderAddress;
  }
}

/**
 * Returns the redirect target if the error is a not-leader response. The address is undefined if the responding manager
 * has no known leader.
 */
export function getRedirect(error: unknown): { readonly leaderAddress: string | undefined } | undefined {
  if (!isServiceError(error) || error.code !== grpc.status.FAILED_PRECONDITION) return undefined;
  if (getMetadataString(error.metadata, errorCodeMetadataKey) !== "NO_LEADER") return undefined;
  return { leaderAddress: getMetadataString(error.metadata, leaderAddressMetadataKey) };
}

/** Converts a gRPC error back to the error that the server threw. */
export function fromServiceError(error: unknown): unknown {
  if (!isServiceError(error)) return error;
  const code = getMetadataString(error.metadata, errorCodeMetadataKey);
  if (code === "OUTCOME_UNKNOWN") return new SkeinError(code, {}, error);
  if (isErrorCode(code)) return rebuildError(code, error.details, error);
  const reason = error.details === "" ? error.message : error.details;
  if (error.code === grpc.status.UNAVAILABLE || error.code === grpc.status.DEADLINE_EXCEEDED) {
    return new SkeinError("UNAVAILABLE", { reason }, error);
  }
  if (error.code === grpc.status.UNIMPLEMENTED) {
    const hint = "the managers run a version of Skein that does not support this operation: upgrade them";
    return new SkeinError("NOT_IMPLEMENTED", { reason: hint }, error);
  }
  if (error.code === grpc.status.UNAUTHENTICATED) return new SkeinError("UNAUTHENTICATED", { reason }, error);
  return new SkeinError("UNKNOWN", { reason }, error);
}

/** Whether the connection failed because one side rejected the other's certificate. */
export function isCertificateError(error: unknown): boolean {
  if (!isServiceError(error) || error.code !== grpc.status.UNAVAILABLE) return false;
  return /certificate|self-signed|SSL|TLS/i.test(error.details);
}

export function isServiceError(error: unknown): error is grpc.ServiceError {
  return error instanceof Error && "code" in error && "details" in error && "metadata" in error;
}

/** Rebuilds an error by matching its message against the template for its code. */
function rebuildError(code: ErrorCode, message: string, cause: unknown): SkeinError {
  const parts = errorDefinitions[code].text.split(/\{(\w+)\}/);
  const pattern = parts.map((part, index) => (index % 2 === 0 ? escapeRegExp(part) : `(?<${part}>.*?)`)).join("");
  const slots = new RegExp(`^${pattern}$`, "s").exec(message);
  if (slots === null) return new SkeinError("UNKNOWN", { reason: message }, cause);
  // The pattern has one named group for each placeholder in the template.
  return new SkeinError(code, { ...slots.groups } as ErrorDetails<ErrorCode>, cause);
}

function escapeRegExp(text: string): string {
  return text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
}

function isErrorCode(code: string | undefined): code is ErrorCode {
  return code !== undefined && code in errorDefinitions;
}

function getMetadataString(metadata: grpc.Metadata, key: string): string | undefined {
  const value = metadata.get(key)[0];
  return typeof value === "string" && value !== "" ? value : undefined;
}

/** Converts a name such as "InvalidArgument" to grpc-js's status INVALID_ARGUMENT. */
function toGrpcCode(name: string): grpc.status {
  const key = name.replace(/(?!^)[A-Z]/g, (letter) => `_${letter}`).toUpperCase();
  const codes: Readonly<Record<string, string | grpc.status>> = grpc.status;
  const code = codes[key];
  return typeof code === "number" ? code : grpc.status.UNKNOWN;
}
