import type { Labels } from "../cluster/meta.ts";
import type { View } from "../cluster/view.ts";
import { stackLabel } from "../labels/affinity.ts";
import { getRepository } from "../service/registry-auth.ts";
import type { TaskSpec } from "../service/spec.ts";
import type { Task } from "../task/task.ts";
import type { ImageOwner, StoredImage } from "./image.ts";

/** The fields of a task or service that determine which image it uses from the image store. */
type ImageLookupFields = Pick<Task, "spec" | "serviceLabels">;

/**
 * Returns the stored image that the task is allowed to pull. The lookup uses only the stack and the digest, and ignores
 * the image name.
 */
export function findTaskImage(
  view: Pick<View, "image">,
  { spec, serviceLabels }: ImageLookupFields,
): StoredImage | undefined {
  const digest = getSpecDigest(spec);
  const image = digest === undefined ? undefined : view.image(digest);
  return image && getImageOwner(image, getStackName(serviceLabels)) && image;
}

/** Whether the task's image is available only from the store, and not from a registry. */
export function needsImageStore(view: Pick<View, "image">, task: ImageLookupFields): boolean {
  const image = findTaskImage(view, task);
  return image !== undefined && getImageOwner(image, getStackName(task.serviceLabels))?.source === undefined;
}

/** Returns the image that has this tag in the given stack. Tags that belong to no stack are not used as a fallback. */
export function resolveStoredTag(view: Pick<View, "images">, stack: string, name: string): StoredImage | undefined {
  const tag = normalizeTag(name);
  for (const image of view.images()) if (getImageOwner(image, stack)?.tags.includes(tag) === true) return image;
  return undefined;
}

/**
 * Resolves an image reference for a service in the stack. The stack's own tags take precedence over tags without a
 * stack. `view` must be limited to the images that the caller may see.
 */
export function resolveStoredImage(view: View, stack: string, reference: string): StoredImage | undefined {
  const digest = getReferenceDigest(reference);
  if (digest === undefined) return resolveStoredTag(view, stack, reference) ?? resolveStoredTag(view, "", reference);
  const image = view.image(digest);
  // Ignore images that are only cached from a registry. They were fetched with one stack's credentials, so other stacks
  // must contact the registry themselves.
  return image?.owners.some(({ source }) => source === undefined) === true ? image : undefined;
}

export function getImageOwner({ owners }: StoredImage, stack: string): ImageOwner | undefined {
  return owners.find((owner) => owner.stack === stack);
}

/** Returns the stack in a service's labels, or "" if the service belongs to no stack. */
export function getStackName(labels: Labels | undefined): string {
  return labels?.[stackLabel] ?? "";
}

/** Returns the name with its tag and without a digest or Docker Hub prefixes, such as "app:latest". */
export function normalizeTag(reference: string): string {
  const [, tag = "latest"] = /:([^/:]+)$/.exec(reference.split("@", 1)[0] ?? "") ?? [];
  return `${getRepository(reference)}:${tag}`;
}

export function hasTag(reference: string): boolean {
  return /:[^/]+$/.test(reference.split("@", 1)[0] ?? "");
}

export function getReferenceDigest(reference: string): string | undefined {
  const at = reference.indexOf("@");
  return at < 0 ? undefined : reference.slice(at + 1);
}

/** Tolerates a corrupt spec, because the images of all other services must still be found. */
export function getSpecDigest(spec: Partial<TaskSpec> | undefined): string | undefined {
  const reference: unknown = spec?.ContainerSpec?.Image;
  return typeof reference === "string" ? getReferenceDigest(reference) : undefined;
}
