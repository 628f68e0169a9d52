import { buildReleaseTaskSpec } from "../../../model/release/release-command.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { PortConfig, TaskSpec } from "../../../model/service/spec.ts";
import type { Task } from "../../../model/task/task.ts";
import type { StartAction } from "../reconcile/action.ts";

/**
 * Returns the fields that distinguish a new release task or canary task from an ordinary replica with the same spec.
 */
export function getReleaseOrCanaryFields(
  service: ConfiguredService,
  spec: TaskSpec,
  { release, canary }: StartAction,
): Partial<Task> {
  if (canary !== undefined) return { role: canary, ports: getCanaryPorts(service) };
  if (release === undefined) return {};
  return {
    role: { kind: "release", timeoutMs: release.timeoutMs },
    spec: buildReleaseTaskSpec(spec, release),
    // Use a spec version that no service has, so that the scheduler does not group this task with the replicas.
    specVersion: 0,
    ports: [],
  };
}

/**
 * Returns the ports of a canary task, based on the new spec. The service's endpoint cannot be used directly, because
 * the endpoint still has the ports of the previous spec.
 */
function getCanaryPorts({ spec, endpoint }: ConfiguredService): readonly PortConfig[] {
  return (spec.EndpointSpec?.Ports ?? []).flatMap((port) => {
    if (port.PublishMode === "host" || (port.PublishedPort ?? 0) > 0) return [port];
    return endpoint.ports.filter(
      ({ PublishMode, Protocol, TargetPort }) =>
        PublishMode === port.PublishMode && Protocol === port.Protocol && TargetPort === port.TargetPort,
    );
  });
}
