import type { Permissions } from "../../../model/cluster/access.ts";
import type { StoredImage } from "../../../model/image/image.ts";
import { isPreviewScope } from "../../../model/shared/preview.ts";

/**
 * Whether the permissions grant access to the stack. The name "" stands for objects outside of any stack. Callers that
 * are limited to certain stacks cannot access those objects.
 */
export function coversStack({ stacks }: Permissions, stack: string): boolean {
  return stacks === undefined || (stack !== "" && stacks.includes(stack));
}

/**
 * Returns a copy of the image that lists only the owners that the caller may see. Returns undefined if none of the
 * caller's stacks owns the image. Tags that belong to no stack stay visible, so that a deployer can redeploy an image
 * that an admin deployed in the deployer's stack.
 */
export function toVisibleImage(permissions: Permissions, image: StoredImage): StoredImage | undefined {
  if (permissions.stacks === undefined) return image;
  if (!image.owners.some(({ stack }) => coversStack(permissions, stack))) return undefined;
  return { ...image, owners: image.owners.filter(({ stack }) => stack === "" || coversStack(permissions, stack)) };
}

/**
 * Returns the stack to use if a request has no `stack` parameter. Returns undefined if the caller is limited to a list
 * of several stacks, because the choice would be ambiguous.
 */
export function getDefaultStack({ stacks = [""], grantedStacks = stacks }: Permissions): string | undefined {
  return grantedStacks.length === 1 ? grantedStacks.find((stack) => !isPreviewScope(stack)) : undefined;
}
