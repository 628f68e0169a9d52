import type { View } from "../../model/cluster/view.ts";
import { volumeId } from "../../model/cluster/volume.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { getNodeName } from "../../model/node/description.ts";
import { listActiveSpecs } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import { mayHoldLocalData } from "../../model/volume/copy-state.ts";
import type { MoveSwitch } from "../../model/volume/switch.ts";
import { getConstraints, satisfiesConstraints } from "../../scheduler/constraint.ts";
import { followsVolumes } from "./copies.ts";
import { listNestedWriters } from "./nested-paths.ts";
import { listSidecarTasks } from "./sidecars.ts";
import { getSlotVolumes, listVolumeSlots, locateSlotData } from "./slot-data.ts";

/* A service that shares a moved volume follows that volume, so it must be able to run on the target too. */

type MovePlan = Pick<MoveSwitch, "volumes" | "from" | "to" | "returnOf">;

interface SharingSlot {
  readonly service: Service;
  readonly slot: number;
}

/** Returns the slots of other services that keep their data in a moved volume, whether or not they are running. */
export function listSharingSlots(view: View, moved: Service, { volumes, from }: MovePlan): readonly SharingSlot[] {
  // The index lacks the services that only read a host path.
  const sidecars = listSidecarTasks(view, moved, from, volumes).flatMap(
    ({ serviceId }) => view.service(serviceId) ?? [],
  );
  const nested = listNestedWriters(view, moved).map(({ service }) => service);
  const users = [...volumes.flatMap((name) => [...view.servicesMounting(name)]), ...sidecars, ...nested];
  return [...new Map(users.map((service) => [service.id, service])).values()]
    .filter((service) => service.id !== moved.id && service.removedAt === undefined && followsVolumes(service))
    .flatMap((service) => listVolumeSlots(view, service).map((slot) => ({ service, slot })))
    .filter(({ service, slot }) => locateSlotData(view, service, slot) === from);
}

/** Returns the reason why the move would leave another service unable to start. */
export function findSharingProblem(view: View, service: Service, plan: MovePlan): string | undefined {
  // A return only undoes a move.
  if (plan.returnOf !== undefined) return undefined;
  for (const other of listSharingSlots(view, service, plan)) {
    const problem = findRemainingVolumes(view, service, other, plan) ?? findConstraintProblem(view, other, plan);
    if (problem !== undefined) return describeSharingProblem(service, other.service, problem);
  }
  return undefined;
}

/** Hides the details of another stack, because the caller may not have access to that stack. */
export function describeSharingProblem(moved: Service, other: Service, problem: string): string {
  return other.spec.Labels[stackLabel] === moved.spec.Labels[stackLabel]
    ? `service ${other.spec.Name} shares a volume and must move too, but ${problem}`
    : 'a service of another stack shares a volume and cannot move too: find it with "skein volume ls", and move that service instead';
}

function findRemainingVolumes(view: View, moved: Service, other: SharingSlot, plan: MovePlan): string | undefined {
  const names = getSlotVolumes(view, other.service, other.slot, plan.from);
  const remaining = names
    .filter((name) => !plan.volumes.includes(name))
    .flatMap((name) => view.volume(volumeId(plan.from, name)) ?? [])
    .filter(mayHoldLocalData)
    .map(({ name }) => name)
    .join(", ");
  if (remaining === "") return undefined;
  const canMoveOther = other.service.spec.Mode.Replicated && plan.volumes.every((name) => names.includes(name));
  const fix = canMoveOther
    ? `move ${other.service.spec.Name} instead`
    : `also mount ${remaining} in ${moved.spec.Name}, so that the move includes all volumes`;
  return `its volume ${remaining} would stay on ${getNodeName(view, plan.from)}: ${fix}`;
}

function findConstraintProblem(view: View, { service }: SharingSlot, { to }: MovePlan): string | undefined {
  const node = view.node(to);
  const isExcluded =
    node !== undefined &&
    listActiveSpecs(service).some(({ TaskTemplate }) => !satisfiesConstraints(getConstraints(TaskTemplate), node));
  return isExcluded
    ? `its placement constraints exclude ${getNodeName(view, to)}: remove the constraint first`
    : undefined;
}
