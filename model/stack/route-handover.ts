import { isReservation } from "../http/reservation.ts";
import {
  findLabeledRoute,
  findServingRoute,
  isLessRestricted,
  type LabeledRoute,
  listAccessLabels,
  listLabeledRoutes,
  listUrls,
} from "../http/serving-route.ts";
import type { NamedLabels } from "./spec.ts";

type NamedRoute = LabeledRoute & { readonly name: string };

/** Two services that must change in this order, because a less restricted route would otherwise get a protected URL. */
export interface Handover {
  readonly url: string;
  readonly first: string;
  readonly last: string;
  /** The service that has the URL after the deploy. */
  readonly successor: string;
}

/** Returns the order in which a deploy keeps every URL protected that is protected both before and after it. */
export function listHandovers(specs: readonly NamedLabels[], existing: readonly NamedLabels[]): readonly Handover[] {
  const listRoutes = ({ Name: name, Labels }: NamedLabels): readonly NamedRoute[] =>
    listLabeledRoutes(Labels).map((route) => ({ ...route, name }));
  const before = existing.filter((spec) => !isReservation(spec)).flatMap(listRoutes);
  if (before.every(({ labels, route }) => listAccessLabels(labels, route.name).length === 0)) return [];
  const after = specs.flatMap(listRoutes);
  // The URLs of the new routes count too, because such a route can take a part of a protected prefix or wildcard.
  const all = [...before, ...after];
  const urls = new Map(
    all
      .filter(({ labels, route }) => listAccessLabels(labels, route.name).length > 0)
      .flatMap((route) => listUrls(route, all).map((url) => [url.host + url.path, url])),
  );
  return [...urls.values()].flatMap(({ host, path }) => listUrlHandovers(host, path, before, after));
}

function listUrlHandovers(
  host: string,
  path: string,
  allBefore: readonly NamedRoute[],
  allAfter: readonly NamedRoute[],
): readonly Handover[] {
  const isMatch = ({ route }: NamedRoute): boolean => findServingRoute([route], host, path) !== undefined;
  // Of two routes with the same URL, either can win, depending on the age of their services.
  const canWin = (route: NamedRoute, other: NamedRoute): boolean =>
    findServingRoute([route.route, other.route], host, path) === route.route;
  const [before, after] = [allBefore.filter(isMatch), allAfter.filter(isMatch)];
  const successor = findLabeledRoute(after, host, path);
  if (successor === undefined) return [];
  return before
    .filter((source) => before.every((other) => canWin(source, other)))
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
