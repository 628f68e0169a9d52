import { isPreviewScope } from "../shared/preview.ts";
import type { Grant } from "./access.ts";
import { type ClaimRule, isGithubIssuer } from "./oidc.ts";

interface UnreviewedCode {
  readonly code: string;
  readonly fix: string;
}

/** These claims can select reviewed code on their own, and only the repository's settings show whether they do. */
const protectedClaim = /^(?:sub|ref_protected|environment)$/;
const branchClaim = /^(?:ref|ref_path|workflow_ref)$/;

/** Returns the code that has not been merged, and that can reach more than previews with this grant. */
export function findUnreviewedCode({
  role,
  stacks,
  privileged,
  oidc,
}: Pick<Grant, "role" | "stacks" | "privileged" | "oidc">): UnreviewedCode | undefined {
  if (oidc?.isPipeline !== true || role === "view") return undefined;
  const problem = checkClaims(oidc);
  if (stacks?.every(isPreviewScope) !== true) return problem;
  // A privileged preview can mount any host path, and so read production's files and credentials.
  return privileged === true ? problem && { ...problem, fix: "omit --privileged" } : undefined;
}

function checkClaims(rule: ClaimRule): UnreviewedCode | undefined {
  const { sub = "", ref, event_name: event, pipeline_source: source } = rule.claims;
  const names = Object.keys(rule.claims);
  if (event?.startsWith("pull_request") || source === "merge_request_event" || sub.endsWith(":pull_request"))
    return { code: "every pull request", fix: "limit it to previews with --stack 'STACK--*'" };
  if (names.some((claim) => protectedClaim.test(claim))) return undefined;
  // A pull request can create neither a tag nor a release.
  if (rule.claims["ref_type"] === "tag" || event === "release") return undefined;
  if (!names.some((claim) => branchClaim.test(claim)))
    return {
      code: "pipelines of every branch",
      fix: "add the claim ref=refs/heads/main (GitHub) or ref_path=refs/heads/main (GitLab), or a protected environment=NAME",
    };
  if (isGithubIssuer(rule.issuer))
    return event === undefined
      ? { code: "workflows that pull requests trigger", fix: "add the claim event_name=push" }
      : undefined;
  const mayBeTag = ref !== undefined && !ref.startsWith("refs/") && !names.includes("ref_type");
  return mayBeTag ? { code: `a tag named ${ref}`, fix: `use the claim ref_path=refs/heads/${ref}` } : undefined;
}
