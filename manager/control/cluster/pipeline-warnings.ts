import { invalid } from "../../../base/error.ts";
import { isPreviewScope } from "../../../base/preview.ts";
import type { Grant } from "../../../model/cluster/access.ts";
import { type ClaimRule, isGithubIssuer } from "../../../model/cluster/oidc.ts";

type PipelineGrant = Pick<Grant, "name" | "role" | "stacks" | "oidc">;

/** These claims can select reviewed code on their own, and only the repository's settings show whether they do. */
const protectedClaim = /^(?:sub|ref_protected|environment)$/;
const branchClaim = /^(?:ref|ref_path|workflow_ref)$/;

const everyPullRequest = "every pull request";

/**
 * Warns if a grant lets code that has not been merged change more than previews, or was probably meant for a pipeline.
 * Throws if that code includes pull requests, which anyone may be able to open.
 */
export function listPipelineWarnings({ name, role, stacks, oidc }: PipelineGrant): readonly string[] {
  if (oidc === undefined) return [];
  if (!oidc.isPipeline)
    return Object.keys(oidc.claims).some((claim) => /^(?:repository|project_path|ref)(?:_|$)/.test(claim))
      ? [`the grant ${name} is for people who sign in at ${oidc.issuer}: for a pipeline, add --issuer`]
      : [];
  const problem = role === "view" || stacks?.every(isPreviewScope) ? undefined : findUnreviewedCode(oidc);
  if (problem?.code === everyPullRequest) throw invalid(`${problem.code} could use the grant ${name}: ${problem.fix}`);
  return problem === undefined ? [] : [`${problem.code} can use the grant ${name}: ${problem.fix}`];
}

function findUnreviewedCode(rule: ClaimRule): { readonly code: string; readonly fix: string } | undefined {
  const { sub = "", ref, event_name: event, pipeline_source: source } = rule.claims;
  const names = Object.keys(rule.claims);
  if (event?.startsWith("pull_request") || source === "merge_request_event" || sub.endsWith(":pull_request"))
    return { code: everyPullRequest, fix: "limit it to previews with --stack 'STACK--*'" };
  if (names.some((claim) => protectedClaim.test(claim))) return undefined;
  if (!names.some((claim) => branchClaim.test(claim)))
    return {
      code: "pipelines of every branch",
      fix: "add the claim ref=refs/heads/main (GitHub) or ref_path=refs/heads/main (GitLab)",
    };
  if (isGithubIssuer(rule.issuer))
    return event === undefined
      ? { code: "workflows that pull requests trigger", fix: "add the claim event_name=push" }
      : undefined;
  const mayBeTag = ref !== undefined && !ref.startsWith("refs/") && !names.includes("ref_type");
  return mayBeTag ? { code: `a tag named ${ref}`, fix: `use the claim ref_path=refs/heads/${ref}` } : undefined;
}
