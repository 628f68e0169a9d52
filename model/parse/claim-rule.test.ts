import { expect, test } from "vitest";
import { getUserName, matchesClaims } from "../cluster/oidc.ts";
import { parseClaimRule } from "./claim-rule.ts";

const forPipeline = (issuer: string, claims: Record<string, string>) => parseClaimRule(claims, issuer, undefined);
const forPeople = (issuer: string, claims: Record<string, string>) =>
  parseClaimRule(claims, undefined, { issuer, clientId: "skein", scopes: [], sessionMs: 1 });

test.each([
  ["github", { ref: "refs/heads/main", environment: "production", workflow: "Deploy" }],
  ["github", { actor: "octo" }],
  ["github", { job_workflow_ref: "acme/ci/.github/workflows/deploy.yml@refs/heads/main" }],
  ["github", { sub: "environment:production" }],
  ["https://token.actions.githubusercontent.com/", { aud: "skein:1" }],
  ["gitlab", { ref: "main", ref_protected: "true" }],
  ["gitlab", { user_login: "tanuki" }],
  ["https://gitlab.example.com", { ref_path: "refs/heads/main" }],
])("rejects a pipeline grant at %s with only %j", (issuer, claims) => {
  expect(() => forPipeline(issuer, claims)).toThrow("any user of");
});

test.each([
  ["github", { repository_id: "1" }],
  ["github", { sub: "repo:acme@1/shop@2:ref:refs/heads/main" }],
  ["gitlab", { project_path: "acme/shop" }],
  ["gitlab", { sub: "project_path:acme/shop:ref_type:branch:ref:main" }],
])("accepts a pipeline grant at %s with %j", (issuer, claims) => {
  expect(forPipeline(issuer, claims)).toMatchObject({ claims, isPipeline: true });
});

test("rejects a grant for all people at a provider", () => {
  expect(() => forPeople("https://accounts.google.com", { groups: "staff" })).toThrow("email, hd, sub");
  expect(() => forPeople("https://id.example.com", { email_verified: "true" })).toThrow("any user of");
  expect(forPeople("https://accounts.google.com", { hd: "example.com" }).claims).toEqual({ hd: "example.com" });
});

test("rejects wildcards, no claims, and an issuer without TLS", () => {
  expect(() => forPipeline("github", { repository: "acme/*" })).toThrow("wildcard");
  expect(() => forPipeline("github", {})).toThrow("1 to 20 claims");
  expect(() => forPipeline("http://ci.example.com", { sub: "a" })).toThrow("HTTPS");
});

test("matches nested claims, and only whole values", () => {
  const rule = forPeople("https://id.example.com", { "realm_access.roles": "dev" });
  expect(matchesClaims(rule, { realm_access: { roles: ["ops", "dev"] } })).toBe(true);
  expect(matchesClaims(rule, { realm_access: { roles: "developers" } })).toBe(false);
});

test("names a user so that a chosen login cannot pass for a verified address", () => {
  expect(getUserName({ sub: "7", email: "a@b.c", preferred_username: "a@b.c" }, false)).toBe("a@b.c#7");
  expect(getUserName({ sub: "7", preferred_username: "a\nb c" }, false)).toBe("a_b_c");
});
