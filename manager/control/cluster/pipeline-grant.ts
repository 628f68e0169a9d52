import { invalid } from "../../../base/error.ts";
import type { Grant } from "../../../model/cluster/access.ts";
import { findUnreviewedCode } from "../../../model/cluster/unreviewed-code.ts";

type PipelineGrant = Pick<Grant, "name" | "role" | "stacks" | "privileged" | "oidc">;

/** Warns if a grant for people was probably meant for a pipeline. */
export function listPipelineWarnings({ name, oidc }: PipelineGrant): readonly string[] {
  if (oidc === undefined || oidc.isPipeline) return [];
  return Object.keys(oidc.claims).some((claim) => /^(?:repository|project_path|ref)(?:_|$)/.test(claim))
    ? [`the grant ${name} is for people who sign in at ${oidc.issuer}: for a pipeline, add --issuer`]
    : [];
}

/** Throws if a grant lets code that has not been merged change more than previews. */
export function rejectUnreviewedCode(grant: PipelineGrant): void {
  const problem = findUnreviewedCode(grant);
  if (problem !== undefined)
    throw invalid(`${problem.code} could use the grant ${grant.name} to change production: ${problem.fix}`);
}
