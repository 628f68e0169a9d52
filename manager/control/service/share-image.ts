import type { Command } from "../../../model/cluster/command.ts";
import type { ImageOwner, StoredImage } from "../../../model/image/image.ts";
import { getImageOwner, getStackName, normalizeTag } from "../../../model/image/lookup.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { Draft } from "../../store/draft.ts";
import type { Context } from "../context.ts";

/**
 * Grants the service's stack access to the stored image that the API resolved for the caller. Access is granted in the
 * same transaction as the service change, so that garbage collection cannot delete the image in between.
 */
export function shareImage(
  draft: Draft,
  { spec, storedImage }: Pick<Command & { kind: "createService" | "updateService" }, "spec" | "storedImage">,
  { now }: Context,
): void {
  if (storedImage === undefined) return;
  const image = draft.image(storedImage);
  if (image === undefined) {
    const reason = `image ${spec.TaskTemplate.ContainerSpec.Image} was removed from the cluster: push it again`;
    throw new SkeinError("CONFLICT", { reason });
  }
  const stack = getStackName(spec.Labels);
  const owner = getImageOwner(image, stack);
  const { sharedTags = [], ...rest } = owner ?? { stack, tags: [], at: now };
  const tag = normalizeTag(spec.TaskTemplate.ContainerSpec.Image);
  const isNewTag = stack !== "" && getImageOwner(image, "")?.tags.includes(tag) === true && !sharedTags.includes(tag);
  if (isNewTag) draft.put("image", withOwner(image, { ...rest, sharedTags: [...sharedTags, tag] }));
  else if (owner === undefined) draft.put("image", withOwner(image, rest));
}

/** Adds the owner to the image. An existing owner entry for the same stack is replaced. */
export function withOwner(image: StoredImage, owner: ImageOwner): StoredImage {
  return { ...image, owners: [...image.owners.filter(({ stack }) => stack !== owner.stack), owner] };
}
