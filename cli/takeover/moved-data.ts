import { isCurrentCopy } from "../../client/volume.ts";
import type { Node } from "../../model/api/responses.ts";
import type { VolumeCopy } from "../../model/api/volume-responses.ts";
import { getNodeVolumeSources } from "../../model/labels/volume-affinity.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { createTemplateContext, type TemplateNode, type TemplateTask } from "../../model/template/context.ts";
import { expandText } from "../../model/template/expand.ts";
import { matchesConstraints, parseConstraints } from "../../scheduler/constraint.ts";

/* Pure functions that let `takeover back` follow data that Skein has moved. All node IDs are Docker Swarm IDs. */

export interface Replica {
  /** The last known node of the replica. */
  readonly nodeId: string;
  readonly hostname: string;
  readonly isRunning: boolean;
}

/**
 * Returns the node that has the current data of each replica, in slot order. A service that was removed or scaled down
 * in Skein has no tasks, so only the volume copies show that its data has moved.
 */
export function locateData(spec: ServiceSpec, replicas: readonly Replica[], copies: readonly VolumeCopy[]) {
  const problems: { readonly nodeId: string; readonly text: string }[] = [];
  const volumeNames = replicas.map((replica, index) => listVolumeNames(spec, index + 1, replica));
  const nodeIds = replicas.map(({ nodeId, hostname, isRunning }, index) => {
    if (isRunning) return nodeId;
    const volumes = (volumeNames[index] ?? []).map((name) => {
      const all = copies.filter(({ Name }) => Name === name);
      const own = all.find(({ NodeID }) => NodeID === nodeId);
      const usedNodeIds = replicas.flatMap((other, at) => (volumeNames[at]?.includes(name) ? other.nodeId : []));
      const others = all.filter((copy) => isCurrent(copy) && !usedNodeIds.includes(copy.NodeID));
      // An old copy is deleted some time after a move.
      const isOutdated = own === undefined ? others.length > 0 : !isCurrentCopy(own) || own.State === "outdated";
      return { name, isOutdated, own, otherNodeIds: others.map(({ NodeID }) => NodeID) };
    });
    const outdated = volumes.find(({ isOutdated }) => isOutdated);
    if (outdated === undefined) return nodeId;
    const [target, ...rest] = outdated.otherNodeIds.filter((id) =>
      volumes.every(({ own, otherNodeIds }) => otherNodeIds.includes(id) || (!own && otherNodeIds.length === 0)),
    );
    if (target !== undefined && rest.length === 0) return target;
    const text = `${hostname} has no current copy of ${outdated.name}. Check \`skein volume ls\`, and run the service in Skein first`;
    problems.push({ nodeId, text });
    return nodeId;
  });
  return { nodeIds, problems };
}

function isCurrent(copy: VolumeCopy): boolean {
  return ["current", "chosen", "unconfirmed"].includes(copy.State) && copy.Content !== "remote";
}

export function listVolumeNames(
  spec: ServiceSpec,
  slot: number,
  { hostname }: Pick<Replica, "hostname">,
): readonly string[] {
  // The IDs are empty, because the plan rejects volume names that contain an ID.
  const task = { id: "", serviceId: "", serviceName: spec.Name, serviceLabels: spec.Labels, slot } as TemplateTask;
  const context = createTemplateContext(task, { id: "", hostname, architecture: "", os: "" } as TemplateNode);
  return getNodeVolumeSources(spec.TaskTemplate).map((source) => expandText("mount Source", source, context));
}

/** Lists the constraints that exclude one of the nodes. With such a constraint, Swarm could not start the service. */
export function listViolatedConstraints({ TaskTemplate }: ServiceSpec, nodes: readonly Node[]): readonly string[] {
  const described = nodes.map(({ ID, Spec, Status, Description }) => ({
    id: ID,
    role: Spec.Role,
    spec: { Labels: Spec.Labels ?? {} },
    status: { address: Status.Addr ?? "" },
    description: {
      hostname: Description?.Hostname ?? "",
      os: Description?.Platform?.OS ?? "",
      architecture: Description?.Platform?.Architecture ?? "",
      engineLabels: Description?.Engine?.Labels ?? {},
    },
  }));
  return (TaskTemplate.Placement?.Constraints ?? []).filter((constraint) =>
    described.some((node) => !matchesConstraints(parseConstraints([constraint]), node)),
  );
}
