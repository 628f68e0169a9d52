import { isIpAddress } from "../../../base/ip/address.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { tolerateInvalidSpec } from "../../../model/service/invalid-spec.ts";
import type { ServiceSpec, TaskSpec } from "../../../model/service/spec.ts";
import type { RowMigration } from "./migration.ts";

/** The first builds accepted nameservers that are not IP addresses. One such value makes Go clients reject a whole list. */
export const nameserverMigration: RowMigration = {
  task: (task) => ({ ...task, spec: convertTaskSpec(task.spec) }),
  service(service) {
    const { spec, previousSpec, revisions } = getRequestedService(service);
    return {
      ...service,
      spec: convertSpec(spec),
      ...(previousSpec && { previousSpec: convertSpec(previousSpec) }),
      ...(revisions && { revisions: revisions.map((revision) => ({ ...revision, spec: convertSpec(revision.spec) })) }),
    };
  },
};

function convertSpec(spec: ServiceSpec): ServiceSpec {
  return { ...spec, TaskTemplate: convertTaskSpec(spec.TaskTemplate) };
}

/** Returns the same object if nothing changes, because the tasks of a service share it. */
function convertTaskSpec(spec: TaskSpec): TaskSpec {
  return tolerateInvalidSpec(() => {
    const { DNSConfig } = spec.ContainerSpec;
    if (DNSConfig?.Nameservers === undefined || DNSConfig.Nameservers.every(isIpAddress)) return spec;
    const Nameservers = DNSConfig.Nameservers.filter(isIpAddress);
    return { ...spec, ContainerSpec: { ...spec.ContainerSpec, DNSConfig: { ...DNSConfig, Nameservers } } };
  }, spec);
}
