import type { View } from "../../model/cluster/view.ts";
import { isDockerSocket, parseDevices } from "../../model/labels/container.ts";
import { listExclusivePorts } from "../../model/network/host-ports.ts";
import { getServingService, listActiveSpecs } from "../../model/release/hold.ts";
import { isDataBindMount } from "../../model/service/mount-kind.ts";
import {
  describeOutsideData,
  formatVolumeIgnoreLabel,
  type OutsideData,
  omitIgnoredData,
} from "../../model/service/outside-data.ts";
import type { Service } from "../../model/service/service.ts";
import type { Mount } from "../../model/service/spec.ts";
import type { ActiveMove } from "../../model/volume/move.ts";
import type { OutsideDataReport } from "../../model/volume/move-protocol.ts";
import { expandVolumeName, getNextTask, getTemplateNode } from "../volume/copies.ts";

/* Determines what a task needs besides its volumes, and what it would leave behind. Only the nodes can check either. */

interface HostPath {
  readonly kind: "bind mount source" | "device";
  readonly path: string;
}

/** Returns the paths that must exist on the target, for every spec from which the slot's next task can be created. */
export function listRequiredPaths(
  view: View,
  service: Service,
  { slot, to }: Pick<ActiveMove, "slot" | "to">,
): readonly HostPath[] {
  const node = getTemplateNode(to, view.node(to));
  return listActiveSpecs(service).flatMap((spec): HostPath[] => {
    const { Mounts = [], Labels = {} } = spec.TaskTemplate.ContainerSpec;
    const task = getNextTask({ ...service, spec }, slot);
    const sources = Mounts.filter((mount) => isHostBind(mount) && mount.BindOptions?.CreateMountpoint !== true).flatMap(
      ({ Source = "" }) => expandVolumeName(Source, task, node) ?? [],
    );
    return [
      ...sources.map((path) => ({ kind: "bind mount source", path }) as const),
      ...parseDevices(Labels).map(({ pathOnHost }) => ({ kind: "device", path: pathOnHost }) as const),
    ];
  });
}

/** Returns the ports whose traffic the service's task would take from any process on its node. */
export function listHostPorts(service: Service): readonly string[] {
  return listActiveSpecs(service).flatMap(({ EndpointSpec, Labels }) =>
    listExclusivePorts(EndpointSpec?.Ports ?? [], Labels),
  );
}

/** Returns the reason why the move would lose data that the user has not agreed to leave behind. */
export function findOutsideDataProblem(
  service: Service,
  { hasContainer, data }: OutsideDataReport,
  hostname: string,
): string | undefined {
  const { spec } = getServingService(service);
  // Without a container to inspect, any writable bind mount may contain data.
  const binds = (hasContainer ? [] : (spec.TaskTemplate.ContainerSpec.Mounts ?? []))
    .filter(isDataBindMount)
    .map(({ Target = "" }): OutsideData => ({ kind: "bind-mount", path: Target }));
  const leftBehind = omitIgnoredData([...data, ...binds], spec);
  if (leftBehind.length === 0) return undefined;
  const cause = `data outside the named volumes would stay on ${hostname}: ${describeOutsideData(leftBehind)}`;
  const label = formatVolumeIgnoreLabel(leftBehind, spec);
  return `${cause}; copy that data out of the container and then move it into a named volume, or accept leaving it with the service label ${label}`;
}

/** Every node provides the Docker socket. */
function isHostBind({ Type, Source }: Mount): boolean {
  return Type === "bind" && !isDockerSocket(Source);
}
