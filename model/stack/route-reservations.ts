import { getReservationName, isReservation } from "../http/reservation.ts";
import { getRouteLabel } from "../http/route.ts";
import {
  findLabeledRoute,
  hasUrl,
  isLessRestricted,
  type LabeledRoute,
  listAccessLabels,
  listLabeledRoutes,
  listUrls,
} from "../http/serving-route.ts";
import { stackLabel } from "../labels/affinity.ts";
import { imageLabel } from "../service/compose-origin.ts";
import type { NamedLabels, OrderedSpec } from "./spec.ts";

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
export function listReservations(
  specs: readonly OrderedSpec[],
  existing: readonly NamedLabels[],
): readonly ReservationSpec[] {
  const before = existing.filter((spec) => !isReservation(spec)).flatMap(({ Labels }) => listLabeledRoutes(Labels));
  const after = specs.flatMap(({ Labels }) => listLabeledRoutes(Labels));
  const isExposed = (source: LabeledRoute, host: string, path: string): boolean => {
    if (findLabeledRoute(after, host, path) !== source) return false;
    const current = findLabeledRoute(before, host, path);
    // The order of the handovers protects such a URL.
    if (current !== undefined && !isLessRestricted(current, source)) return false;
    // A service that only changes its users or its allow list keeps the URL in a single update.
    if (current !== undefined && hasUrl(current.route, host, path) && isProtected(current)) {
      if (getServiceName(existing, current) === getServiceName(specs, source)) return false;
    }
    return after.some(
      (other) =>
        other.labels !== source.labels &&
        findLabeledRoute([other], host, path) !== undefined &&
        isLessRestricted(other, source),
    );
  };
  const exposed = after
    .filter(isProtected)
    .filter((source) => listUrls(source, after).some(({ host, path }) => isExposed(source, host, path)));
  return specs.flatMap((spec) => {
    const routes = exposed.filter(({ labels }) => labels === spec.Labels);
    return routes.length === 0 ? [] : [toReservation(spec, routes)];
  });
}

/** Keeps a reservation that is still needed, because an automatic rollback has removed the protected route again. */
export function listUnusedReservations<Service extends { readonly Spec: NamedLabels }>(
  services: readonly Service[],
  specs: readonly OrderedSpec[],
): readonly Service[] {
  const deployed = services.map(({ Spec }) => Spec).filter(({ Name }) => specs.some((spec) => spec.Name === Name));
  const neededNames = listReservations(specs, deployed).map(({ Name }) => Name);
  return filterReservations(services).filter(
    ({ Spec }) => !neededNames.includes(Spec.Name) && !deployed.includes(Spec),
  );
}

function filterReservations<Service extends { readonly Spec: NamedLabels }>(
  services: readonly Service[],
): readonly Service[] {
  return services.filter(({ Spec }) => isReservation(Spec));
}

function isProtected({ labels, route }: LabeledRoute): boolean {
  return listAccessLabels(labels, route.name).length > 0;
}

function getServiceName(specs: readonly NamedLabels[], { labels }: LabeledRoute): string | undefined {
  return specs.find(({ Labels }) => Labels === labels)?.Name;
}

function toReservation({ Name, Labels, TaskTemplate }: OrderedSpec, routes: readonly LabeledRoute[]): ReservationSpec {
  const copiedLabels = routes.flatMap(({ route }) =>
    (["host", "path", "port", "tls"] as const).map((key) => getRouteLabel(route.name, key)),
  );
  return {
    Name: getReservationName(Name),
    Labels: Object.fromEntries([
      ...Object.entries(Labels).filter(([label]) => [stackLabel, imageLabel, ...copiedLabels].includes(label)),
      ...routes.map(({ route }) => [getRouteLabel(route.name, "maintenance"), "true"]),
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
