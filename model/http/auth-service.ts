import type { View } from "../cluster/view.ts";
import { getServiceSettings } from "../labels/settings.ts";
import type { Service } from "../service/service.ts";
import { type ForwardAuth, findAuthRoute } from "./route-options.ts";
import { countReadyBackends } from "./route-ports.ts";

/** Whether the service that a route's `forward-auth` names can respond to checks, or else why not. */
export type AuthServiceState = "ready" | "missing" | "maintenance" | "no-tasks";

export function getAuthServiceState(view: View, forwardAuth: ForwardAuth): AuthServiceState {
  const service = view.serviceByName(forwardAuth.serviceName);
  if (service?.spec.Name !== forwardAuth.serviceName || service.removedAt !== undefined) return "missing";
  const route = findAuthRoute(getServiceSettings(service.spec).routes, forwardAuth);
  if (route === undefined) return "missing";
  if (route.maintenance !== undefined) return "maintenance";
  return countReadyBackends(service, route, [...view.tasksOfService(service.id)]) > 0 ? "ready" : "no-tasks";
}

/** Maps the name of each authentication service to those of the services whose routes name it. */
export function groupByAuthService(services: Iterable<Service>): ReadonlyMap<string, ReadonlySet<string>> {
  const groups = new Map<string, Set<string>>();
  for (const { spec, removedAt } of services) {
    for (const { options } of removedAt === undefined ? getServiceSettings(spec).routes : []) {
      const name = options?.forwardAuth?.serviceName;
      if (name !== undefined) groups.set(name, (groups.get(name) ?? new Set<string>()).add(spec.Name));
    }
  }
  return groups;
}

/** The only information about other stacks that the owner of a route or of an authentication service gets. */
export interface HiddenAuth {
  isReady(forwardAuth: ForwardAuth): boolean;
  /** Returns the services that the routes of hidden services name. */
  listUsedServices(): ReadonlySet<string>;
  /** Whether this service exists, but is hidden. */
  isHidden(serviceName: string): boolean;
}
