import type { View } from "../../../model/cluster/view.ts";
import { isDatabaseService } from "../../../model/service/database-service.ts";
import { isDataMount } from "../../../model/service/mount-kind.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { KeptService } from "../../../model/shared/kept-services.ts";
import { listDataSources } from "../../../model/stack/spec.ts";
import { type Deploy, getSpec, listRecordedServices } from "./history.ts";

/** Returns the most important way in which a kept spec differs from the older spec. */
function findDifference(current: ServiceSpec, older: ServiceSpec): KeptService["Reason"] | undefined {
  const sources = listDataSources(current).toSorted();
  if (sources.length > 0 && !isSame(sources, listDataSources(older).toSorted())) return "volume";
  if (current.TaskTemplate.ContainerSpec.Image === older.TaskTemplate.ContainerSpec.Image) return undefined;
  return isDatabaseService(current) ? "image" : "spec";
}

/** Returns the service's spec among `older`. After a rename, this is the spec of the missing service that had its data. */
export function findOlderSpec(
  spec: ServiceSpec,
  older: ReadonlyMap<string, ServiceSpec>,
  exists: (name: string) => boolean,
): ServiceSpec | undefined {
  const [sources, paths] = [new Set(listDataSources(spec)), new Set(listDatabasePaths(spec))];
  const hasSameData = (other: ServiceSpec): boolean =>
    listDataSources(other).some((source) => sources.has(source)) ||
    // A database can be renamed together with its volume.
    listDatabasePaths(other).some((path) => paths.has(path));
  return older.get(spec.Name) ?? [...older.values()].find((other) => !exists(other.Name) && hasSameData(other));
}

function listDatabasePaths(spec: ServiceSpec): readonly string[] {
  const mounts = (spec.TaskTemplate.ContainerSpec.Mounts ?? []).filter(isDataMount);
  return mounts.length > 0 && isDatabaseService(spec) ? mounts.map(({ Target }) => Target) : [];
}

export function indexSpecs(view: View, { plan }: Deploy): ReadonlyMap<string, ServiceSpec> {
  return new Map(listRecordedServices(plan).map((entry) => [entry.name, getSpec(view, entry)]));
}

/** Returns the services that a rollback leaves on other images or volumes than its target has, or that the target does not have. */
export function listKeptServices(view: View, rollback: Deploy, deploys: readonly Deploy[]): readonly KeptService[] {
  const target = deploys.find(({ revision }) => revision.number === rollback.revision.rollbackTo);
  if (target === undefined) return [];
  const [specs, targetSpecs] = [indexSpecs(view, rollback), indexSpecs(view, target)];
  const deployed = new Set(rollback.plan.services.map(({ name }) => name));
  const unrecorded = new Set(target.plan.others.map(({ name }) => name));
  return [...specs].flatMap(([Name, spec]): readonly KeptService[] => {
    const older = findOlderSpec(spec, targetSpecs, (name) => specs.has(name));
    const isAdded = deployed.has(Name) && !unrecorded.has(Name);
    const Reason = older === undefined ? (isAdded ? "spec" : undefined) : findDifference(spec, older);
    if (Reason === undefined) return [];
    const [Data, PreviousData] = [listDataSources(spec), older === undefined ? [] : listDataSources(older)];
    return [{ Name, Reason, Data, PreviousData, ...(older && older.Name !== Name && { PreviousName: older.Name }) }];
  });
}
