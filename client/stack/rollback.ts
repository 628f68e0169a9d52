import type { StackRollbackRequest } from "../../model/stack/api.ts";
import type { ClientContext } from "../context.ts";
import { type StackChange, toStackChanges } from "./changes.ts";
import { followRevision } from "./follow.ts";
import { type RevisionOptions, toRevisionFields } from "./request.ts";
import { previewReviewed, type Review, type Submission, submitReviewed } from "./review.ts";
import { postRevision } from "./revisions.ts";
import { listStackServices } from "./services.ts";

interface RollbackRequest extends Review {
  readonly stack: string;
  /** By default, the managers choose the revision. */
  readonly to?: number | undefined;
  readonly keep?: readonly string[] | undefined;
  readonly options: RevisionOptions & Review["options"];
}

export interface RollbackPreview {
  /** The revision that the rollback would restore. */
  readonly to: number | undefined;
  readonly changes: readonly StackChange[];
  /** The services whose data is at risk, unless the rollback keeps them. */
  readonly atRisk: readonly string[];
  /** The printed warnings about a risk to data. */
  readonly confirmations: readonly string[];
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
    AtRisk = [],
    Confirmations = [],
  } = await previewReviewed(context, request, createSender(context, request));
  return {
    to: RollbackTo,
    atRisk: AtRisk,
    confirmations: Confirmations,
    changes: toStackChanges(Changes, await listStackServices(context.api, request.stack)),
  };
}

/** After a dry run, the rollback keeps the target that was reviewed, even if a colleague has rolled back in between. */
function createSender(
  context: ClientContext,
  { stack, to, keep = [], options }: RollbackRequest,
): (isDryRun: boolean) => Promise<Submission> {
  let target = to;
  return async (DryRun) => {
    const body: StackRollbackRequest = {
      ...toRevisionFields(options),
      DryRun,
      ...(keep.length > 0 && { Keep: keep }),
      ...(target !== undefined && { To: target }),
    };
    const response = await postRevision(context, stack, "rollback", body);
    target ??= response.RollbackTo;
    return { response };
  };
}
