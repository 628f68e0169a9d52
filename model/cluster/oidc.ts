import { getField } from "../../base/json.ts";

/** The OpenID Connect provider at which people sign in. */
export interface OidcProvider {
  readonly issuer: string;
  readonly clientId: string;
  /** Absent for a public client. The API never returns this value. */
  readonly clientSecret?: string;
  readonly scopes: readonly string[];
  readonly sessionMs: number;
}

/** Selects the people or pipelines that may start a session with a grant. */
export interface ClaimRule {
  /** Claims have a meaning only at one issuer, so a grant does not follow a change of the provider. */
  readonly issuer: string;
  /** All of these claims must match. */
  readonly claims: Readonly<Record<string, string>>;
  /** Set if the client presents an ID token. Otherwise, the client must use the authorization code flow. */
  readonly isPipeline?: true;
}

/** The claims of a verified ID token. */
export type Claims = Readonly<Record<string, unknown>>;

export const pipelineSessionMs = 3_600_000;

/** Contains the cluster's ID, so that a token for another service or cluster is worthless here. */
export function getPipelineAudience(clusterId: string): string {
  return `skein:${clusterId}`;
}

export function matchesClaims({ claims: required }: ClaimRule, claims: Claims): boolean {
  return Object.entries(required).every(([name, value]) => getClaimValues(claims, name).includes(value));
}

/** Returns the claim's values as strings. A name with dots can select a nested claim. */
export function getClaimValues(claims: Claims, name: string): readonly string[] {
  // Many providers let users enter any address. Some providers send the flag as a string, and Entra ID has its own flag.
  const isVerified = [claims["email_verified"], claims["xms_edov"]].some((flag) => flag === true || flag === "true");
  if (name === "email" && !isVerified) return [];
  const value = Object.hasOwn(claims, name) ? claims[name] : name.split(".").reduce<unknown>(getField, claims);
  return [value]
    .flat()
    .filter((item) => ["string", "number", "boolean"].includes(typeof item))
    .map(String);
}

/** Returns the name of the person, or of the user who started the pipeline. */
export function getUserName(claims: Claims, isPipeline: boolean): string {
  const read = (name: string): string | undefined => getClaimValues(claims, name)[0] || undefined;
  const subject = read("sub") ?? "";
  const login = isPipeline ? (read("actor") ?? read("user_login")) : read("preferred_username");
  // Users can often choose their login, which must not look like another user's verified address.
  const name = read("email") ?? (login?.includes("@") ? `${login.slice(0, 60)}#${subject}` : login) ?? subject;
  return name.replace(/[^\p{L}\p{N}_.+@#:|[\]-]/gu, "_").slice(0, 120);
}

/** Includes unverified addresses, because Entra ID and authentik verify none, and ending too many sessions is harmless. */
export function listUserAddresses(claims: Claims): readonly string[] {
  const values = ["email", "preferred_username", "upn", "user_email"].map((name) => claims[name]);
  const addresses = values.filter((value) => typeof value === "string").filter((value) => value.includes("@"));
  return [...new Set(addresses.map((address) => address.slice(0, 254).toLowerCase()))];
}

/** The colon cannot occur in the name of a grant, so a user cannot take the name of another credential. */
export function formatSessionName(grant: string, user: string): string {
  return `${grant}:${user}`;
}

export function getSessionUser(sessionName: string): string {
  return sessionName.slice(sessionName.indexOf(":") + 1);
}

/** Whether `name` selects the author, who may be a session: by the full name, by the grant or by the user. */
export function matchesAuthor(author: string, name: string): boolean {
  const [, grant, user] = /^([^\s:]+):(.+)$/.exec(author) ?? [];
  return [author, grant, user].includes(name);
}

export function formatClaims(claims: ClaimRule["claims"]): readonly string[] {
  return Object.entries(claims).map(([name, value]) => `${name}=${value}`);
}

/** Includes GitHub Enterprise. */
export function isGithubIssuer(issuer: string): boolean {
  const { hostname, pathname } = new URL(issuer);
  return hostname.startsWith("token.actions.") || pathname.startsWith("/_services/token");
}
