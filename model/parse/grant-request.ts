import { validateCallerName, validateStackName } from "../../base/access-name.ts";
import { type Instant, nanosPerMs } from "../../base/clock.ts";
import { invalid } from "../../base/error.ts";
import { type AccessRole, accessRoles, type Grant } from "../cluster/access.ts";
import { choice, count, type Field, flag, list, objectSchema, readDocument, text } from "./schema.ts";

/**
 * The maximum number of stacks per grant. A long stack list would slow down requests, because the caller's permissions
 * are checked against every object.
 */
const maxStacks = 100;

/** The body of `POST /skein/v1/access`. */
interface GrantRequest {
  readonly Name: string;
  readonly Role?: AccessRole;
  readonly Stacks?: readonly string[];
  readonly Privileged?: boolean;
  /** In nanoseconds, like all durations in Docker's API. */
  readonly ExpiresIn?: number;
  readonly Credential: { readonly Kind?: "certificate" | "token"; readonly Digest: string };
}

/** Parses a grant request. Throws BAD_REQUEST for wrong types and INVALID for invalid values. */
export function parseGrantRequest(json: unknown, now: Instant): Omit<Grant, "id" | "meta"> {
  const { Name, Role, Stacks, Privileged, ExpiresIn, Credential } = readDocument(grantRequest, json);
  const nameError = validateCallerName(Name);
  if (nameError !== undefined) throw invalid(`Name: ${nameError}`);
  if (Role === undefined) throw invalid(`Role: a role is required for ${Name}; use one of ${accessRoles.join(", ")}`);
  if (Stacks !== undefined) validateStacks(Stacks, Role);
  if (Privileged && Role !== "deploy")
    throw invalid(
      `Privileged applies only to the deploy role: ${Role === "admin" ? "an admin can always" : "a read-only user cannot"} run privileged services`,
    );
  if (Credential.Kind === undefined) throw invalid("Credential.Kind: must be 'certificate' or 'token'");
  if (!/^[0-9a-f]{64}$/.test(Credential.Digest))
    throw invalid(
      "Credential.Digest: must be the lowercase hex SHA-256 digest of the public key (SPKI, DER) or the token",
    );
  return {
    name: Name,
    role: Role,
    ...(Stacks !== undefined && { stacks: [...new Set(Stacks)] }),
    ...(Privileged && { privileged: true }),
    ...(ExpiresIn !== undefined && { expiresAt: now + Math.ceil(ExpiresIn / nanosPerMs) }),
    credential: { kind: Credential.Kind === "token" ? "token" : "key", digest: Credential.Digest },
  };
}

function validateStacks(stacks: readonly string[], role: AccessRole): void {
  if (role === "admin")
    throw invalid("Stacks: the admin role cannot be limited to stacks; use the deploy or view role");
  const problem = stacks.map(validateStackName).find((error) => error !== undefined);
  if (problem !== undefined) throw invalid(`Stacks: ${problem}`);
}

const credential: Field<GrantRequest["Credential"]> = objectSchema<GrantRequest["Credential"]>(
  { Kind: choice("certificate", "token"), Digest: text },
  { defaults: { Digest: "" } },
);

const grantRequest: Field<GrantRequest> = objectSchema<GrantRequest>(
  {
    Name: text,
    Role: choice(...accessRoles),
    Stacks: list(text, maxStacks),
    Privileged: flag,
    ExpiresIn: count,
    Credential: credential,
  },
  { defaults: { Name: "", Credential: { Digest: "" } } },
);
