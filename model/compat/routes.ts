import type { AssignedRoute } from "../http/proxy-items.ts";
import type { HttpRoute } from "../http/route.ts";

/**
 * An older node would ignore the options, and serve the route without its limits and headers. A route with options is
 * therefore sent with an empty allow list, which denies all clients. Newer nodes use `getAllowList` instead.
 */
export function toAssignedRoute(route: HttpRoute): Omit<AssignedRoute, "backends"> {
  if (route.options === undefined) return route;
  return { ...route, allow: [], ...(route.allow !== undefined && { allowWithOptions: route.allow }) };
}

export function getAllowList({ options, allow, allowWithOptions }: AssignedRoute): readonly string[] | undefined {
  return options === undefined ? allow : allowWithOptions;
}
