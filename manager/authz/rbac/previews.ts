import type { Caller, Permissions } from "../../../model/cluster/access.ts";
import { getPreviewScope } from "../../../model/shared/preview.ts";
import type { Preview } from "../../../model/stack/preview.ts";
import type { StackView } from "../../../model/stack/stack.ts";

/*
 * Access to a stack includes its previews, and `STACK--*` grants only the previews. Neither covers an ordinary stack
 * with a similar name, so the names come from the cluster state. All other checks then compare exact names.
 */

/** Adds the previews that the caller may use to `stacks`. Replaces the result of an earlier call. */
export function withPreviews(caller: Caller, view: StackView | undefined): Caller {
  const { grantedStacks: granted = caller.stacks, ...rest } = caller;
  if (granted === undefined || view === undefined) return caller;
  const added = [...view.stacks()].flatMap(({ id, preview }) =>
    preview !== undefined && coversPreview(caller, preview) ? [id, getPreviewScope(preview.parent)] : [],
  );
  if (added.length === 0) return { ...rest, stacks: granted };
  return { ...rest, stacks: [...new Set([...granted, ...added])], grantedStacks: granted };
}

/** Returns the end of the error message for a caller who lacks access to `stack`. */
export function getPreviewHint(caller: Permissions, stack: string): string {
  return coversPreview(caller, { parent: stack }) ? ": to deploy a preview of it, add --preview NAME" : "";
}

/** A preview with restored backups contains production data, so `STACK--*` does not cover it. */
export function coversPreview(
  { stacks, grantedStacks: granted = stacks }: Permissions,
  { parent, parentData }: Pick<Preview, "parent" | "parentData">,
): boolean {
  if (granted === undefined || granted.includes(parent)) return true;
  return parentData === undefined && granted.includes(getPreviewScope(parent));
}
