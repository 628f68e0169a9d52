import type { Instant } from "../../base/clock.ts";
import { getMaximum, omit } from "../../base/collections.ts";
import type { View } from "../../model/cluster/view.ts";
import { listExposedRoutes } from "../../model/http/kept-access.ts";
import { isHttpLabel } from "../../model/http/route.ts";
import { isStopped, withStoppedLabel } from "../../model/labels/stopped.ts";
import { isHeld, isReplica, withTaskFieldsFrom } from "../../model/release/hold.ts";
import { producesSameTasks } from "../../model/service/canonical-spec.ts";
import { getStableAt } from "../../model/service/crash-loop.ts";
import {
  describeKeptSettings,
  type KeptResult,
  type KeptSetting,
  keepSettings,
  listSecretNames,
} from "../../model/service/kept-settings.ts";
import { listRevisions } from "../../model/service/revision.ts";
import type { ConfiguredService } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { isDesiredAlive } from "../../model/task/task.ts";
import { omitClaims } from "./omit-claims.ts";
import { listSharedPorts } from "./published-ports.ts";
import type { IndexedView } from "./reads.ts";
import { listHostSharers, listMovedClaims } from "./routes.ts";

/* Chooses the spec that the rollback of one service writes. A user's rollback and the planner's rollback share this file. */

export type Version = Pick<ConfiguredService, "spec" | "specVersion">;

export interface ServiceRollback extends Version {
  readonly kept: readonly KeptSetting[];
  /** One sentence for each difference from the target. */
  readonly notices: readonly string[];
}

/** `isAutomatic` is set if the latest update has failed. If that update is a rotation, the new secret is the cause. */
export function resolveServiceRollback(
  view: IndexedView,
  service: ConfiguredService,
  target: Version,
  { now, isAutomatic }: { readonly now: Instant; readonly isAutomatic?: true },
): ServiceRollback {
  const { spec: requested, previousSpec = requested } = service;
  // The other service keeps such a route. A conflict would otherwise block the rollback, and leave this service down.
  const moved = listMovedClaims(view, target.spec, service);
  const own = moved.length === 0 ? target.spec : { ...target.spec, Labels: omitClaims(target.spec.Labels, moved) };
  const sharers = listHostSharers(view, service);
  const attached = keepNetworks(view, own, requested);
  const published = keepPorts(view, attached.spec, service);
  const result = keepSettings(view, published.spec, {
    requested,
    data: findDataSpec(view, service, now),
    working: [isUpdateUnfinished(service) ? previousSpec : requested],
    requestedSecrets: isAutomatic ? [] : listSecretNames(requested),
    images: listImages(service),
    sharers,
  });
  const [exposed] = listExposedRoutes(result.spec.Labels, requested.Labels, sharers);
  const kept = [...attached.kept, ...published.kept, ...result.kept];
  if (exposed !== undefined)
    kept.push({
      kind: "access",
      text: `its routes, because they protect ${exposed.hosts[0]}${exposed.source.route.path}`,
    });
  const notices = [
    ...describeKeptSettings(requested.Name, kept),
    ...moved.map(({ host, path }) => `${host}${path} stays with the service that took it over`),
  ];
  if (notices.length === 0) return { ...target, kept, notices };
  const spec = withStoppedLabel(exposed ? withRoutesFrom(requested, result.spec) : result.spec, isStopped(target.spec));
  const hasSameTasks = spec.TaskTemplate === target.spec.TaskTemplate && spec.EndpointSpec === target.spec.EndpointSpec;
  const version = hasSameTasks ? { ...target, spec } : findVersion(view, service, spec);
  return { ...version, kept, notices };
}

/** The services of a removed network have moved elsewhere, so the current networks replace it. A stack rollback creates it again instead. */
function keepNetworks(view: IndexedView, target: ServiceSpec, current: ServiceSpec): KeptResult {
  const { Networks: older = [] } = target.TaskTemplate;
  const remaining = older.filter(({ Target }) => {
    const network = view.get("network", Target);
    return network !== undefined && network.removedAt === undefined;
  });
  if (remaining.length === older.length) return { spec: target, kept: [] };
  const added = (current.TaskTemplate.Networks ?? []).filter(
    ({ Target }) => !remaining.some((each) => each.Target === Target),
  );
  return {
    spec: {
      ...omit(target, ["Networks"]),
      TaskTemplate: { ...target.TaskTemplate, Networks: [...remaining, ...added] },
    },
    kept: [{ kind: "network", text: "its current networks, because a network of the older version was removed" }],
  };
}

