import type { View } from "../../model/cluster/view.ts";
import { volumeId } from "../../model/cluster/volume.ts";
import { isDockerSocket, parseDevices } from "../../model/labels/container.ts";
import { listExclusivePorts } from "../../model/network/host-ports.ts";
import { getNodeName } from "../../model/node/description.ts";
import { getServingService, listActiveSpecs } from "../../model/release/hold.ts";
import {
  describeOutsideData,
  formatVolumeIgnoreLabel,
  type OutsideData,
  omitIgnoredData,
} from "../../model/service/outside-data.ts";
import type { Service } from "../../model/service/service.ts";
import type { Mount } from "../../model/service/spec.ts";
import { listSpecMounts, normalizePath } from "../../model/volume/data-mount.ts";
import type { OutsideDataReport } from "../../model/volume/move-protocol.ts";
import type { MoveSwitch } from "../../model/volume/switch.ts";
import { listCopiedMounts, omitCopiedData } from "../volume/copied-mounts.ts";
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
  { slot, to }: Pick<MoveSwitch, "slot" | "to">,
): readonly HostPath[] {
  const node = getTemplateNode(to, view.node(to));
  return listActiveSpecs(service).flatMap((spec): HostPath[] => {
    const { Mounts = [], Labels = {} } = spec.TaskTemplate.ContainerSpec;
    const task = getNextTask({ ...service, spec }, slot);
    const sources = Mounts.filter((mount) => isHostBind(mount) && mount.BindOptions?.CreateMountpoint !== true).flatMap(
      ({ Source = "" }) => expandVolumeName(Source, task, node) ?? [],
    );
    // The installer creates the host paths whose data it receives.
    const copied = listCopiedMounts(view, { ...service, spec }, slot, to).map(({ name }) => name);
    return [
      ...sources
        .filter((path) => !copied.includes(normalizePath(path)))
        .map((path) => ({ kind: "bind mount source", path }) as const),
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
  view: View,
  row: Service,
  { slot, from }: Pick<MoveSwitch, "slot" | "from">,
  { hasContainer, data }: OutsideDataReport,
): string | undefined {
  const service = getServingService(row);
  const { spec } = service;
  const mounts = listSpecMounts(spec.TaskTemplate, spec.Labels).filter(({ kind }) => kind === "host-path");
  // Without a container to inspect, any host path may contain data.
  const paths = (hasContainer ? [] : mounts).map(({ target }): OutsideData => ({ kind: "bind-mount", path: target }));
  // The target node mounts the same shared storage.
  const shared = mounts.filter(({ name }) => view.volume(volumeId(from, name))?.content === "remote");
  const covered = [...listCopiedMounts(view, service, slot, from), ...shared];
  const leftBehind = omitIgnoredData(omitCopiedData([...data, ...paths], covered), spec);
  if (leftBehind.length === 0) return undefined;
  const cause = `data that Skein cannot copy would stay on ${getNodeName(view, from)}: ${describeOutsideData(leftBehind)}`;
  const label = formatVolumeIgnoreLabel(leftBehind, spec);
  return `${cause}; move that data into a volume or a mounted directory, or accept leaving it with the service label ${label}`;
}

/** Every node provides the Docker socket. */
function isHostBind({ Type, Source }: Mount): boolean {
  return Type === "bind" && !isDockerSocket(Source);
}
