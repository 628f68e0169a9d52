import { indentContinuationLines } from "../text/escape.ts";
import { isImageReference, withTag } from "../text/image.ts";
import { type Api, ApiError } from "./api.ts";
import type { Placement, TaskSpec } from "./service-spec.ts";

interface DistributionInspectResponse {
  readonly Descriptor?: { readonly digest?: string };
  readonly Platforms?: readonly { readonly architecture?: string; readonly os?: string }[] | null;
}

export interface PinnedImage {
  /** The image name, including its digest. */
  readonly reference: string;
  readonly platforms: NonNullable<DistributionInspectResponse["Platforms"]>;
}

export interface PinResult {
  readonly task: TaskSpec;
  /** Set if the digest could not be resolved. */
  readonly warning?: string;
  readonly lookupError?: string;
}

/** Pins the task's image to its current registry digest and adds the image's supported platforms. */
export async function pinImage(api: Api, task: TaskSpec, auth: string | undefined): Promise<PinResult> {
  const image = withTag(task.ContainerSpec.Image);
  // If the image reference is invalid, skip the registry lookup. The daemon then rejects the reference with a clearer
  // message.
  if (!isImageReference(image)) return { task };
  const distribution = await inspectDistribution(
    api,
    image,
    auth,
    task.ContainerSpec.Labels?.["com.docker.stack.namespace"],
  );
  if (distribution instanceof ApiError)
    return {
      task: withPinnedImage(task, image, []),
      lookupError: distribution.reason,
      warning: `${formatUnpinnedWarning(image)}Cause: ${indentContinuationLines(distribution.reason)}\n`,
    };
  const digest = distribution?.Descriptor?.digest;
  if (digest === undefined)
    return { task: withPinnedImage(task, image, []), warning: `${formatUnpinnedWarning(image)}\n` };
  const reference = image.includes("@") ? image : `${image}@${digest}`;
  return { task: withImage(task, { reference, platforms: distribution?.Platforms ?? [] }) };
}

/** Sets the task's image, and restricts the task to the image's platforms. */
export function withImage(task: TaskSpec, image: PinnedImage): TaskSpec {
  const platforms = image.platforms.map(({ architecture, os }) => ({
    ...(architecture === undefined || architecture === "arm" ? {} : { Architecture: architecture }),
    ...(os === undefined ? {} : { OS: os }),
  }));
  return withPinnedImage(task, image.reference, platforms);
}

/**
 * Requests an image's digest and platforms from the daemon. The request includes the stack name, because each stack has
 * its own tags in the cluster's image store.
 */
async function inspectDistribution(
  api: Api,
  image: string,
  auth: string | undefined,
  stack: string | undefined,
): Promise<DistributionInspectResponse | ApiError | undefined> {
  const headers = auth === undefined ? {} : { "x-registry-auth": auth };
  try {
    return await api.get<DistributionInspectResponse>(`/distribution/${image}/json`, { stack }, headers);
  } catch (error) {
    if (error instanceof ApiError) return error;
    throw error;
  }
}

function withPinnedImage(task: TaskSpec, image: string, platforms: NonNullable<Placement["Platforms"]>): TaskSpec {
  const placement = platforms.length === 0 ? {} : { Placement: { ...task.Placement, Platforms: platforms } };
  return { ...task, ...placement, ContainerSpec: { ...task.ContainerSpec, Image: image } };
}

function formatUnpinnedWarning(image: string): string {
  return (
    `image ${image} could not be accessed on a registry to record\nits digest. Each node will access ${image} independently,\n` +
    "possibly leading to different nodes running different\nversions of the image.\n"
  );
}
