import type { StackContent, StackDeployResponse } from "../../model/stack/api.ts";
import { ApiError } from "../api/api.ts";
import { diffService } from "../compose/convert/service-diff.ts";
import { describeUnresolvedImages } from "../compose/convert/unresolved-images.ts";
import type { ClientContext } from "../context.ts";
import { rejectTakenNetwork } from "./networks.ts";
import { type DeployBody, type Deployment, toDeployBody } from "./request.ts";
import { previewReviewed, type Submission, submitReviewed } from "./review.ts";
import { getStackPath, postRevision } from "./revisions.ts";

/** Stays below the API's limit for a request body. */
const maxPartBytes = 8 * 1024 * 1024;
const maxUploads = 3;

/** Sends the deploy, and prints the managers' warnings. */
export function submitDeployment(context: ClientContext, deployment: Deployment): Promise<StackDeployResponse> {
  return submitReviewed(context, deployment, (isDryRun) => send(context, deployment, isDryRun));
}

export function previewDeployment(context: ClientContext, deployment: Deployment): Promise<StackDeployResponse> {
  return previewReviewed(context, deployment, (isDryRun) => send(context, deployment, isDryRun));
}

async function send(context: ClientContext, deployment: Deployment, DryRun: boolean): Promise<Submission> {
  const response = await upload(context, deployment.stack, { ...toDeployBody(deployment), DryRun }).catch(
    (error: unknown) => explainRejection(context, deployment, error),
  );
  return { response, remarks: describeUnresolvedImages(deployment.services, response.Changes) };
}

/** The managers reject a mode change with Docker's message. `diffService` throws an error with the modes and the fix. */
async function explainRejection({ api }: ClientContext, { services }: Deployment, error: unknown): Promise<never> {
  const network = error instanceof ApiError && /network with name (\S+) already exists/.exec(error.reason)?.[1];
  if (network) await rejectTakenNetwork(api, network);
  if (error instanceof ApiError && error.reason.includes("service mode change is not allowed"))
    for (const { before, spec } of services) diffService(before?.Spec, spec);
  throw error;
}

async function upload(context: ClientContext, stack: string, body: DeployBody): Promise<StackDeployResponse> {
  const { api, signal } = context;
  const parts = splitContent(body);
  if (parts.length === 1) return postRevision(context, stack, "deploy", body);
  for (let uploads = 1; ; uploads += 1) {
    const Parts: string[] = [];
    const options = { query: { upload: crypto.randomUUID() }, signal };
    for (const part of parts)
      Parts.push((await api.post(`${getStackPath(stack)}/parts`, { ...options, body: part })).ID);
    const remainder: DeployBody = { ...body, Services: [], Secrets: [], Configs: [], Parts };
    try {
      return await postRevision(context, stack, "deploy", remainder);
    } catch (error) {
      // A new leader does not have the parts.
      if (!(error instanceof ApiError) || !error.reason.includes("send the parts again") || uploads === maxUploads)
        throw error;
    }
  }
}

function splitContent(content: StackContent): readonly StackContent[] {
  const parts: StackContent[] = [];
  let part: StackContent = {};
  let partBytes = 0;
  for (const field of ["Services", "Secrets", "Configs"] as const) {
    for (const item of content[field] ?? []) {
      const bytes = new TextEncoder().encode(JSON.stringify(item)).length;
      if (partBytes + bytes > maxPartBytes) {
        parts.push(part);
        [part, partBytes] = [{}, 0];
      }
      part = { ...part, [field]: [...(part[field] ?? []), item] };
      partBytes += bytes;
    }
  }
  return [...parts, part];
}
