import type { AssignedRoute } from "./proxy-items.ts";
import type { HttpRoute } from "./route.ts";

/**
 * A route with options sends its allow list as `allowWithOptions`, and an empty `allow`, which denies all clients. Nodes
 * of the previous version read only that field, so moving the list would open the route during an upgrade.
 */
export function toAssignedRoute(route: HttpRoute): Omit<AssignedRoute, "backends"> {
  if (route.options === undefined) return route;
  return { ...route, allow: [], ...(route.allow !== undefined && { allowWithOptions: route.allow }) };
}

export function getAllowList({ options, allow, allowWithOptions }: AssignedRoute): readonly string[] | undefined {
  return options === undefined ? allow : allowWithOptions;
}
