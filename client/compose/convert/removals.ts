import { complete } from "../../../base/pausable.ts";
import type { Service } from "../../../model/api/responses.ts";
import { isReservation } from "../../../model/http/reservation.ts";
import { sortForRemoval } from "../../../model/stack/removal-order.ts";
import type { StackRequest } from "../../stack/request.ts";
import { compareStrings } from "../../text/strings.ts";
import { namespaceLabel } from "./stack-plan.ts";

/**
 * Returns the services that are no longer in the file. As with `docker compose --remove-orphans`, services in inactive
 * profiles are not orphans.
 */
export function findOrphans(
  { stack, compose, disabled }: StackRequest,
  existing: readonly Service[],
): readonly Service[] {
  const kept = new Set([...Object.keys(compose.services ?? {}), ...disabled].map((key) => `${stack}_${key}`));
  // Check the stack label again. If the daemon ignored the filter, the services of other stacks would be pruned.
  return existing.filter(
    ({ Spec }) => !kept.has(Spec.Name) && !isReservation(Spec) && Spec.Labels[namespaceLabel] === stack,
  );
}

/** Sorts services by name, except where that order of removal would expose a protected route. */
export function orderRemovals(services: readonly Service[]): readonly Service[] {
  return complete(sortForRemoval(services.toSorted((left, right) => compareStrings(left.Spec.Name, right.Spec.Name))));
}
