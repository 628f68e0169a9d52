import { stackLabel } from "../../../model/labels/affinity.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { mountsData } from "../../../model/service/mount-kind.ts";
import type { ConfiguredService, Service } from "../../../model/service/service.ts";
import type { IndexedView } from "../../store/reads.ts";

/** The cluster before a write, and after the write's last step. */
export interface Transition {
  readonly before: IndexedView;
  readonly after: IndexedView;
  /** The changed services, and the other services of their stack. */
  readonly services: readonly ServiceTransition[];
  /** The services that are created, changed or removed. */
  readonly changed: readonly ServiceTransition[];
}

export interface ServiceTransition {
  readonly name: string;
  readonly before: ConfiguredService | undefined;
  readonly after: ConfiguredService | undefined;
}

/** Describes a write that creates, changes or removes one service. `service` is the row in `after`. */
export function compareService(before: IndexedView, after: IndexedView, service: Service): Transition {
  const [old, updated] = [before.service(service.id), getRequestedService(service)];
  const change = {
    name: updated.spec.Name,
    before: old && getRequestedService(old),
    after: service.removedAt === undefined ? updated : undefined,
  };
  const stack = updated.spec.Labels[stackLabel];
  // The other services matter only if they can take over data, and a stack can have thousands of them.
  const hasData = change.before !== undefined && mountsData(change.before.spec.TaskTemplate);
  const others = (stack !== undefined && hasData ? before.find("service", "stack", stack) : [])
    .filter(({ id, removedAt, attachedTo }) => id !== service.id && removedAt === undefined && attachedTo === undefined)
    .map(getRequestedService)
    .map((other) => ({ name: other.spec.Name, before: other, after: other }));
  return {
    before,
    after,
    services: [change, ...others],
    changed: change.before?.spec === change.after?.spec ? [] : [change],
  };
}
