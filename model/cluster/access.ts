import type { Instant } from "../../base/clock.ts";
import type { GrantId } from "../shared/id.ts";
import { getPreviewScope } from "../shared/preview.ts";
import type { Meta } from "./meta.ts";
import { type ClaimRule, getSessionUser, listUserAddresses } from "./oidc.ts";

/** Ordered from least to most privileged. Each role includes the permissions of the roles before it. */
export const accessRoles = ["view", "deploy", "admin"] as const;
export type AccessRole = (typeof accessRoles)[number];

export interface Permissions {
  readonly role: AccessRole;
  /** If set, the permissions apply only to these stacks. */
  readonly stacks?: readonly string[];
  /** The stacks as the grant lists them. Set only on a caller whose `stacks` also contains previews. */
  readonly grantedStacks?: readonly string[];
  /** For the "deploy" role: allows service settings that give root access to a node, such as host mounts. */
  readonly privileged?: boolean;
}

/** The authenticated sender of an API request. */
export interface Caller extends Permissions {
  /** The name of the grant or session, or the Unix user on the local socket. */
  readonly name: string;
  /** The origin of the request, such as the client's IP address. */
  readonly from?: string;
  /**
   * The access grant that authenticated the caller. Absent on the local socket and for client certificates signed by an
   * external CA.
   */
  readonly grantId?: GrantId;
  /** Set if the caller has signed in. `grantId` is then the grant that the session was started with. */
  readonly sessionId?: GrantId;
}

/** Permissions granted to a remote API client. */
export interface Grant extends Permissions {
  readonly id: GrantId;
  readonly meta: Meta;
  readonly name: string;
  /**
   * Identifies the caller by certificate public key or by token. Only the hex-encoded SHA-256 digest is stored. A grant
   * of the kind "oidc" has an empty digest, and is used only through its sessions.
   */
  readonly credential: { readonly kind: "key" | "token" | "oidc"; readonly digest: string };
  readonly oidc?: ClaimRule;
  /** Set if this row is a session: a short-lived copy of a grant, with the name and credential of one user. */
  readonly session?: {
    readonly grantId: GrantId;
    /** The user's email addresses in lowercase, whether or not they are verified. They serve only to end the session. */
    readonly addresses?: readonly string[];
  };
  /** Set if the grant expires when it is not used. Updated once a day. */
  readonly lastUsedAt?: Instant;
  readonly expiresAt?: Instant;
  /** The latest grants that this grant has replaced without a loss of permissions. Their unfinished deploys continue. */
  readonly renewedIds?: readonly GrantId[];
}

/** Requests a session for a user whose claims match the grant. */
export interface SessionRequest extends Pick<Grant, "name" | "credential"> {
  readonly grantId: GrantId;
  /** The `sub` claim, which identifies the user at the issuer. */
  readonly subject: string;
  readonly addresses?: readonly string[];
}

const dayMs = 86_400_000;
export const unusedGrantDays = 90;

/** A certificate or token without an expiry time ends when it has not been used for a long time. */
export function expiresWhenUnused({ credential, expiresAt }: Pick<Grant, "credential" | "expiresAt">): boolean {
  return credential.kind !== "oidc" && expiresAt === undefined;
}

export function getExpiry({ expiresAt, lastUsedAt }: Grant): Instant | undefined {
  return expiresAt ?? (lastUsedAt === undefined ? undefined : lastUsedAt + unusedGrantDays * dayMs);
}

/** Whether a request with this grant must update `lastUsedAt`. */
export function isUseUnrecorded({ lastUsedAt }: Grant, now: Instant): boolean {
  return lastUsedAt !== undefined && now - lastUsedAt >= dayMs;
}

/** Whether the session belongs to this user name or email address. */
export function isSessionOf({ name, session }: Grant, user: string): boolean {
  if (session === undefined) return false;
  const [own, address] = [getSessionUser(name), user.toLowerCase()];
  return own === user || own.toLowerCase().startsWith(`${address}#`) || session.addresses?.includes(address) === true;
}

/** Whether the grant lets only the person with this email address sign in. */
export function isGrantFor({ oidc }: Grant, address: string): boolean {
  return oidc !== undefined && listUserAddresses(oidc.claims).includes(address.toLowerCase());
}

export function hasRequiredRole(role: AccessRole, required: AccessRole): boolean {
  return accessRoles.indexOf(role) >= accessRoles.indexOf(required);
}

export function includesPermissions(own: Permissions, other: Permissions): boolean {
  const { role, stacks, privileged } = own;
  return (
    hasRequiredRole(role, other.role) &&
    (role === "admin" || privileged === true || other.privileged !== true) &&
    (stacks === undefined ||
      other.stacks?.every((stack) => stacks.some((each) => [each, getPreviewScope(each)].includes(stack))) === true)
  );
}
