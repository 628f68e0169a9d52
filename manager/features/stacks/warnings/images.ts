import type { View } from "../../../../model/cluster/view.ts";
import { getUpdateFailure } from "../../../../model/compat/services.ts";
import { needsImageStore } from "../../../../model/image/lookup.ts";
import { isUnpinnedFormOf } from "../../../../model/service/canonical-spec.ts";
import { listRevisions } from "../../../../model/service/revision.ts";
import { type ConfiguredService, isJob } from "../../../../model/service/service.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { listDataSources } from "../../../../model/stack/spec.ts";
import { isRunning } from "../../../../model/task/task.ts";
import { isDatabaseDirectory } from "../../../../model/volume/database.ts";
import { formatVolumeName } from "../../../../model/volume/display-name.ts";
import { getSpec, hasSucceeded, listDeploys, listWrittenNames } from "../history.ts";
import type { Transition } from "./transition.ts";

/** Names each service that returns to an older image, although the newer image may have converted its data. */
export function listDowngrades(transition: Transition): readonly string[] {
  const { changed } = transition;
  const removed = changed.flatMap(({ before, after }) => (after === undefined && before !== undefined ? [before] : []));
  let history: ReadonlyMap<string, readonly Version[]> | undefined;
  return changed.flatMap(({ name, before, after }) => {
    if (after === undefined || isJob(after.spec)) return [];
    const sources = new Set(listDataSources(after.spec));
    const listShared = ({ spec }: ConfiguredService): readonly string[] =>
      listDataSources(spec).filter((source) => sources.has(source));
    // A renamed service takes over the data of a removed service.
    const current = before ?? removed.find((service) => listShared(service).length > 0);
    if (current === undefined || listShared(current).length === 0) return [];
    const [from, to] = [getImage(current.spec), getImage(after.spec)];
    if (isSameImage(from, to)) return [];
    if ([current, after].every(({ spec }) => hasOnlyOwnFiles(transition.before, spec, listShared(current)))) return [];
    history ??= indexVersions(transition);
    const versions = [
      ...[...new Set([name, current.spec.Name])].flatMap((each) => history?.get(each) ?? []),
      // The service's own history has the manual changes, and outlasts the revisions that only change other services.
      ...listRevisions(current).filter(({ wasHeld }) => wasHeld !== true),
    ].sort((left, right) => left.at - right.at);
    // The image that was used first is the older image, so an upgrade that is repeated after a rollback gets no warning.
    const first = versions
      .map(({ spec }) => getImage(spec))
      .find((image) => isSameImage(image, from) || isSameImage(image, to));
    if (first === undefined || isSameImage(first, from)) return [];
    // A task can convert the data and then crash, so only its log shows whether the older image is safe.
    const advice = hasFailedToRun(transition.before, current)
      ? `the update to ${shorten(from)} has failed, so the rollback is safe unless that image has converted the data. To check its log, run: skein service logs ${current.spec.Name}`
      : `if ${shorten(from)} has converted that data, keep the newer image, or restore a backup`;
    return [
      `service ${name} returns to the older image ${shorten(to)}, which may be unable to read the data in ${formatVolumeName(listShared(current).join(", "), after.spec)}: ${advice}`,
    ];
  });
}

/** An image that was built or pushed is usually the user's application, whose volumes hold plain files such as uploads. */
export function hasOnlyOwnFiles(view: View, spec: ServiceSpec, sources: readonly string[]): boolean {
  const { TaskTemplate, Labels } = spec;
  const names = new Set(sources);
  const mounts = (TaskTemplate.ContainerSpec.Mounts ?? []).filter(({ Source = "" }) => names.has(Source));
  return (
    needsImageStore(view, { spec: TaskTemplate, serviceLabels: Labels }) &&
    !mounts.some((mount) => isDatabaseDirectory(spec, mount))
  );
}

/** Whether the update that introduced the service's image has failed, and no task runs that image. */
function hasFailedToRun(view: View, service: ConfiguredService): boolean {
  const image = getImage(service.spec);
  return (
    getUpdateFailure(service) !== undefined &&
    listRevisions(service).every(({ spec, failure }) => failure !== undefined || !isSameImage(getImage(spec), image)) &&
    ![...view.tasksOfService(service.id)].some(
      (task) => isRunning(task) && isSameImage(task.spec.ContainerSpec.Image, image),
    )
  );
}

interface Version {
  readonly at: number;
  readonly spec: ServiceSpec;
}

/** Returns the specs that the revisions have written, by service name. */
function indexVersions({ stack, before: view }: Transition): ReadonlyMap<string, readonly Version[]> {
  const versions = listDeploys(view, stack).flatMap((deploy) => {
    const written = listWrittenNames(deploy);
    return deploy.plan.services
      .filter(({ name }) => hasSucceeded(deploy) || written.has(name))
      .map((entry) => ({ at: deploy.revision.createdAt, spec: getSpec(view, entry) }));
  });
  return Map.groupBy(versions, ({ spec }) => spec.Name);
}

function getImage({ TaskTemplate }: ServiceSpec): string {
  return TaskTemplate.ContainerSpec.Image;
}

function isSameImage(left: string, right: string): boolean {
  const [leftId, rightId] = [left, right].map((image) => image.split("@").at(-1));
  return leftId === rightId || isUnpinnedFormOf(left, right) || isUnpinnedFormOf(right, left);
}

function shorten(image: string): string {
  return image.replace(/(@sha256:[\da-f]{12})[\da-f]+$/, "$1");
}
