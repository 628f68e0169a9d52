import { type ClaimRule, isGithubIssuer, type OidcProvider } from "../cluster/oidc.ts";
import { invalid } from "../shared/error.ts";

const claimsMax = 20;

const issuerAliases: ReadonlyMap<string, string> = new Map([
  ["github", "https://token.actions.githubusercontent.com"],
  ["gitlab", "https://gitlab.com"],
]);

/** Parses the claims of a grant. Without `pipelineIssuer`, the grant is for people who sign in at `provider`. */
export function parseClaimRule(
  claims: ClaimRule["claims"],
  pipelineIssuer: string | undefined,
  provider: OidcProvider | undefined,
): ClaimRule {
  const entries = Object.entries(claims);
  if (entries.length === 0 || entries.length > claimsMax)
    throw invalid(`Credential.Claims: specify 1 to ${claimsMax} claims, such as groups=developers`);
  for (const [name, value] of entries) {
    if (!/^[!-~]{1,200}$/.test(name) || !/^\P{C}{1,500}$/u.test(value))
      throw invalid("Credential.Claims: each claim needs a name and a value, without control characters");
    if (value.includes("*"))
      throw invalid(`Credential.Claims: ${name} contains a wildcard, but values are compared exactly: remove the *`);
  }
  if (pipelineIssuer !== undefined) {
    const issuer = parseIssuer("Credential.Issuer", issuerAliases.get(pipelineIssuer) ?? pipelineIssuer);
    const rule = requireOwner({ issuer, claims, isPipeline: true });
    rejectUnmatchable(issuer, claims);
    return rule;
  }
  if (provider !== undefined) return requireOwner({ issuer: provider.issuer, claims });
  throw invalid(
    "Credential.Claims: no OpenID Connect provider is configured: run `skein access oidc` first, or add --issuer for a pipeline",
  );
}

function rejectUnmatchable(issuer: string, { ref }: ClaimRule["claims"]): void {
  if ([...issuerAliases.values()].some((known) => issuer === `${known}/`))
    throw invalid(`Credential.Issuer: no token has the issuer ${issuer}: remove the last slash`);
  if (isGithubIssuer(issuer) && ref?.startsWith("refs/") === false)
    throw invalid(`Credential.Claims: GitHub's claim ref is a full Git reference: use ref=refs/heads/${ref}`);
}

/** Returns the text unchanged, because the `iss` claim is compared exactly. */
export function parseIssuer(field: string, text: string): string {
  const url = /^https?:\/\/[^\s?#@\\]+$/.test(text) ? URL.parse(text) : null;
  if (url !== null && isSecureUrl(url)) return text;
  throw invalid(`${field}: must be an HTTPS URL without a query, such as https://id.example.com`);
}

export function isSecureUrl({ protocol, hostname }: URL): boolean {
  return protocol === "https:" || (protocol === "http:" && /^(?:localhost|127(?:\.\d+){3}|\[::1\])$/.test(hostname));
}

/*
 * The claims that identify a customer of a CI system. `actor` and `user_login` do not, because a user can start a
 * pipeline in another user's repository. `job_workflow_ref` does not, because any repository can call a public workflow.
 */
const githubOwners = [
  "repository",
  "repository_id",
  "repository_owner",
  "repository_owner_id",
  "workflow_ref",
  "enterprise",
  "enterprise_id",
];
const gitlabOwners = ["project_path", "project_id", "namespace_path", "namespace_id"];

/** The claims that identify a person or an organization at providers where anyone can create an account. */
const ownersByPublicProvider: ReadonlyMap<string, readonly string[]> = new Map([
  ["accounts.google.com", ["email", "hd", "sub"]],
  ["gitlab.com", ["email", "groups", "groups_direct", "sub"]],
]);

/** Claims that describe the token or the sign-in, and profile fields that many people share or can edit. */
const sharedClaims =
  /^(?:iss|aud|azp|exp|iat|nbf|nonce|acr|amr|typ|ver|auth_time|\w+_verified|locale|zoneinfo|(?:given_|family_|middle_|nick)?name)$/;

/** Rejects a rule that other users can satisfy with their own account at the issuer. */
function requireOwner(rule: ClaimRule): ClaimRule {
  const names = Object.keys(rule.claims);
  const owners = rule.isPipeline ? listPipelineOwners(rule) : ownersByPublicProvider.get(new URL(rule.issuer).hostname);
  if (names.some((name) => owners?.includes(name) ?? !sharedClaims.test(name))) return rule;
  throw invalid(
    `Credential.Claims: any user of ${rule.issuer} could match ${names.join(" and ")}: ` +
      `add one of the claims ${(owners ?? ["groups", "email", "sub"]).join(", ")}`,
  );
}

function listPipelineOwners({ issuer, claims: { sub = "" } }: ClaimRule): readonly string[] {
  // Customers can change the format of `sub`, for example to "environment:production".
  if (isGithubIssuer(issuer)) return /^repo:[^:/]+\/[^:]+/.test(sub) ? ["sub"] : githubOwners;
  if (new URL(issuer).hostname === "gitlab.com") return /^project_(?:path|id):[^:]+/.test(sub) ? ["sub"] : gitlabOwners;
  return [...githubOwners, ...gitlabOwners, "sub"];
}
