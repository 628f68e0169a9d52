import type { KeptService } from "../../../base/kept-services.ts";
import type { View } from "../../../model/cluster/view.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import { isHeld } from "../../../model/release/hold.ts";
import { type ConfiguredService, isJob } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { StackFailure } from "../../../model/stack/api.ts";
import { listDataSources } from "../../../model/stack/spec.ts";
import { evaluateReplicas, listCurrentReplicas } from "../../plan/rollout/health.ts";
import { type Deploy, getSpec, listRecordedServices } from "./history.ts";
import { isOnSpec } from "./recorded-spec.ts";

/** Returns how a return to the older spec could harm a service's data. */
export function findDataRisk(current: ServiceSpec, older: ServiceSpec): KeptService["Reason"] | undefined {
  const sources = listDataSources(current).toSorted();
  if (sources.length === 0) return undefined;
  if (!isSame(sources, listDataSources(older).toSorted())) return "volume";
  return current.TaskTemplate.ContainerSpec.Image === older.TaskTemplate.ContainerSpec.Image ? undefined : "image";
}

/** Returns the service's spec among `older`. After a rename, this is the spec of the missing service that had its data. */
export function findOlderSpec(
  spec: ServiceSpec,
  older: ReadonlyMap<string, ServiceSpec>,
  exists: (name: string) => boolean,
): ServiceSpec | undefined {
  const sources = new Set(listDataSources(spec));
  return (
    older.get(spec.Name) ??
    [...older.values()].find(
      (other) => !exists(other.Name) && listDataSources(other).some((source) => sources.has(source)),
    )
  );
}

export function indexSpecs(view: View, { plan }: Deploy): ReadonlyMap<string, ServiceSpec> {
  return new Map(listRecordedServices(plan).map((entry) => [entry.name, getSpec(view, entry)]));
}

/**
 * A task that is still starting may be converting its files. If it fails later, so does the rollback, and a second
 * rollback then restores the service.
 */
export function mayBeWorking(view: View, service: ConfiguredService, failure: StackFailure | undefined): boolean {
  const { spec } = service;
  if (isJob(spec) || isStopped(spec) || isHeld(service)) return false;
  const health = evaluateReplicas(view, service);
  const hasStarted = listCurrentReplicas(view, service).some(({ desiredState }) => desiredState === "running");
  if (health.kind === "running") return hasStarted && (failure?.Service !== spec.Name || failure.Cause !== "update");
  const isStarting = health.kind === "starting" && health.crash === undefined;
  if (!isStarting || !hasStarted) return false;
  if (failure?.Cause !== "timeout") return failure?.Service !== spec.Name;
  // A conversion can outlast the deploy's timeout. The start period of the health check limits it instead.
  return listCurrentReplicas(view, service).some(
    ({ status }) => status.state === "starting" && status.containerId !== undefined && status.closedPorts === undefined,
  );
}

/** Returns the services that a rollback leaves on another spec than its target has, or that the target does not have. */
export function listKeptServices(view: View, rollback: Deploy, deploys: readonly Deploy[]): readonly KeptService[] {
  const target = deploys.find(({ revision }) => revision.number === rollback.revision.rollbackTo);
  if (target === undefined) return [];
  const [specs, targetSpecs] = [indexSpecs(view, rollback), indexSpecs(view, target)];
  const deployed = new Set(rollback.plan.services.map(({ name }) => name));
  const unrecorded = new Set(target.plan.others.map(({ name }) => name));
  return [...specs].flatMap(([Name, spec]): readonly KeptService[] => {
    const older = findOlderSpec(spec, targetSpecs, (name) => specs.has(name));
    const isRestored = older === undefined ? unrecorded.has(Name) : isSameVersion(view, spec, older);
    const Reason = (older && findDataRisk(spec, older)) ?? (isRestored || !deployed.has(Name) ? undefined : "spec");
    if (Reason === undefined) return [];
    const [Data, PreviousData] = [listDataSources(spec), older === undefined ? [] : listDataSources(older)];
    return [{ Name, Reason, Data, PreviousData, ...(older && older.Name !== Name && { PreviousName: older.Name }) }];
  });
}

/** A rollback finds a file by its name if a user has created it again, so the IDs of files are ignored. */
function isSameVersion(view: View, spec: ServiceSpec, older: ServiceSpec): boolean {
  const withoutFileIds = ({ TaskTemplate, ...rest }: ServiceSpec): ServiceSpec => {
    const { Secrets = [], Configs = [] } = TaskTemplate.ContainerSpec;
    const ContainerSpec = {
      ...TaskTemplate.ContainerSpec,
      Secrets: Secrets.map((file) => ({ ...file, SecretID: "" })),
      Configs: Configs.map((file) => ({ ...file, ConfigID: "" })),
    };
    return { ...rest, TaskTemplate: { ...TaskTemplate, ContainerSpec } };
  };
  return spec === older || isOnSpec(view, withoutFileIds(spec), withoutFileIds(older));
}
