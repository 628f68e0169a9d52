import { indentContinuationLines } from "../text/escape.ts";
import { isImageReference, withTag } from "../text/image.ts";
import { type Api, ApiError } from "./client.ts";
import type { Placement, TaskSpec } from "./service-spec.ts";

interface Distribution {
  readonly Descriptor?: { readonly digest?: string };
  readonly Platforms?: readonly { readonly architecture?: string; readonly os?: string }[] | null;
}

export interface PinResult {
  readonly task: TaskSpec;
  /** Set if the digest could not be resolved. */
  readonly warning?: string;
}

/** Pins the task's image to its current registry digest and adds the image's supported platforms. */
export async function pinImage(api: Api, task: TaskSpec, auth: string | undefined): Promise<PinResult> {
  const image = withTag(task.ContainerSpec.Image);
  // Skip the registry lookup for an invalid image reference, so that the daemon rejects it with a clearer message.
  if (!isImageReference(image)) return { task };
  const distribution = await inspectDistribution(api, image, auth);
  if (distribution instanceof ApiError)
    return {
      task: withPinnedImage(task, image, []),
      warning: `${formatUnpinnedWarning(image)}Cause: ${indentContinuationLines(distribution.reason)}\n`,
    };
  const digest = distribution?.Descriptor?.digest;
  if (digest === undefined)
    return { task: withPinnedImage(task, image, []), warning: `${formatUnpinnedWarning(image)}\n` };
  const platforms = (distribution?.Platforms ?? []).map(({ architecture, os }) => ({
    ...(architecture === undefined || architecture === "arm" ? {} : { Architecture: architecture }),
    ...(os === undefined ? {} : { OS: os }),
  }));
  return { task: withPinnedImage(task, image.includes("@") ? image : `${image}@${digest}`, platforms) };
}

async function inspectDistribution(
  api: Api,
  image: string,
  auth: string | undefined,
): Promise<Distribution | ApiError | undefined> {
  const headers = auth === undefined ? {} : { "x-registry-auth": auth };
  try {
    return await api.get<Distribution>(`/distribution/${image}/json`, {}, headers);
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
