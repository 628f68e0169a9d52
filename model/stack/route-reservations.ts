import { flatMapPausably, mapPausably, type Pausable } from "../../base/pausable.ts";
import { findAccessSources, indexAccessSettings } from "../http/inherited-access.ts";
import { getReservationName, isReservation } from "../http/reservation.ts";
import { getRouteLabel } from "../http/route.ts";
import { RouteIndex } from "../http/route-index.ts";
import {
  getAccessFingerprint,
  hasUrl,
  isLessRestricted,
  isProtected,
  type LabeledRoute,
} from "../http/serving-route.ts";
import { stackLabel } from "../labels/affinity.ts";
import { imageLabel } from "../service/compose-origin.ts";
import { listNamedRoutes, type NamedLabels, type NamedRoute, type OrderedSpec } from "./spec.ts";

/** A service without tasks, which holds a URL until its protected route exists. */
export interface ReservationSpec extends NamedLabels {
  readonly TaskTemplate: {
    readonly ContainerSpec: { readonly Image: string };
    readonly ForceUpdate: number;
    readonly Networks: readonly { readonly Target: string }[];
  };
  readonly Mode: { readonly Replicated: { readonly Replicas: number } };
}

/** Returns a reservation for each service with a new protected route that another service could serve in the meantime. */
export function* listReservations(
  specs: readonly OrderedSpec[],
  existing: readonly NamedLabels[],
): Pausable<readonly ReservationSpec[]> {
  const oldRoutes = yield* listNamedRoutes(existing.filter((spec) => !isReservation(spec)));
  const routes = yield* listNamedRoutes(specs);
  if (yield* haveSameAccess(oldRoutes, routes)) return [];
  const [before, after] = [new RouteIndex(oldRoutes), new RouteIndex(routes)];
  const settings = indexAccessSettings(routes);
  const isExposed = (source: NamedRoute, host: string, path: string): boolean => {
    const serving = after.find(host, path);
    // A route of another service would be public until the route exists from which it inherits.
    if (serving !== undefined && serving !== source && serving.name !== source.name) {
      const inherits = [...findAccessSources(settings, serving, host).values()].includes(source);
      const isSource = (old: NamedRoute): boolean =>
        old.name === source.name && old.route.path === source.route.path && isProtected(old);
      return inherits && !before.listMatches(host, source.route.path).some(isSource);
    }
    if (serving !== source) return false;
    const current = before.find(host, path);
    // The order of the handovers protects such a URL.
    if (current !== undefined && !isLessRestricted(current, source)) return false;
    // A service that only changes its users or its allow list keeps the URL in a single update.
    if (current?.name === source.name && hasUrl(current.route, host, path) && isProtected(current)) return false;
    return after.listMatches(host, path).some((other) => other.name !== source.name && isLessRestricted(other, source));
  };
  // A protected route and a public route can both go away, as in the rollback of the deploy that added them.
  const isRetiredFirst = (source: NamedRoute, host: string, path: string): boolean =>
    after.find(host, path) === undefined &&
    before.listMatches(host, path).some((other) => other.name !== source.name && isLessRestricted(other, source));
  const exposed: NamedRoute[] = [];
  for (const [sources, index, needsReservation] of [
    [routes, after, isExposed],
    [oldRoutes, before, isRetiredFirst],
  ] as const)
    for (const source of sources.filter(isProtected))
      for (const { host, path } of index.listUrls(source.route)) {
        yield;
        if (!needsReservation(source, host, path)) continue;
        exposed.push(source);
        break;
      }
  const exposedByName = Map.groupBy(exposed, ({ name }) => name);
  return yield* flatMapPausably(specs, (spec) => {
    const own = exposedByName.get(spec.Name);
    return own === undefined ? [] : [toReservation(spec, own)];
  });
}

/** Most deploys change no route, and neither does the end of a deploy that succeeded. They need no look at each URL. */
function* haveSameAccess(before: readonly NamedRoute[], after: readonly NamedRoute[]): Pausable<boolean> {
  if (before.length !== after.length) return false;
  const describe = (each: NamedRoute): string => each.name + getAccessFingerprint(each);
  const known = new Set(yield* mapPausably(before, describe));
  return (yield* mapPausably(after, describe)).every((each) => known.has(each));
}

/** Keeps a reservation that is still needed, because an automatic rollback has removed the protected route again. */
export function* listUnusedReservations<Service extends { readonly Spec: NamedLabels }>(
  services: readonly Service[],
  specs: readonly OrderedSpec[],
): Pausable<readonly Service[]> {
  const names = new Set(specs.map(({ Name }) => Name));
  const deployed = services.map(({ Spec }) => Spec).filter(({ Name }) => names.has(Name));
  const neededNames = new Set((yield* listReservations(specs, deployed)).map(({ Name }) => Name));
  return services.filter(({ Spec }) => isReservation(Spec) && !neededNames.has(Spec.Name) && !names.has(Spec.Name));
}

export function toReservation(
  { Name, Labels, TaskTemplate }: OrderedSpec,
  routes: readonly LabeledRoute[],
): ReservationSpec {
  const routeLabels = routes.flatMap(({ labels, route }, index) => {
    // A route of the previous spec can have the name of a new route.
    const name = labels === Labels ? route.name : `retired-${index}`;
    const copied = (["host", "path", "port", "tls"] as const).flatMap((key) => {
      const value = labels[getRouteLabel(route.name, key)];
      return value === undefined ? [] : [[getRouteLabel(name, key), value]];
    });
    return [...copied, [getRouteLabel(name, "maintenance"), "true"]];
  });
  return {
    Name: getReservationName(Name),
    Labels: Object.fromEntries([
      ...Object.entries(Labels).filter(([label]) => [stackLabel, imageLabel].includes(label)),
      ...routeLabels,
    ]),
    TaskTemplate: {
      ContainerSpec: { Image: TaskTemplate.ContainerSpec.Image },
      ForceUpdate: 0,
      // The managers recognize a deploy by its network names, and only then accept a URL that is in use.
      Networks: (TaskTemplate.Networks ?? []).map(({ Target }) => ({ Target })),
    },
    Mode: { Replicated: { Replicas: 0 } },
  };
}