/** A port that is now taken must not leave the service on a broken version. */
function keepPorts(view: IndexedView, target: ServiceSpec, service: ConfiguredService): KeptResult {
  const { EndpointSpec } = service.spec;
  const [taken] = listSharedPorts(view, target, service.id);
  if (taken === undefined) return { spec: target, kept: [] };
  const text = `its current ports, because service ${taken.other.spec.Name} now publishes port ${taken.port.PublishedPort}`;
  return {
    spec: { ...omit(target, ["EndpointSpec"]), ...(EndpointSpec && { EndpointSpec }) },
    kept: [{ kind: "network", text }],
  };
}

function withRoutesFrom({ Labels }: ServiceSpec, spec: ServiceSpec): ServiceSpec {
  const routes = Object.fromEntries(Object.entries(Labels).filter(([label]) => isHttpLabel(label)));
  return { ...spec, Labels: { ...omit(spec.Labels, Object.keys(spec.Labels).filter(isHttpLabel)), ...routes } };
}

function isUpdateUnfinished({ updateStatus }: ConfiguredService): boolean {
  return updateStatus?.state.endsWith("completed") === false;
}

/** Returns the service's images in the order of their first use. */
export function listImages(service: ConfiguredService): readonly string[] {
  return listRevisions(service).flatMap(({ spec, wasHeld }) =>
    wasHeld ? [] : [spec.TaskTemplate.ContainerSpec.Image],
  );
}

/** Returns the spec of the tasks that have last used the service's data. A version that does not run cannot keep that data. */
export function findDataSpec(view: View, service: ConfiguredService, now: Instant): ServiceSpec {
  const { spec, previousSpec = spec } = service;
  return isUpdateUnfinished(service) && !hasLiveReplica(view, service, now) ? previousSpec : spec;
}

/**
 * Whether a replica with the latest spec runs. A container that is still starting may be converting its files, but a
 * container in a crash loop is only running at times.
 */
export function hasLiveReplica(view: View, service: ConfiguredService, now: Instant): boolean {
  if (isHeld(service)) return false;
  const { id, spec, specVersion, updateStatus } = service;
  const tasks = [...view.tasksOfService(id)].filter((task) => isReplica(task) && task.specVersion === specVersion);
  return tasks.some((task) => {
    const { state, containerId, closedPorts } = task.status;
    if (!isDesiredAlive(task) || task.id === updateStatus?.failure?.taskId || closedPorts !== undefined) return false;
    if (task.restart === undefined) return state === "running" || (state === "starting" && containerId !== undefined);
    const slotTasks = tasks.filter(({ slot }) => slot === task.slot);
    return getStableAt(task, slotTasks, spec.UpdateConfig) <= now;
  });
}

/** Reuses an earlier version with the same tasks, so that the replicas that still have this version keep running. */
export function findVersion(view: View, service: ConfiguredService, spec: ServiceSpec): Version {
  const { previousSpec, previousSpecVersion = service.specVersion, revisions = [] } = service;
  const candidates: readonly Version[] = [
    ...(isHeld(service) ? [] : [service]),
    ...(previousSpec === undefined ? [] : [{ spec: previousSpec, specVersion: previousSpecVersion }]),
    ...revisions.filter(({ wasHeld }) => wasHeld !== true).reverse(),
  ];
  const { ForceUpdate } = spec.TaskTemplate;
  const match = candidates.find(({ spec: other }) =>
    producesSameTasks({ ...other, TaskTemplate: { ...other.TaskTemplate, ForceUpdate } }, spec),
  );
  return match === undefined
    ? { spec, specVersion: getNextSpecVersion(view, service) }
    : { spec: withTaskFieldsFrom(match.spec, spec), specVersion: match.specVersion };
}

/**
 * Returns a spec version that no revision or remaining task uses. If the version were reused, an old task with that
 * version would be considered up to date.
 */
export function getNextSpecVersion(view: View, service: ConfiguredService): number {
  const used = [...view.tasksOfService(service.id), ...(service.revisions ?? [])].map(({ specVersion }) => specVersion);
  return getMaximum([service.specVersion, service.previousSpecVersion ?? 0, ...used]) + 1;
}
