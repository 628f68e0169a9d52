import type { View } from "../../../model/cluster/view.ts";
import { getSpecDigest, getStackName } from "../../../model/image/lookup.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { isTerminal } from "../../../model/task/task.ts";

/** A service that refers to an image by digest. */
export interface ImageReference {
  readonly stack: string;
  readonly service: string;
  /**
   * True if the service's current spec uses the image. False if the image is used only by a previous revision or by a
   * task that has not stopped yet.
   */
  readonly isCurrent: boolean;
  /** Set if the image is not in the current spec, but is used by a task that has not stopped yet. */
  readonly hasTask?: true;
}

/**
 * Returns the image references, grouped by digest. The planner must not call this function, because it scans all
 * services and tasks.
 */
export function listImageReferences(view: View): ReadonlyMap<string, readonly ImageReference[]> {
  const references = new Map<string, Map<string, ImageReference>>();
  const add = (digest: string | undefined, reference: ImageReference): void => {
    if (digest === undefined || view.image(digest) === undefined) return;
    const referencesByService = references.get(digest) ?? new Map<string, ImageReference>();
    const key = `${reference.stack}/${reference.service}`;
    if (referencesByService.get(key)?.isCurrent !== true)
      references.set(digest, referencesByService.set(key, reference));
  };
  for (const { spec, previousSpec, revisions = [], removedAt } of [...view.services()].map(getRequestedService)) {
    if (removedAt !== undefined) continue;
    for (const version of [spec, previousSpec, ...revisions.map((revision) => revision.spec)]) {
      const reference = { stack: getStackName(version?.Labels), service: spec.Name, isCurrent: version === spec };
      add(getSpecDigest(version?.TaskTemplate), reference);
    }
  }
  for (const { stack, spec } of view.stackSpecs())
    add(getSpecDigest(spec.TaskTemplate), { stack, service: spec.Name, isCurrent: false });
  for (const task of view.tasks()) {
    const digest = getSpecDigest(task.spec);
    if (digest === undefined || isTerminal(task)) continue;
    add(digest, {
      stack: getStackName(task.serviceLabels),
      service: task.serviceName,
      isCurrent: false,
      hasTask: true,
    });
  }
  return new Map([...references].map(([digest, referencesByService]) => [digest, [...referencesByService.values()]]));
}
