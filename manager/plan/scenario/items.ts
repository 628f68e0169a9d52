import { assertPresent } from "../../../base/assert.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { AssignmentItem, Assignments } from "../../../model/task/assignment.ts";
import { Assigner, type DesiredAssignments } from "../../assign/assigner.ts";
import { managerFeatures } from "../../control/test/features.ts";
import type { State } from "../../store/state.ts";

/** Computes all assignments of a node from scratch, using a new Assigner. */
export function computeItems(state: State, node: NodeId): Assignments {
  return flattenAssignments(new Assigner(() => state, managerFeatures).getAssignments(node));
}

/** Flattens the assignments into one map, as the worker stores them. */
export function flattenAssignments(assignments: DesiredAssignments | undefined): Assignments {
  const items = new Map<string, AssignmentItem>();
  for (const part of assignments?.shared ?? []) {
    for (const key of part.keys()) items.set(key, assertPresent(part.get(key), "the assignment for a listed key").item);
  }
  for (const [key, item] of assignments?.own ?? []) items.set(key, item);
  return items;
}
