import type { View } from "../../model/cluster/view.ts";
import type { Service } from "../../model/service/service.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { listSlots } from "../volume/slot-data.ts";

export { listSlots };

/** Returns the requested slot, or all slots. Throws PRECONDITION if the service has no such replica. */
export function selectSlots(view: View, service: Service, requested: number | undefined): readonly number[] {
  const slots = listSlots(view, service).filter((slot) => requested === undefined || slot === requested);
  if (slots.length > 0) return slots;
  const reason = `service ${service.spec.Name} has no ${requested === undefined ? "replicas and no volume data" : `replica ${requested}`}`;
  throw new SkeinError("PRECONDITION", { reason });
}

/** Returns the replica to restore. A service that is scaled to zero can be restored before its first task starts. */
export function selectRestoreSlot(view: View, service: Service, requested: number | undefined): number {
  const { length } = listSlots(view, service);
  if (length === 0 && (requested ?? 1) === 1) return 1;
  if (requested !== undefined && requested >= 1 && isAwaitingFirstReplicas(service)) return requested;
  if (length > 1 && requested === undefined) {
    const reason = `service ${service.spec.Name} has ${length} replicas: specify the replica with --slot`;
    throw new SkeinError("PRECONDITION", { reason });
  }
  return selectSlots(view, service, requested)[0] ?? 1;
}

/** Whether the service has zero replicas, and will number its replicas from 1 when it is scaled up. */
export function isAwaitingFirstReplicas({ spec, stoppedSlots }: Service): boolean {
  return spec.Mode.Replicated?.Replicas === 0 && stoppedSlots === undefined;
}
