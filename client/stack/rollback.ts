import type { StackDeployResponse, StackRollbackRequest } from "../../model/stack/api.ts";
import type { Api } from "../api/api.ts";
import type { ClientContext } from "../context.ts";
import { type StackChange, toStackChanges } from "./changes.ts";
import { followRevision } from "./follow.ts";
import { type RevisionOptions, toRevisionFields } from "./request.ts";
import { getStackPath, postRevision } from "./revisions.ts";
import { listStackServices } from "./services.ts";
import { printWarnings } from "./warnings.ts";

interface RollbackTarget {
  readonly stack: string;
  /** By default, the managers choose the revision. */
  readonly to?: number | undefined;
}

export interface RollbackPreview {
  /** The revision that the rollback would restore. */
  readonly to: number | undefined;
  readonly changes: readonly StackChange[];
  /** These include the effects that the rollback cannot undo, and the manual changes that it would overwrite. */
  readonly warnings: readonly string[];
}

/** Restores a revision, watches the managers apply it, and returns the exit code. */
export async function rollbackStack(
  context: ClientContext,
  { stack, to, options }: RollbackTarget & { readonly options: RevisionOptions },
): Promise<number> {
  const body: StackRollbackRequest = { ...toRevisionFields(options), ...(to !== undefined && { To: to }) };
  const response = await postRevision(context, stack, "rollback", body);
  printWarnings(context.terminal, response.Warnings);
  return followRevision(context, { stack, options }, response);
}

export async function previewRollback(api: Api, { stack, to }: RollbackTarget): Promise<RollbackPreview> {
  const body: StackRollbackRequest = { DryRun: true, ...(to !== undefined && { To: to }) };
  const { RollbackTo, Changes, Warnings } = await api.post<StackDeployResponse>(`${getStackPath(stack)}/rollback`, {
    body,
  });
  return { to: RollbackTo, changes: toStackChanges(Changes, await listStackServices(api, stack)), warnings: Warnings };
}
