import { stackLabel } from "../../model/labels/affinity.ts";
import type { ServiceId } from "../../model/shared/id.ts";
import type { Draft } from "../store/draft.ts";

/** Returns the waiting services for which this cycle may have changed the result of `findLaterRelease`. */
export function listWaitingRollouts(draft: Draft): readonly ServiceId[] {
  const stacks = new Set<string>();
  for (const { table, id } of draft.changes()) {
    if (table === "stack") stacks.add(id);
    const stack = table === "service" ? draft.get(table, id)?.spec.Labels[stackLabel] : undefined;
    const revision = stack === undefined ? undefined : draft.stack(stack)?.revisions.at(-1);
    if (stack !== undefined && revision !== undefined && revision.state !== "succeeded") stacks.add(stack);
  }
  return [...stacks]
    .flatMap((stack) => draft.find("service", "stack", stack))
    .flatMap(({ id, updateStatus }) => (updateStatus?.hold?.hasSucceeded === true ? [id] : []));
}
