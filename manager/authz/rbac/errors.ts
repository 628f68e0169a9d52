import type { Caller } from "../../../model/cluster/access.ts";
import { type ErrorCode, SkeinError } from "../../../model/shared/error.ts";

/**
 * A denial by the permission checks. Its message names only what the caller submitted or may see, and is the same
 * whether or not a hidden object has that name. Redacting the message would therefore reveal the object.
 */
export class AuthorizationError<Code extends ErrorCode = ErrorCode> extends SkeinError<Code> {}

export function notFoundError(kind: string, name: string): SkeinError {
  return new AuthorizationError("NOT_FOUND", { kind, name });
}

export function permissionError({ name, role }: Caller, subject: string): SkeinError {
  return new AuthorizationError("FORBIDDEN", { reason: `${name} (role ${role}) lacks ${subject}` });
}
