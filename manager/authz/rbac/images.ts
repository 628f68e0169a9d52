import type { Permissions } from "../../../model/cluster/access.ts";
import type { StoredImage } from "../../../model/image/image.ts";

/** Whether the permissions cover the stack. A caller that is limited to stacks has no access to the stack "". */
export function coversStack({ stacks }: Permissions, stack: string): boolean {
  return stacks === undefined || (stack !== "" && stacks.includes(stack));
}

/**
 * Returns the image without the owners in other stacks, or undefined if none of the caller's stacks is an owner. Tags
 * without a stack stay visible, so that a deployer can redeploy an image that an admin has put into the stack.
 */
export function toVisibleImage(permissions: Permissions, image: StoredImage): StoredImage | undefined {
  if (permissions.stacks === undefined) return image;
  if (!image.owners.some(({ stack }) => coversStack(permissions, stack))) return undefined;
  return { ...image, owners: image.owners.filter(({ stack }) => stack === "" || coversStack(permissions, stack)) };
}
