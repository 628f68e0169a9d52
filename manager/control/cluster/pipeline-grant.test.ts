import { expect, test } from "vitest";
import { parseClaimRule } from "../../../model/parse/claim-rule.ts";
import { rejectPipelineClaims, rejectUnreviewedCode } from "./pipeline-grant.ts";

const provider = { issuer: "https://id.example.com", clientId: "skein" };

function parse(issuer, claims) {
  return parseClaimRule(Object.fromEntries(claims.split(" ").map((claim) => claim.split("="))), issuer, provider);
}

function validate(issuer, claims, stack = "shop") {
  const grant = { name: "ci", role: "deploy", stacks: [stack], oidc: parse(issuer, claims) } as const;
  rejectUnreviewedCode(grant);
  rejectPipelineClaims(grant);
}

test.each([
  ["github", "repository=acme/shop event_name=pull_request", "every pull request"],
  ["github", "sub=repo:acme/shop:pull_request", "every pull request"],
  ["gitlab", "project_id=20 pipeline_source=merge_request_event", "every pull request"],
  ["github", "repository=acme/shop event_name=push", "pipelines of every branch"],
  ["github", "repository=acme/shop ref=refs/heads/main", "event_name=push"],
  ["gitlab", "project_id=20 ref=main", "ref_path=refs/heads/main"],
])("rejects a grant for production with the issuer %s and the claims %s", (issuer, claims, text) => {
  expect(() => validate(issuer, claims)).toThrow(text);
});

test("rejects a privileged grant for previews, unless it is for reviewed code", () => {
  const grant = { name: "ci", role: "deploy", stacks: ["shop--*"], privileged: true } as const;
  const check = (claims) => () => rejectUnreviewedCode({ ...grant, oidc: parse("github", claims) });
  expect(check("repository=acme/shop event_name=pull_request")).toThrow("omit --privileged");
  expect(check("repository=acme/shop ref=refs/heads/main event_name=push")).not.toThrow();
});

test("rejects a grant for people that has the claims of a pipeline", () => {
  expect(() => validate(undefined, "repository=acme/shop ref=refs/heads/main")).toThrow("add --issuer");
  expect(() => validate(undefined, "repository_access=shop")).not.toThrow();
});

test.each([
  ["github", "repository=acme/shop event_name=pull_request", "shop--*"],
  ["github", "repository=acme/shop", "shop--*"],
  ["github", "repository=acme/shop ref=refs/heads/main event_name=push", "shop"],
  ["github", "repository=acme/shop environment=production", "shop"],
  ["github", "repository=acme/shop ref_type=tag", "shop"],
  ["gitlab", "project_id=20 ref_path=refs/heads/main", "shop"],
  ["gitlab", "project_id=20 ref=main ref_type=branch", "shop"],
  [undefined, "groups=developers", "shop"],
])("accepts the issuer %s with the claims %s for %s", (issuer, claims, stack) => {
  expect(() => validate(issuer, claims, stack)).not.toThrow();
});

test.each([
  ["github", "repository=acme/shop ref=main", "ref=refs/heads/main"],
  ["https://token.actions.githubusercontent.com/", "repository=acme/shop", "remove the last slash"],
])("rejects the issuer %s with the claims %s, which no token can match", (issuer, claims, fix) => {
  expect(() => parse(issuer, claims)).toThrow(fix);
});
