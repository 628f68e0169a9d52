import type { NodeId } from "../../model/shared/id.ts";
import type { AssignmentItem } from "../../model/task/assignment.ts";
import type { IndexedView } from "../store/reads.ts";
import { Assigner } from "./assigner.ts";
import type { FeatureAssignments } from "./feature-assignments.ts";

/**
 * Returns the node's assignments that a worker never stores on disk: secrets, and the proxy's certificates and files. A
 * manager reads them from its own copy of the state, so that it does not need a leader after a reboot.
 */
export function listMemoryOnlyItems(
  view: IndexedView,
  features: readonly { readonly assignments?: FeatureAssignments }[],
  nodeId: NodeId,
): readonly AssignmentItem[] {
  const { own = new Map<string, AssignmentItem>(), proxy } =
    new Assigner(() => view, features).getAssignments(nodeId) ?? {};
  const proxyItems = [...(proxy?.keys() ?? [])].flatMap((key) => proxy?.get(key)?.item ?? []);
  return [...own.values(), ...proxyItems].filter(({ kind }) => kind === "secret" || kind === "proxyFile");
}
