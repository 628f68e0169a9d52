import { parseDurationMs } from "../../../base/duration.ts";
import { invalid } from "../../../base/error.ts";
import type { Labels } from "../../cluster/meta.ts";
import { parseRegistryReference } from "../../registry/reference.ts";
import type { ServiceSpec } from "../../service/spec.ts";
import type { LabelGroup } from "../registry.ts";
import { parseSchedule } from "../schedule.ts";

/** Service label: how often to check whether the image tag points to a new digest, such as `5m`. */
export const followLabel = "skein.follow";

const intervalLimitsMs = { min: 10_000, max: 7 * 24 * 3_600_000 } as const;

/**
 * Returns the interval between checks of the image tag, or undefined if the `skein.follow` label is missing or invalid.
 */
export function parseFollowInterval(labels: Labels): number | undefined {
  const ms = parseDurationMs(labels[followLabel]);
  return ms !== undefined && ms >= intervalLimitsMs.min && ms <= intervalLimitsMs.max ? ms : undefined;
}

/**
 * Throws INVALID if the `skein.follow` label is invalid, or if automatic image updates are not supported for this
 * service.
 */
function validateFollow({ Labels, Mode, TaskTemplate }: ServiceSpec): void {
  const value = Labels[followLabel];
  if (value === undefined || value === "off") return;
  if (parseFollowInterval(Labels) === undefined)
    throw invalid(`label ${followLabel}: "${value}" is not "off" or an interval from 10s to 168h, such as 5m`);
  const { Image } = TaskTemplate.ContainerSpec;
  if (parseRegistryReference(Image).tag === undefined)
    throw invalid(`label ${followLabel}: image ${Image} has no tag to follow; add a tag, or remove the label`);
  if ((Mode.ReplicatedJob ?? Mode.GlobalJob) !== undefined && parseSchedule(Labels) === undefined)
    throw invalid(`label ${followLabel}: every update would run this job again; schedule the job, or remove the label`);
}

export const labelGroup: LabelGroup = { names: [followLabel], validate: validateFollow };
