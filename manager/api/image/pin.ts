import type { View } from "../../../model/cluster/view.ts";
import type { StoredImage } from "../../../model/image/image.ts";
import {
  findTaskImage,
  getReferenceDigest,
  getSpecDigest,
  getStackName,
  hasTag,
  normalizeTag,
  resolveStoredImage,
  resolveStoredTag,
} from "../../../model/image/lookup.ts";
import { isUnpinnedFormOf, producesSameTasks } from "../../../model/service/canonical-spec.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { invalid } from "../../../model/shared/error.ts";

/** The fields of a `createService` or `updateService` command. */
export interface PinnedSpec {
  readonly spec: ServiceSpec;
  readonly storedImage?: string;
}

/**
 * Pins the spec's image to its digest if the image is in the store. `view` is limited to the images that the caller may
 * see, so another stack's image behaves exactly like an image that does not exist.
 */
export function pinStoredImage(view: View, sent: ServiceSpec, service: ConfiguredService | undefined): PinnedSpec {
  const spec = service === undefined ? sent : keepPlatforms(service.spec, sent);
  const [first] = view.images();
  const image = first && findRequestedImage(view, spec, service);
  if (image === undefined) return { spec };
  const { Image: reference } = spec.TaskTemplate.ContainerSpec;
  const before = service?.spec;
  const isSameImage = getSpecDigest(before?.TaskTemplate) === image.id;
  if (getReferenceDigest(reference) !== undefined) return { spec, storedImage: image.id };
  const { Image: current = "" } = before?.TaskTemplate.ContainerSpec ?? {};
  // If the tag still points to the same image, keep the current image reference and platforms, so that the update
  // restarts no tasks.
  const isTagUnchanged = isSameImage && isUnpinnedFormOf(reference, current);
  const Image = isTagUnchanged ? current : `${normalizeTag(reference)}@${image.id}`;
  const Platforms = isTagUnchanged ? before?.TaskTemplate.Placement?.Platforms : getPlacementPlatforms(image);
  const { ContainerSpec, Placement } = spec.TaskTemplate;
  const TaskTemplate = {
    ...spec.TaskTemplate,
    ContainerSpec: { ...ContainerSpec, Image },
    ...(Platforms !== undefined && { Placement: { ...Placement, Platforms } }),
  };
  return { spec: { ...spec, TaskTemplate }, storedImage: image.id };
}

/** A deploy that does not resolve the image sends the service's digest, but not the platforms that belong to it. */
function keepPlatforms({ TaskTemplate: before }: ServiceSpec, spec: ServiceSpec): ServiceSpec {
  const { TaskTemplate } = spec;
  const [digest, Platforms] = [getSpecDigest(TaskTemplate), before?.Placement?.Platforms];
  const isSameImage = digest !== undefined && digest === getSpecDigest(before);
  if (!isSameImage || Platforms === undefined || TaskTemplate.Placement?.Platforms !== undefined) return spec;
  return { ...spec, TaskTemplate: { ...TaskTemplate, Placement: { ...TaskTemplate.Placement, Platforms } } };
}

function findRequestedImage(
  view: View,
  spec: ServiceSpec,
  service: ConfiguredService | undefined,
): StoredImage | undefined {
  const { Image: reference } = spec.TaskTemplate.ContainerSpec;
  const stack = getStackName(spec.Labels);
  if (service === undefined) return resolveStoredImage(view, stack, reference);
  const { TaskTemplate, Labels } = service.spec;
  const { Image: current } = TaskTemplate.ContainerSpec;
  const currentImage = findTaskImage(view, { spec: TaskTemplate, serviceLabels: Labels });
  const runningImage = currentImage && resolveStoredImage(view, stack, current);
  // A client that cannot resolve a tag in a registry sends the tag without a digest. Keep the running image in that
  // case, because it may exist only in the cluster's image store.
  if (!isSameReference(reference, current))
    return (
      resolveStoredImage(view, stack, reference) ?? (isUnpinnedFormOf(reference, current) ? runningImage : undefined)
    );
  // The caller did not choose this image, because the update does not change the image reference. The reference is
  // therefore not resolved with the caller's permissions. Otherwise an admin could unintentionally give a stack access
  // to an image, for example by scaling a deployer's service.
  if (getReferenceDigest(reference) !== undefined) return runningImage;
  const isRunning = [...view.tasksOfService(service.id)].some(({ status }) => status.state === "running");
  const taggedImage = resolveStoredTag(view, stack, reference);
  return taggedImage !== undefined && isRunning && producesSameTasks(service.spec, spec) ? undefined : taggedImage;
}

/**
 * Compares two image references, ignoring a default ":latest" tag. The docker CLI adds that tag in every update, even
 * if the user did not specify an image.
 */
function isSameReference(left: string, right: string): boolean {
  return normalizeTag(left) === normalizeTag(right) && getReferenceDigest(left) === getReferenceDigest(right);
}

/**
 * Throws if the client resolved a new image's tag in a registry, although the service's stack has a pushed image with
 * the same tag. Either image may be the outdated one. A digest in the compose file settles the question.
 */
export function rejectAmbiguousImage(
  view: View,
  { Labels, TaskTemplate }: ServiceSpec,
  before: ServiceSpec | undefined,
): void {
  const { Image: reference } = TaskTemplate.ContainerSpec;
  if (reference === before?.TaskTemplate.ContainerSpec.Image || Labels["com.docker.stack.image"] === reference) return;
  const [stack, digest] = [getStackName(Labels), getReferenceDigest(reference)];
  if (digest === undefined || !hasTag(reference) || resolveStoredImage(view, stack, reference) !== undefined) return;
  const pushedImage = resolveStoredTag(view, stack, reference);
  if (pushedImage === undefined) return;
  const name = normalizeTag(reference);
  throw invalid(
    `${name} names both a pushed image and another image in a registry: specify ${name}@${pushedImage.id} for the pushed image, or run "skein image rm ${name}"`,
  );
}

/**
 * Returns the platforms for task placement. The architecture is left unconstrained for 32-bit ARM, because nodes report
 * that architecture under many different names.
 */
export function getPlacementPlatforms({ platforms }: StoredImage) {
  return platforms.map(({ architecture, os }) => ({
    ...(architecture !== "arm" && { Architecture: architecture }),
    OS: os,
  }));
}
