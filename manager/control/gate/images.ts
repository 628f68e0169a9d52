import { type Loss, toLossName } from "../../../model/cluster/loss.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getServingService } from "../../../model/release/hold.ts";
import { isDatabaseService } from "../../../model/service/database-service.ts";
import { getRepository } from "../../../model/service/registry-auth.ts";
import { listRevisions } from "../../../model/service/revision.ts";
import { isSameImage, shortenImage } from "../../../model/service/same-image.ts";
import { type ConfiguredService, isJob } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { listDataSources } from "../../../model/stack/spec.ts";
import { isRunning } from "../../../model/task/task.ts";
import { formatVolumeName } from "../../../model/volume/display-name.ts";
import type { Transition } from "./transition.ts";

/**
 * Lists each database that returns to an older image, although the newer image may have converted its files. An
 * application with a volume for uploads is code, which may always go back.
 */
export function listDowngrades({ before: view, changed }: Transition): readonly Loss[] {
  const removed = changed.flatMap(({ before, after }) => (after === undefined && before !== undefined ? [before] : []));
  return changed.flatMap(({ name, before, after }): readonly Loss[] => {
    if (after === undefined || isJob(after.spec)) return [];
    const sources = new Set(listDataSources(after.spec));
    if (sources.size === 0) return [];
    const listShared = ({ spec }: ConfiguredService): readonly string[] =>
      listDataSources(spec).filter((source) => sources.has(source));
    // A renamed service takes over the data of a removed service.
    const current = before ?? removed.find((service) => listShared(service).length > 0);
    if (current === undefined || listShared(current).length === 0) return [];
    const serving = getServingService(current).spec;
    const [from, to] = [getImage(serving), getImage(after.spec)];
    if (isSameImage(from, to) || ![serving, after.spec].some(isDatabaseService)) return [];
    if (!(compareVersions(to, from) ?? wasUsedFirst(current, to, from)) || hasFailedToRun(view, current, from))
      return [];
    const data = formatVolumeName(listShared(current).join(", "), after.spec);
    const Message = `service ${name} returns to the older image ${shortenImage(to)}, which may be unable to read the data in ${data}: if ${shortenImage(from)} has converted that data, keep the newer image, or restore a backup`;
    return [{ Kind: "image", Name: toLossName("image", shortenImage(from)), Service: name, Message }];
  });
}

/** Returns whether the tag of `image` is a lower version than the tag of `other`, or undefined if the tags do not say. */
function compareVersions(image: string, other: string): boolean | undefined {
  if (getRepository(image) !== getRepository(other)) return undefined;
  const [left = [], right = []] = [image, other].map((each) =>
    /:v?(\d{1,4}(?:\.\d+)*)(?:-[^/]*)?$/
      .exec(each.split("@")[0] ?? "")?.[1]
      ?.split(".")
      .map(Number),
  );
  const difference = left.map((part, index) => part - (right[index] ?? part)).find((each) => each !== 0);
  return difference === undefined ? undefined : difference < 0;
}

/** The image that was used first is the older image, so an upgrade may be repeated after a rollback. */
function wasUsedFirst(service: ConfiguredService, image: string, other: string): boolean {
  const first = listRevisions(service)
    .filter(({ wasHeld }) => wasHeld !== true)
    .map(({ spec }) => getImage(spec))
    .find((each) => isSameImage(each, image) || isSameImage(each, other));
  return first !== undefined && !isSameImage(first, other);
}

/** Whether no task runs the image, and its rollout has never succeeded. The older image is then the way out of an outage. */
function hasFailedToRun(view: View, service: ConfiguredService, image: string): boolean {
  const hasImage = (task: { readonly spec: ServiceSpec["TaskTemplate"] }): boolean =>
    isSameImage(task.spec.ContainerSpec.Image, image);
  const tasks = [...view.tasksOfService(service.id)].filter(hasImage);
  if (tasks.some(isRunning)) return false;
  if (service.updateStatus === undefined)
    return tasks.some(({ status }) => status.state === "rejected") && tasks.every(({ status }) => !status.containerId);
  const earlier = service.revisions ?? [];
  return (
    ["updating", "paused"].includes(service.updateStatus.state) &&
    earlier.every(
      ({ spec, failure, wasHeld }) => (failure ?? wasHeld) !== undefined || !isSameImage(getImage(spec), image),
    )
  );
}

function getImage({ TaskTemplate }: ServiceSpec): string {
  return TaskTemplate.ContainerSpec.Image;
}
