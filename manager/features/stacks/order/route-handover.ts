import type { Pausable } from "../../../../base/pausable.ts";
import { isReservation } from "../../../../model/http/reservation.ts";
import { RouteIndex } from "../../../../model/http/route-index.ts";
import { findServingRoute, hasUrl, isLessRestricted, isProtected } from "../../../../model/http/serving-route.ts";
import { listNamedRoutes, type NamedLabels, type NamedRoute } from "../../../../model/stack/spec.ts";

/** Two services that must change in this order, because a less restricted route would otherwise get a protected URL. */
export interface Handover {
  readonly url: string;
  readonly first: string;
  readonly last: string;
  /** The service that has the URL after the deploy. */
  readonly successor: string;
}

/** Returns the order in which a deploy keeps every URL protected that is protected both before and after it. */
export function* listHandovers(
  specs: readonly NamedLabels[],
  existing: readonly NamedLabels[],
): Pausable<readonly Handover[]> {
  const before = yield* listNamedRoutes(existing.filter((spec) => !isReservation(spec)));
  if (!before.some(isProtected)) return [];
  const after = yield* listNamedRoutes(specs);
  // The URLs of the new routes count too, because such a route can take a part of a protected prefix or wildcard.
  const all = [...before, ...after];
  const [old, updated, both] = [new RouteIndex(before), new RouteIndex(after), new RouteIndex(all)];
  // Many URLs can require the same order, and the first URL is enough for an error message.
  const handovers = new Map<string, Handover>();
  for (const { route } of all.filter(isProtected))
    for (const { host, path } of both.listUrls(route)) {
      for (const each of listUrlHandovers(host, path, old.listMatches(host, path), updated.listMatches(host, path)))
        if (!handovers.has(`${each.first} ${each.last}`)) handovers.set(`${each.first} ${each.last}`, each);
      yield;
    }
  return [...handovers.values()];
}

/** `before` and `after` hold the routes that match the URL. The first route of each list serves it. */
function listUrlHandovers(
  host: string,
  path: string,
  before: readonly NamedRoute[],
  after: readonly NamedRoute[],
): readonly Handover[] {
  const [[current, rival], [successor]] = [before, after];
  if (current === undefined || successor === undefined) return [];
  const isUnmoved = current.name === successor.name && current.route.path === successor.route.path;
  // The common case, which the rules below would also skip: the service keeps its only route for exactly this URL.
  if (
    isUnmoved &&
    rival?.route.path.length !== path.length &&
    [current, successor].every((each) => hasUrl(each.route, host, path))
  )
    return [];
  // Of two routes with the same URL, either can win, depending on the age of their services.
  const canWin = (route: NamedRoute, other: NamedRoute): boolean =>
    findServingRoute([route.route, other.route], host, path) === route.route;
  return before
    .filter((source) => canWin(source, current))
    .filter((source) => source.name !== successor.name || !canWin(successor, source) || !canWin(source, successor))
    .flatMap((source) => {
      const isWeak = (other: NamedRoute): boolean =>
        isLessRestricted(other, source) && isLessRestricted(other, successor);
      const [weakBefore, weakAfter] = [before.filter(isWeak), after.filter(isWeak)];
      if (weakBefore.length + weakAfter.length === 0) return [];
      return [
        { first: successor.name, last: source.name },
        ...weakAfter.filter((weak) => canWin(weak, source)).map(({ name }) => ({ first: successor.name, last: name })),
        ...weakBefore.filter((weak) => canWin(weak, successor)).map(({ name }) => ({ first: name, last: source.name })),
      ];
    })
    .filter(({ first, last }) => first !== last)
    .map((order) => ({ ...order, url: host + path, successor: successor.name }));
}
