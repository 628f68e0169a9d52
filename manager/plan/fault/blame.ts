import { findSchemaViolation } from "../../../model/node/schema-check.ts";
import { whyAside } from "../../../scheduler/stand-in.ts";
import type { Draft } from "../../store/draft.ts";
import { type Culprit, UnplannableError } from "./unplannable.ts";

/**
 * Finds the rows that made planning fail. Node rows that violate their schema are checked first, because one bad node
 * row makes many healthy services fail.
 */
export function blame(error: unknown, draft: Draft): UnplannableError {
  const nodes = [...draft.nodes()].filter((node) => whyAside(node) === undefined);
  const misfits = nodes.flatMap((node): readonly Culprit[] => {
    const misfit = findSchemaViolation(node);
    return misfit === undefined ? [] : [{ table: "node", id: node.id, cause: misfit, isLasting: true }];
  });
  if (misfits.length > 0) {
    const isOld = misfits.some(({ id }) => {
      const before = draft.before("node", id);
      return before !== undefined && findSchemaViolation(before) !== undefined;
    });
    return new UnplannableError(misfits, { cause: error, isOld });
  }
  return error instanceof UnplannableError ? error : new UnplannableError([], { cause: error });
}
