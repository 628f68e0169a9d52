import type { Labels } from "../../cluster/meta.ts";
import { parseRegistryReference } from "../../registry/reference.ts";
import type { ServiceSpec } from "../../service/spec.ts";
import { invalid } from "../../shared/error.ts";
import { parseSchedule } from "../schedule.ts";
import { getLabel } from "../table/read.ts";

/** Service label: how often to check whether the image tag points to a new digest, such as `5m`. */
export const followLabel = "skein.follow";

/**
 * Returns the interval between checks of the image tag, or undefined if the `skein.follow` label is missing or invalid.
 */
export function parseFollowInterval(labels: Labels): number | undefined {
  const ms = getLabel(labels, followLabel);
  return ms === "off" ? undefined : ms;
}

/** Throws INVALID if automatic image updates are not supported for this service. */
export function validateFollow({ Labels, Mode, TaskTemplate }: ServiceSpec): void {
  if (parseFollowInterval(Labels) === undefined) return;
  const { Image } = TaskTemplate.ContainerSpec;
  if (parseRegistryReference(Image).tag === undefined)
    throw invalid(`label ${followLabel}: image ${Image} has no tag to follow; add a tag, or remove the label`);
  if ((Mode.ReplicatedJob ?? Mode.GlobalJob) !== undefined && parseSchedule(Labels) === undefined)
    throw invalid(`label ${followLabel}: every update would run this job again; schedule the job, or remove the label`);
}
