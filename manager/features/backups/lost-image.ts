import type { RestoreJob } from "../../../model/backup/job.ts";
import { describeLostImage } from "../../../model/backup/lost-image.ts";
import type { View } from "../../../model/cluster/view.ts";
import { listAvailableImageHolders } from "../../../model/image/copies.ts";
import { findTaskImage, needsImageStore } from "../../../model/image/lookup.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { precondition } from "../../../model/shared/error.ts";

/** Whether the service needs a pushed or built image that no available node stores. */
export function lacksImage(view: View, { spec }: ConfiguredService): boolean {
  const task = { spec: spec.TaskTemplate, serviceLabels: spec.Labels };
  const image = needsImageStore(view, task) ? findTaskImage(view, task) : undefined;
  return image !== undefined && listAvailableImageHolders(view, image).length === 0;
}

/**
 * Throws if the job would wait for an image that was lost with the cluster. Outside a rebuild, the node's engine may still
 * have the image, or a node that stores the image may return.
 */
export function rejectLostImage(view: View, service: ConfiguredService, { dump }: RestoreJob): void {
  if (view.cluster()?.rebuild !== undefined && dump?.command !== undefined && lacksImage(view, service))
    throw precondition(describeLostImage(service.spec.Name));
}
