import type { Permissions } from "../../../model/cluster/access.ts";
import type { StoredImage } from "../../../model/image/image.ts";

/**
 * Whether the permissions grant access to the stack. The stack name "" means no stack, and is not accessible to callers
 * that are limited to certain stacks.
 */
export function coversStack({ stacks }: Permissions, stack: string): boolean {
  return stacks === undefined || (stack !== "" && stacks.includes(stack));
}

/**
 * Returns the image with only the owners that the caller may see, or undefined if none of the caller's stacks owns it.
 * Tags that belong to no stack stay visible, so that a deployer can redeploy an image that an admin has deployed in the
 * deployer's stack.
 */
export function toVisibleImage(permissions: Permissions, image: StoredImage): StoredImage | undefined {
  if (permissions.stacks === undefined) return image;
  if (!image.owners.some(({ stack }) => coversStack(permissions, stack))) return undefined;
  return { ...image, owners: image.owners.filter(({ stack }) => stack === "" || coversStack(permissions, stack)) };
}
