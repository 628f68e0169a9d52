import { invalid } from "../../../base/error.ts";
import { isPreviewScope } from "../../../base/preview.ts";
import type { Grant } from "../../../model/cluster/access.ts";
import { type ClaimRule, isGithubIssuer } from "../../../model/cluster/oidc.ts";

type PipelineGrant = Pick<Grant, "name" | "role" | "stacks" | "oidc">;

/** These claims can select reviewed code on their own, and only the repository's settings show whether they do. */
const protectedClaim = /^(?:sub|ref_protected|environment)$/;
const branchClaim = /^(?:ref|ref_path|workflow_ref)$/;

/** Warns if a grant for people was probably meant for a pipeline. */
export function listPipelineWarnings({ name, oidc }: PipelineGrant): readonly string[] {
  if (oidc === undefined || oidc.isPipeline) return [];
  return Object.keys(oidc.claims).some((claim) => /^(?:repository|project_path|ref)(?:_|$)/.test(claim))
    ? [`the grant ${name} is for people who sign in at ${oidc.issuer}: for a pipeline, add --issuer`]
    : [];
}

/** Throws if a grant lets code that has not been merged change more than previews. */
export function rejectUnreviewedCode({ name, role, stacks, oidc }: PipelineGrant): void {
  if (oidc?.isPipeline !== true || role === "view" || stacks?.every(isPreviewScope)) return;
  const problem = findUnreviewedCode(oidc);
  if (problem !== undefined)
    throw invalid(`${problem.code} could use the grant ${name} to change production: ${problem.fix}`);
}

function findUnreviewedCode(rule: ClaimRule): { readonly code: string; readonly fix: string } | undefined {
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
