import { isReservation } from "../http/reservation.ts";
import { findLabeledRoute, listLabeledRoutes, listWeakenedUrls } from "../http/serving-route.ts";
import type { NamedLabels } from "./spec.ts";

/** Moves a service back while a less restricted route of the remaining services would get its protected URLs. */
export function sortForRemoval<Service extends { readonly Spec: NamedLabels }>(
  services: readonly Service[],
): readonly Service[] {
  const remaining = new Map(
    services.filter(({ Spec }) => !isReservation(Spec)).map((each) => [each, listLabeledRoutes(each.Spec.Labels)]),
  );
  const isSafe = (service: Service): boolean => {
    const others = [...remaining].flatMap(([other, routes]) => (other === service ? [] : routes));
    return listWeakenedUrls(remaining.get(service) ?? [], others).every(
      ({ host, path, source }) => findLabeledRoute([source, ...others], host, path) !== source,
    );
  };
  const sorted: Service[] = [];
  for (;;) {
    const candidates = [...remaining.keys()];
    const next = candidates.find(isSafe) ?? candidates[0];
    if (next === undefined) return [...sorted, ...services.filter(({ Spec }) => isReservation(Spec))];
    sorted.push(next);
    remaining.delete(next);
  }
}
