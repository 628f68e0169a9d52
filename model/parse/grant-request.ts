import { type Instant, nanosPerMs } from "../../base/clock.ts";
import { type AccessRole, accessRoles, type Grant } from "../cluster/access.ts";
import type { OidcProvider } from "../cluster/oidc.ts";
import { validateCallerName, validateGrantedStack } from "../shared/access-name.ts";
import { invalid } from "../shared/error.ts";
import { parseClaimRule } from "./claim-rule.ts";
import { choice, count, flag, labels, list, objectSchema, type Parsed, readDocument, text } from "./schema.ts";

/**
 * The maximum number of stacks per grant. A long stack list would slow down requests, because the caller's permissions
 * are checked against every object.
 */
const maxStacks = 100;

/** The body of `POST /skein/v1/access`. */
type GrantRequest = Parsed<typeof grantRequest>;

/** Parses a grant request. Throws BAD_REQUEST for wrong types and INVALID for invalid values. */
export function parseGrantRequest(json: unknown, now: Instant, provider?: OidcProvider): Omit<Grant, "id" | "meta"> {
  const { Name, Role, Stacks, Privileged, ExpiresIn, Credential } = readDocument(grantRequest, json);
  const nameError = validateCallerName(Name);
  if (nameError !== undefined) throw invalid(`Name: ${nameError}`);
  if (Role === undefined) throw invalid(`Role: a role is required for ${Name}; use one of ${accessRoles.join(", ")}`);
  if (Stacks !== undefined) validateStacks(Stacks, Role);
  if (Privileged && Role !== "deploy")
    throw invalid(
      `Privileged applies only to the deploy role: ${Role === "admin" ? "an admin can always" : "a read-only user cannot"} run privileged services`,
    );
  return {
    name: Name,
    role: Role,
    ...(Stacks !== undefined && { stacks: [...new Set(Stacks)] }),
    ...(Privileged && { privileged: true }),
    ...(ExpiresIn !== undefined && { expiresAt: now + Math.ceil(ExpiresIn / nanosPerMs) }),
    ...parseCredential(Credential, provider),
  };
}

function parseCredential(
  { Kind, Digest, Claims, Issuer }: GrantRequest["Credential"],
  provider: OidcProvider | undefined,
): Pick<Grant, "credential" | "oidc"> {
  if (Kind === undefined) throw invalid("Credential.Kind: must be 'certificate', 'token' or 'oidc'");
  if (Kind === "oidc") {
    if (Digest !== "") throw invalid("Credential.Digest: omit this field for the kind 'oidc'");
    return { credential: { kind: "oidc", digest: "" }, oidc: parseClaimRule(Claims ?? {}, Issuer, provider) };
  }
  if (Claims !== undefined || Issuer !== undefined)
    throw invalid("Credential.Kind: must be 'oidc' if Claims or Issuer is set");
  if (!/^[0-9a-f]{64}$/.test(Digest))
    throw invalid(
      "Credential.Digest: must be the lowercase hex SHA-256 digest of the public key (SPKI, DER) or the token",
    );
  return { credential: { kind: Kind === "token" ? "token" : "key", digest: Digest } };
}

function validateStacks(stacks: readonly string[], role: AccessRole): void {
  if (role === "admin")
    throw invalid("Stacks: the admin role cannot be limited to stacks; use the deploy or view role");
  const problem = stacks.map(validateGrantedStack).find((error) => error !== undefined);
  if (problem !== undefined) throw invalid(`Stacks: ${problem}`);
}

const credential = objectSchema(
  {
    Kind: choice("certificate", "token", "oidc"),
    Digest: text,
    Claims: labels,
    /** The issuer of a pipeline's ID tokens. */
    Issuer: text,
  },
  { defaults: { Digest: "" } },
);

const grantRequest = objectSchema(
  {
    Name: text,
    Role: choice(...accessRoles),
    Stacks: list(text, maxStacks),
    Privileged: flag,
    /** In nanoseconds, like all durations in Docker's API. */
    ExpiresIn: count,
    Credential: credential,
  },
  { defaults: { Name: "", Credential: { Digest: "" } } },
);
