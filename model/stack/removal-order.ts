import type { Pausable } from "../../base/pausable.ts";
import { isReservation } from "../http/reservation.ts";
import { RouteIndex } from "../http/route-index.ts";
import { isLessRestricted, isProtected } from "../http/serving-route.ts";
import { listNamedRoutes, type NamedLabels, type NamedRoute } from "./spec.ts";

/** Moves a service back while a less restricted route of the remaining services would get its protected URLs. */
export function* sortForRemoval<Service extends { readonly Spec: NamedLabels }>(
  services: readonly Service[],
): Pausable<readonly Service[]> {
  const remaining = new Map(services.filter(({ Spec }) => !isReservation(Spec)).map((each) => [each.Spec.Name, each]));
  const routes = yield* listNamedRoutes([...remaining.values()].map(({ Spec }) => Spec));
  const index = new RouteIndex(routes);
  const protectedRoutes = Map.groupBy(routes.filter(isProtected), ({ name }) => name);
  /** Returns the remaining service that would get a protected URL of this route. */
  function* findFallback(source: NamedRoute): Pausable<string | undefined> {
    for (const { host, path } of index.listUrls(source.route)) {
      const matches = index.listMatches(host, path).filter(({ name }) => remaining.has(name));
      const fallback = matches.find(({ name }) => name !== source.name);
      if (fallback !== undefined && isLessRestricted(fallback, source)) {
        const rivals = new RouteIndex([source, fallback]);
        if (rivals.find(host, path) === source) return fallback.name;
      }
      yield;
    }
    return undefined;
  }
  // A service is checked again only after the removal of the service that it waits for.
  const awaited = new Map<string, string>();
  function* findNext(): Pausable<Service | undefined> {
    for (const [name, service] of remaining) {
      if (remaining.has(awaited.get(name) ?? "")) continue;
      let fallback: string | undefined;
      for (const source of protectedRoutes.get(name) ?? []) fallback ??= yield* findFallback(source);
      if (fallback === undefined) return service;
      awaited.set(name, fallback);
    }
    return remaining.values().next().value;
  }
  const sorted: Service[] = [];
  for (let next = yield* findNext(); next !== undefined; next = yield* findNext()) {
    sorted.push(next);
    remaining.delete(next.Spec.Name);
    yield;
  }
  return [...sorted, ...services.filter(({ Spec }) => isReservation(Spec))];
}
