// Compatibility: live nodes up to 0.3, which send, read and store routes in this format.

import type { AssignedRoute } from "../http/proxy-items.ts";
import type { HttpRoute } from "../http/route.ts";

/**
 * A route with options has an empty allow list, which denies all clients on a node that ignores the options. Nodes read
 * the real list with `getAllowList`.
 */
export function toAssignedRoute(route: HttpRoute): Omit<AssignedRoute, "backends"> {
  if (route.options === undefined) return route;
  return { ...route, allow: [], ...(route.allow !== undefined && { allowWithOptions: route.allow }) };
}

export function getAllowList({ options, allow, allowWithOptions }: AssignedRoute): readonly string[] | undefined {
  return options === undefined ? allow : allowWithOptions;
}
