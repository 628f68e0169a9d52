import type { StackRollbackRequest } from "../../model/stack/api.ts";
import type { ClientContext } from "../context.ts";
import { type StackChange, toStackChanges } from "./changes.ts";
import { followRevision } from "./follow.ts";
import { type RevisionOptions, toRevisionFields } from "./request.ts";
import { previewReviewed, type Review, type Submission, submitReviewed } from "./review.ts";
import { postRevision } from "./revisions.ts";
import { listStackServices } from "./services.ts";

interface RollbackRequest {
  readonly stack: string;
  /** By default, the managers choose the revision. */
  readonly to?: number | undefined;
  readonly keep?: readonly string[] | undefined;
  /** See `StackRollbackRequest.Exact`. */
  readonly isExact?: boolean | undefined;
  readonly options: RevisionOptions & Review["options"];
}

export interface RollbackPreview {
  /** The revision that the rollback would restore. */
  readonly to: number | undefined;
  readonly changes: readonly StackChange[];
  /** One sentence for each setting that the rollback does not restore. */
  readonly kept: readonly string[];
}

/** Restores a revision, watches the managers apply it, and returns the exit code. */
export async function rollbackStack(context: ClientContext, request: RollbackRequest): Promise<number> {
  return followRevision(context, request, await submitReviewed(context, request, createSender(context, request)));
}

/** Prints the warnings of the rollback, and returns the changes that it would make. */
export async function previewRollback(context: ClientContext, request: RollbackRequest): Promise<RollbackPreview> {
  const {
    RollbackTo,
    Changes,
    KeptDetails = [],
  } = await previewReviewed(context, request, createSender(context, request));
  return {
    to: RollbackTo,
    kept: KeptDetails,
    changes: toStackChanges(Changes, await listStackServices(context.api, request.stack)),
  };
}

function createSender(
  context: ClientContext,
  { stack, to, keep = [], isExact, options }: RollbackRequest,
): (isDryRun: boolean) => Promise<Submission> {
  return async (DryRun) => {
    const body: StackRollbackRequest = {
      ...toRevisionFields(options),
      DryRun,
      ...(isExact === true && { Exact: true }),
      ...(keep.length > 0 && { Keep: keep }),
      ...(to !== undefined && { To: to }),
    };
    return { response: await postRevision(context, stack, "rollback", body) };
  };
}
