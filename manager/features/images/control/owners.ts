import type { CommandResult } from "../../../../model/cluster/command.ts";
import type { ImageOwner, StoredImage } from "../../../../model/image/image.ts";
import { getImageOwner } from "../../../../model/image/lookup.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { Context } from "../../../control/context.ts";
import { withOwner } from "../../../control/service/share-image.ts";
import type { Draft } from "../../../store/draft.ts";
import type { ImageCommand } from "../command-types.ts";
import { listImageReferences } from "../references.ts";

/** Writes the image, or deletes it if it has no owner. */
export function putOrDropImage(draft: Draft, image: StoredImage): void {
  if (image.owners.length === 0) draft.drop("image", image.id);
  else draft.put("image", image);
}

export function removeImage(
  draft: Draft,
  { stack, digest, tags: removed, force }: ImageCommand & { kind: "removeImage" },
  { now }: Context,
): CommandResult {
  const image = draft.image(digest);
  const owner = image && getImageOwner(image, stack);
  const name = removed[0] ?? digest;
  if (image === undefined || owner === undefined) throw new SkeinError("NOT_FOUND", { kind: "image", name });
  const tags = owner.tags.filter((tag) => !removed.includes(tag));
  const references = listImageReferences(draft).get(digest) ?? [];
  // If the tag belongs to no stack, check the services of all stacks, because any of them may use the tag. This does
  // not reveal hidden services, because only a caller with access to all stacks can remove the tag.
  const users = references.filter((reference) => reference.stack === stack || stack === "");
  const current = users.find(({ isCurrent }) => isCurrent);
  const blockingReference = removed.length === 0 ? (current ?? users[0]) : force ? undefined : current;
  if (tags.length === 0 && blockingReference !== undefined) {
    const cause = blockingReference.isCurrent
      ? "uses it"
      : "still uses the image in a previous revision or in a running task";
    const fix =
      removed.length === 0
        ? "the image is deleted automatically when it is no longer used"
        : "use --force to remove only the tag";
    const reason = `failed to remove image ${name}: service ${blockingReference.service} ${cause}; ${fix}`;
    throw new SkeinError("CONFLICT", { reason });
  }
  const isOwnerNeeded = (other: ImageOwner): boolean =>
    other.tags.length > 0 ||
    references.some((reference) => reference.stack === other.stack) ||
    // Keep the other stacks as owners, because one of them may be pushing the same image.
    (other.stack !== stack && stack !== "");
  const { owners } = withOwner(image, { ...owner, tags, at: now });
  putOrDropImage(draft, { ...image, owners: owners.filter(isOwnerNeeded) });
  return { id: digest, warnings: [] };
}
