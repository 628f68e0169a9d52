import type { Service } from "../../../model/api/responses.ts";
import { getReservationName, isReservation } from "../../../model/http/reservation.ts";
import { getRouteLabel } from "../../../model/http/route.ts";
import {
  findLabeledRoute,
  hasUrl,
  isLessRestricted,
  type LabeledRoute,
  listAccessLabels,
  listLabeledRoutes,
  listUrls,
} from "../../../model/http/serving-route.ts";
import type { ServiceSpec } from "../../api/service-spec.ts";
import { imageLabel, namespaceLabel } from "./stack-plan.ts";

type NamedLabels = Pick<ServiceSpec, "Name" | "Labels">;

/** Returns a reservation for each service with a new protected route that another service could serve in the meantime. */
export function listReservations(
  specs: readonly ServiceSpec[],
  existing: readonly NamedLabels[],
): readonly ServiceSpec[] {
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
export function listUnusedReservations(
  services: readonly Service[],
  specs: readonly ServiceSpec[],
): readonly Service[] {
  const deployed = services.map(({ Spec }) => Spec).filter(({ Name }) => specs.some((spec) => spec.Name === Name));
  const neededNames = listReservations(specs, deployed).map(({ Name }) => Name);
  return filterReservations(services).filter(
    ({ Spec }) => !neededNames.includes(Spec.Name) && !deployed.includes(Spec),
  );
}

export function filterReservations(services: readonly Service[]): readonly Service[] {
  return services.filter(({ Spec }) => isReservation(Spec));
}

/** Returns the warning for a reservation that a failed deploy leaves behind. */
export function describeReservation({ Name, Labels }: ServiceSpec): string {
  const urls = listLabeledRoutes(Labels).flatMap(({ route }) => route.hosts.map((host) => host + route.path));
  return (
    `service ${Name} responds to ${urls.join(", ")} with the maintenance page as long as the protected route is missing. ` +
    "The next successful deploy removes that service"
  );
}

function isProtected({ labels, route }: LabeledRoute): boolean {
  return listAccessLabels(labels, route.name).length > 0;
}

function getServiceName(specs: readonly NamedLabels[], { labels }: LabeledRoute): string | undefined {
  return specs.find(({ Labels }) => Labels === labels)?.Name;
}

function toReservation({ Name, Labels, TaskTemplate }: ServiceSpec, routes: readonly LabeledRoute[]): ServiceSpec {
  const copiedLabels = routes.flatMap(({ route }) =>
    (["host", "path", "port", "tls"] as const).map((key) => getRouteLabel(route.name, key)),
  );
  return {
    Name: getReservationName(Name),
    Labels: Object.fromEntries([
      ...Object.entries(Labels).filter(([label]) => [namespaceLabel, imageLabel, ...copiedLabels].includes(label)),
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
