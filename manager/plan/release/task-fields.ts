import { buildReleaseTaskSpec } from "../../../model/release/release-command.ts";
import type { Service } from "../../../model/service/service.ts";
import type { PortConfig, TaskSpec } from "../../../model/service/spec.ts";
import type { Task } from "../../../model/task/task.ts";
import type { StartAction } from "../reconcile/action.ts";

/** Returns the fields in which a new release task or canary task differs from a new replica with this spec. */
export function getHoldTaskFields(service: Service, spec: TaskSpec, { release, canary }: StartAction): Partial<Task> {
  if (canary !== undefined) return { canary, ports: getCanaryPorts(service) };
  if (release === undefined) return {};
  return {
    release: { timeoutMs: release.timeoutMs },
    spec: buildReleaseTaskSpec(spec, release),
    // No service has this version. The scheduler therefore never groups the task with replicas, and a leader of an older
    // version never takes it for the replacement of an old task.
    specVersion: 0,
    ports: [],
  };
}

/** The service's endpoint still has the ports of the previous spec, but a canary task listens on the new ports. */
function getCanaryPorts({ spec, endpoint }: Service): readonly PortConfig[] {
  return (spec.EndpointSpec?.Ports ?? []).flatMap((port) => {
    if (port.PublishMode === "host" || (port.PublishedPort ?? 0) > 0) return [port];
    return endpoint.ports.filter(
      ({ PublishMode, Protocol, TargetPort }) =>
        PublishMode === port.PublishMode && Protocol === port.Protocol && TargetPort === port.TargetPort,
    );
  });
}
