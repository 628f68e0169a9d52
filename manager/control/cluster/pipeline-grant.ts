import type { Grant } from "../../../model/cluster/access.ts";
import { findUnreviewedCode } from "../../../model/cluster/unreviewed-code.ts";
import { invalid } from "../../../model/shared/error.ts";

type PipelineGrant = Pick<Grant, "name" | "role" | "stacks" | "privileged" | "oidc">;

const pipelineClaim = /^(?:repository(?:_id|_owner|_owner_id)?|project_path|ref(?:_path|_type|_protected)?)$/;

/** Only a pipeline's token has these claims, so nobody could use the grant. */
export function rejectPipelineClaims({ name, oidc }: PipelineGrant): void {
  if (oidc === undefined || oidc.isPipeline) return;
  const claim = Object.keys(oidc.claims).find((each) => pipelineClaim.test(each));
  if (claim !== undefined)
    throw invalid(
      `the grant ${name} is for people who sign in at ${oidc.issuer}, but ${claim} is the claim of a pipeline: add --issuer`,
    );
}

/** Throws if a grant lets code that has not been merged change more than previews. */
export function rejectUnreviewedCode(grant: PipelineGrant): void {
  const problem = findUnreviewedCode(grant);
  if (problem !== undefined)
    throw invalid(`${problem.code} could use the grant ${grant.name} to change production: ${problem.fix}`);
}
