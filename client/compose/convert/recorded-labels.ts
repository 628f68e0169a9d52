import { omit } from "../../../base/collections.ts";
import type { Service } from "../../../model/api/responses.ts";
import { dependsOnLabel, recordedLabels, uploadLabel } from "../../../model/labels/stack.ts";

/* Reads the labels in which a deploy records the parts of a compose file that the cluster does not store. */

type Labels = Readonly<Record<string, string>>;

/** Returns the project path of an uploaded config. */
export function getUploadedPath(labels: Labels): string | undefined {
  return labels[uploadLabel];
}

/** Returns the compose keys of a deployed service's dependencies. */
export function getDependencyKeys(labels: Labels): readonly string[] {
  return labels[dependsOnLabel]?.split(",") ?? [];
}

/**
 * Returns the labels for an update of `service`. Services from `docker stack deploy` lack
 * recorded labels. Such a label is omitted if adding it would run a job again, or replace an update in progress.
 */
export function getLabelsForUpdate({ Spec, JobStatus, UpdateStatus }: Service, labels: Labels): Labels {
  const added = recordedLabels.filter((label) => Spec.Labels[label] === undefined);
  const isUnscheduledJob = JobStatus !== undefined && Spec.Labels["skein.schedule"] === undefined;
  const isUpdating = UpdateStatus !== undefined && !UpdateStatus.State.endsWith("completed");
  return isUnscheduledJob || isUpdating ? omit(labels, added) : labels;
}
