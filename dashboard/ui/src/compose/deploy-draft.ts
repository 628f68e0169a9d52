import type { StackChange } from "../../../../client/stack/changes.ts";
import { exportRevision, exportRunningStack } from "../../../../client/stack/export.ts";
import { prepareDeployment } from "../../../../client/stack/prepare.ts";
import { previewStack } from "../../../../client/stack/preview.ts";
import { submitDeployment } from "../../../../client/stack/submit.ts";
import type { StackDeployResponse } from "../../../../model/stack/api.ts";
import { live } from "../data/live.ts";
import { createBrowserContext } from "./context.ts";
import { type Draft, type DraftSubject, emptyDraft, listServiceRevisions } from "./draft.ts";
import { type Finding, toFinding } from "./findings.tsx";
import { readDraft } from "./read-draft.ts";

/* The requests of the deploy page. Once the managers have accepted a deploy, the revision's page shows its progress. */

export interface DeployPlan {
  readonly stack: string;
  readonly changes: readonly StackChange[];
  readonly findings: readonly Finding[];
}

/** Always exports the whole stack, because a deploy with pruning removes every service that is missing from the file. */
export async function createDraft({ stack, revision }: DraftSubject, signal: AbortSignal): Promise<Draft> {
  if (stack === "") return emptyDraft;
  const { api } = createBrowserContext(undefined, signal);
  // Read before the export, so that a change during the export is reported too.
  const services = listServiceRevisions(live.snapshot());
  const text = await (revision === undefined ? exportRunningStack(api, stack) : exportRevision(api, stack, revision));
  const origin = { services, revision, exported: revision === undefined ? text : undefined };
  return { ...emptyDraft, stack, text, shouldPull: false, origin };
}

export async function planDraft(draft: Draft, signal: AbortSignal): Promise<DeployPlan> {
  const printed: Finding[] = [];
  const context = createBrowserContext((text) => printed.push(toFinding(text)), signal);
  const { request, findings } = await readDraft(context.api, draft, "deploy");
  const { changes } = await previewStack(context, request);
  signal.throwIfAborted();
  return { stack: request.stack, changes, findings: [...findings, ...printed] };
}

/** If the deploy causes a loss, the dialog of the gate asks first. */
export async function submitDraft(draft: Draft, signal: AbortSignal): Promise<StackDeployResponse> {
  const context = createBrowserContext(undefined, signal);
  const { request } = await readDraft(context.api, draft, "deploy");
  return submitDeployment(context, await prepareDeployment(context, request));
}
