import type { Instant } from "../../../../base/clock.ts";
import { omit } from "../../../../base/collections.ts";
import type { CommandResult } from "../../../../model/cluster/command.ts";
import { newMeta } from "../../../../model/cluster/meta.ts";
import { getUploadId, type ImageOwner, type StoredImage } from "../../../../model/image/image.ts";
import { imageLimits } from "../../../../model/image/limits.ts";
import { getImageOwner, getSpecDigest, resolveStoredTag } from "../../../../model/image/lookup.ts";
import { precondition, SkeinError } from "../../../../model/shared/error.ts";
import { done } from "../../../control/check.ts";
import type { Context } from "../../../control/context.ts";
import { withOwner } from "../../../control/service/share-image.ts";
import type { Draft } from "../../../store/draft.ts";
import type { ImageCommand } from "../command-types.ts";

export function saveLayer(
  draft: Draft,
  { stack, layer, nodeId }: ImageCommand & { kind: "saveLayer" },
  { now }: Context,
): CommandResult {
  const id = getUploadId(stack, layer.diffId);
  const otherUploads = [...draft.layerUploads()].filter((upload) => upload.stack === stack && upload.id !== id);
  if (otherUploads.length >= imageLimits.uploadsPerStackMax) {
    throw precondition(
      `the stack has ${otherUploads.length} layers from unfinished pushes, which is the maximum: complete those pushes, or wait until the layers expire`,
    );
  }
  draft.put("layerUpload", { id, meta: newMeta(now), stack, layer, nodeId });
  return done;
}

export function discardLayers(draft: Draft, stack: string, diffIds: readonly string[]): CommandResult {
  for (const diffId of diffIds) {
    const id = getUploadId(stack, diffId);
    if (draft.get("layerUpload", id) !== undefined) draft.drop("layerUpload", id);
  }
  return done;
}

/**
 * Adds an image to the store without tagging it yet. The command is idempotent, because it may be repeated, for example
 * after a leader change.
 */
export function stageImage(
  draft: Draft,
  command: ImageCommand & { kind: "stageImage" },
  { now }: Context,
): CommandResult {
  const { stack, digest, content, source, isUnprivileged } = command;
  const stored = draft.image(digest);
  const previous = stored && getImageOwner(stored, stack);
  if (previous === undefined) requireCapacity(draft, stack, source !== undefined);
  // Never mark a pushed image as a cached copy, because a pushed image cannot be downloaded again from a registry.
  const isCached = source !== undefined && (previous === undefined || previous.source !== undefined);
  const owner: ImageOwner = { stack, tags: previous?.tags ?? [], at: now, ...(isCached && { source }) };
  const image: StoredImage =
    stored === undefined
      ? { id: digest, meta: newMeta(now), ...content, owners: [], targets: [], holders: [] }
      : withContent(omit(stored, ["failures", "isUnprivileged"]), command);
  const seeds = [...new Set([...(image.seeds ?? []), ...command.seeds])];
  const staysUnprivileged = isUnprivileged === true && (stored === undefined || stored.isUnprivileged === true);
  draft.put("image", {
    ...withOwner(image, owner),
    ...(seeds.length > 0 && { seeds }),
    ...(staysUnprivileged && { isUnprivileged }),
  });
  return { id: digest, warnings: [] };
}

/**
 * Adds new blobs and platforms to a stored image. This happens when another platform of a cached multi-platform image
 * is downloaded. The nodes' existing copies then become incomplete, so `holders` is cleared.
 */
function withContent(image: StoredImage, { content }: ImageCommand & { kind: "stageImage" }): StoredImage {
  const known = new Set(image.blobs.map(({ digest }) => digest));
  const addedBlobs = content.blobs.filter(({ digest }) => !known.has(digest));
  if (addedBlobs.length === 0) return image;
  const platforms = new Map([...image.platforms, ...content.platforms].map((one) => [JSON.stringify(one), one]));
  return { ...image, blobs: [...image.blobs, ...addedBlobs], platforms: [...platforms.values()], holders: [] };
}

/**
 * Throws if the image store's limits do not allow another image. Cached images have a separate limit, because users
 * cannot remove them to free capacity for a push.
 */
function requireCapacity(draft: Draft, stack: string, isCached: boolean): void {
  const owners = [...draft.images()].flatMap((image) => getImageOwner(image, stack) ?? []);
  const count = owners.filter(({ source }) => (source !== undefined) === isCached).length;
  if (count < imageLimits.imagesPerStackMax) return;
  throw precondition(`the stack has ${count} images, which is the limit: remove some images with "skein image rm"`);
}

export function tagImage(
  draft: Draft,
  { stack, digest, name }: ImageCommand & { kind: "tagImage" },
  { now }: Context,
): CommandResult {
  const image = draft.image(digest);
  const owner = image && getImageOwner(image, stack);
  if (image === undefined || owner === undefined)
    throw new SkeinError("CONFLICT", { reason: `image ${name} was removed during the push: push it again` });
  discardLayers(
    draft,
    stack,
    image.blobs.flatMap(({ diffId }) => diffId ?? []),
  );
  endRestartDelays(draft, digest, now);
  if (owner.tags.includes(name)) return { id: digest, warnings: [] };
  if (owner.tags.length >= imageLimits.tagsPerImageMax)
    throw precondition(
      `the image has ${owner.tags.length} tags, which is the limit: remove some tags with "skein image rm"`,
    );
  const previous = resolveStoredTag(draft, stack, name);
  if (previous !== undefined) {
    const tags = getImageOwner(previous, stack)?.tags.filter((tag) => tag !== name) ?? [];
    draft.put("image", withOwner(previous, { stack, tags, at: now }));
  }
  draft.put("image", withOwner(image, { stack, tags: [...owner.tags, name].sort(), at: now }));
  return { id: digest, warnings: [] };
}

/** The backoff of tasks that were rejected for lack of this image would prolong their outage by minutes. */
function endRestartDelays(draft: Draft, digest: string, now: Instant): void {
  const delayed = [...draft.tasks()].filter(
    ({ desiredState, restart, spec }) =>
      desiredState === "ready" && restart?.error.includes("No such image") === true && getSpecDigest(spec) === digest,
  );
  for (const task of delayed) draft.put("task", { ...omit(task, ["restart"]), startAfter: now });
}
