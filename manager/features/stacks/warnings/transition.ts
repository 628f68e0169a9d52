import { omit } from "../../../../base/collections.ts";
import { isReservation } from "../../../../model/http/reservation.ts";
import { isHeld } from "../../../../model/release/hold.ts";
import type { ConfiguredService } from "../../../../model/service/service.ts";
import type { Transition as ClusterTransition } from "../../../control/gate/transition.ts";
import { createDraft } from "../../../store/draft.ts";
import type { IndexedView } from "../../../store/reads.ts";
import { listServices } from "../history.ts";

/** A stack before a revision, and after the revision's last step. `services` is sorted by name. */
export interface Transition extends ClusterTransition {
  readonly stack: string;
}

export function compareStates(stack: string, before: IndexedView, outcome: IndexedView): Transition {
  const after = createDraft(outcome);
  // A release command or a canary only delays the new spec.
  for (const service of listServices(outcome, stack))
    if (isHeld(service)) after.put("service", omit(service, ["updateStatus"]));
  const index = (view: IndexedView): ReadonlyMap<string, ConfiguredService> =>
    new Map(listServices(view, stack).flatMap((each) => (isReservation(each.spec) ? [] : [[each.spec.Name, each]])));
  const [old, updated] = [index(before), index(after)];
  const services = [...new Set([...old.keys(), ...updated.keys()])]
    .sort()
    .map((name) => ({ name, before: old.get(name), after: updated.get(name) }));
  return { stack, before, after, services, changed: services.filter((each) => each.before?.spec !== each.after?.spec) };
}
