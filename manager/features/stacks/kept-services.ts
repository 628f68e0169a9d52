import type { KeptService } from "../../../base/kept-services.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import { listDataSources } from "../../../model/stack/spec.ts";
import { type Deploy, getSpec, listRecordedServices } from "./history.ts";

/** Returns how a return to the older spec could harm a service's data. */
export function findDataRisk(current: ServiceSpec, older: ServiceSpec): KeptService["Reason"] | undefined {
  const sources = listDataSources(current).toSorted();
  if (sources.length === 0) return undefined;
  if (!isSame(sources, listDataSources(older).toSorted())) return "volume";
  return current.TaskTemplate.ContainerSpec.Image === older.TaskTemplate.ContainerSpec.Image ? undefined : "image";
}

/** Returns the services with data that a rollback leaves on another image or volume than its target has. */
export function listKeptServices(view: View, rollback: Deploy, deploys: readonly Deploy[]): readonly KeptService[] {
  const target = deploys.find(({ revision }) => revision.number === rollback.revision.rollbackTo);
  if (target === undefined) return [];
  const indexSpecs = ({ plan }: Deploy): ReadonlyMap<string, ServiceSpec> =>
    new Map(listRecordedServices(plan).map((entry) => [entry.name, getSpec(view, entry)]));
  const [specs, targetSpecs] = [indexSpecs(rollback), indexSpecs(target)];
  const renamed = [...targetSpecs.values()].filter(({ Name }) => !specs.has(Name));
  return [...specs].flatMap(([Name, spec]) => {
    const Data = listDataSources(spec);
    const older =
      targetSpecs.get(Name) ?? renamed.find((other) => listDataSources(other).some((source) => Data.includes(source)));
    const Reason = older && findDataRisk(spec, older);
    return older === undefined || Reason === undefined
      ? []
      : [
          {
            Name,
            Reason,
            Data,
            PreviousData: listDataSources(older),
            ...(older.Name !== Name && { PreviousName: older.Name }),
          },
        ];
  });
}
