import { getNodeQuarantineReason } from "../../../scheduler/placeholder-node.ts";
import type { Draft } from "../../store/draft.ts";
import { findSchemaViolation } from "./node-schema.ts";
import { type FaultyRow, UnplannableError } from "./unplannable.ts";

/**
 * Finds the stored objects that made planning fail. Nodes are checked for schema violations first. One corrupt node can
 * make many healthy services fail, and those services would otherwise be quarantined by mistake.
 */
export function findFaultyRows(error: unknown, draft: Draft): UnplannableError {
  const nodes = [...draft.nodes()].filter((node) => getNodeQuarantineReason(node) === undefined);
  const violations = nodes.flatMap((node): readonly FaultyRow[] => {
    const violation = findSchemaViolation(node);
    return violation === undefined ? [] : [{ table: "node", id: node.id, cause: violation, isLasting: true }];
  });
  if (violations.length > 0) {
    const wasAlreadyFaulty = violations.some(({ id }) => {
      const before = draft.before("node", id);
      return before !== undefined && findSchemaViolation(before) !== undefined;
    });
    return new UnplannableError(violations, { cause: error, isOld: wasAlreadyFaulty });
  }
  return error instanceof UnplannableError ? error : new UnplannableError([], { cause: error });
}
