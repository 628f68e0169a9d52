import { SkeinError } from "../../../base/error.ts";
import { type AccessRole, type Caller, hasRequiredRole } from "../../../model/cluster/access.ts";

/** Skein's routes that non-admin roles may call. Unlisted routes require the admin role. */
const routesByRole = {
  view: [
    "GET /_ping",
    "HEAD /_ping",
    "GET /version",
    "GET /info",
    "GET /events",
    "GET /swarm",
    "GET /nodes",
    "GET /nodes/:id",
    "GET /services",
    "GET /services/:id",
    "GET /services/:id/logs",
    "GET /tasks",
    "GET /tasks/:id",
    "GET /tasks/:id/logs",
    "GET /networks",
    "GET /networks/",
    "GET /networks/:id",
    "GET /secrets",
    "GET /secrets/:id",
    "GET /configs",
    "GET /configs/:id",
    "GET /containers/json",
    "GET /containers/:id/json",
    "GET /images/json",
    "GET /system/df",
    "GET /skein/v1/metrics",
    "GET /skein/v1/usage/nodes",
    "GET /skein/v1/usage/tasks",
    "GET /skein/v1/nodes/:id/usage",
    "GET /skein/v1/services/:id/usage",
    "GET /skein/v1/tasks/:id/usage",
    "GET /skein/v1/images",
    "GET /skein/v1/volumes",
    "GET /skein/v1/volumes/:id",
    "GET /skein/v1/backups",
    "GET /skein/v1/backups/targets",
    "GET /skein/v1/backups/snapshots",
    "GET /skein/v1/backups/runs",
    "GET /skein/v1/backups/runs/:id",
    "GET /skein/v1/status",
    "GET /skein/v1/access/whoami",
    "GET /skein/v1/live",
    "GET /skein/v1/ingress/ca",
    "GET /skein/v1/routes",
    "GET /skein/v1/routes/traffic",
    "GET /skein/v1/services/:id/access-log",
    "GET /skein/v1/services/:id/runs",
    "GET /skein/v1/services/:id/history",
    "GET /skein/v1/services/:id/explain",
    "GET /skein/v1/services/:id/operations",
    "GET /skein/v1/services/:id/rebalance",
    "GET /skein/v1/services/:id/move",
  ],
  deploy: [
    "POST /services/create",
    "POST /services/:id/update",
    "DELETE /services/:id",
    "POST /skein/v1/services/:id/rollback",
    "POST /skein/v1/services/:id/stop",
    "POST /skein/v1/services/:id/start",
    "POST /skein/v1/services/:id/restart",
    "POST /skein/v1/services/:id/promote",
    "POST /skein/v1/services/:id/dismiss",
    "POST /skein/v1/services/:id/port-forward",
    "POST /skein/v1/services/:id/rebalance",
    "POST /skein/v1/services/:id/move",
    "DELETE /skein/v1/services/:id/move",
    "POST /skein/v1/services/:id/backup",
    "POST /skein/v1/services/:id/verify",
    "POST /skein/v1/services/:id/restore",
    "POST /skein/v1/services/:id/recover",
    "POST /skein/v1/backups/runs/:id/cancel",
    "GET /distribution/*",
    "POST /skein/v1/images",
    "POST /skein/v1/images/missing",
    "POST /skein/v1/images/layers",
    "DELETE /skein/v1/images",
    "POST /networks/create",
    "DELETE /networks/:id",
    "POST /secrets/create",
    "POST /secrets/:id/update",
    "DELETE /secrets/:id",
    "POST /configs/create",
    "POST /configs/:id/update",
    "DELETE /configs/:id",
    "POST /containers/:id/exec",
  ],
} as const satisfies Partial<Record<AccessRole, readonly string[]>>;

/** The engine's routes that non-admin roles may call. "*" matches a name that may contain slashes. */
const engineRoutesByRole = {
  view: [
    "GET /containers/:id/top",
    "GET /containers/:id/logs",
    "GET /containers/:id/stats",
    "GET /images/*/json",
    "GET /volumes",
    "GET /volumes/:id",
    "GET /plugins",
    "GET /plugins/*/json",
  ],
  deploy: [
    "POST /auth",
    "GET /containers/:id/changes",
    "GET /containers/:id/export",
    "GET /containers/:id/archive",
    "HEAD /containers/:id/archive",
    "PUT /containers/:id/archive",
    "POST /exec/:id/start",
    "POST /exec/:id/resize",
    "GET /exec/:id/json",
    "GET /images/*/history",
  ],
} as const satisfies Partial<Record<AccessRole, readonly string[]>>;

const nonAdminRoles = ["view", "deploy"] as const;
const roles: ReadonlyMap<string, AccessRole> = new Map(
  nonAdminRoles.flatMap((role) => routesByRole[role].map((route) => [route, role] as const)),
);
const engineRoles = nonAdminRoles.flatMap((role) =>
  engineRoutesByRole[role].map((route) => {
    const pattern = route.replace(/:id/g, "[^/]+").replace("*", ".+");
    return { role, pattern: new RegExp(`^${pattern}$`) };
  }),
);

/**
 * A permission error that is thrown before the request is submitted to the leader as a command. The denial has
 * therefore not been recorded in the audit log yet.
 */
export class PermissionDeniedError extends SkeinError<"FORBIDDEN"> {
  constructor(reason: string) {
    super("FORBIDDEN", { reason });
  }
}

interface Route {
  readonly method: string;
  readonly path: string;
}

/** Returns the role that a route requires. Unknown routes require the admin role. */
function getRequiredRole(route: Route | undefined): AccessRole {
  return (route && roles.get(`${route.method} ${route.path}`)) ?? "admin";
}

/** Throws FORBIDDEN unless the caller may call the route. The error names the missing role. */
export function requireRole(caller: Caller, route: Route | undefined, request: Route): void {
  requireMinimumRole(getRequiredRole(route), caller, request);
}

/** Like requireRole, but for routes that the engine serves. `path` has no version prefix or query. */
export function requireEngineRole(caller: Caller, request: Route): void {
  if (caller.role === "admin") return;
  const route = `${request.method} ${decodeCanonicalPath(request.path)}`;
  requireMinimumRole(engineRoles.find(({ pattern }) => pattern.test(route))?.role ?? "admin", caller, request);
}

/**
 * Decodes the path as an engine would. Returns "" for a non-canonical path such as "/images/../containers/web/json".
 */
function decodeCanonicalPath(path: string): string {
  try {
    const decodedPath = decodeURIComponent(path);
    return decodedPath
      .split("/")
      .slice(1)
      .some((segment) => /^\.{0,2}$/.test(segment))
      ? ""
      : decodedPath;
  } catch {
    return "";
  }
}

function requireMinimumRole(required: AccessRole, caller: Caller, request: Route): void {
  if (hasRequiredRole(caller.role, required)) return;
  const reason = `${caller.name} has the role ${caller.role}: ${request.method} ${request.path} requires the ${required} role`;
  throw new PermissionDeniedError(reason);
}
