import { type AccessRole, type Caller, hasRequiredRole } from "../../../model/cluster/access.ts";
import { SkeinError } from "../../../model/shared/error.ts";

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

/** Throws FORBIDDEN unless the caller may call the route. An unknown route requires the admin role. */
export function requireRole(caller: Caller, route: { readonly role: AccessRole } | undefined, request: Route): void {
  requireMinimumRole(route?.role ?? "admin", caller, request);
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
