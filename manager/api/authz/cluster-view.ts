import type { Caller } from "../../../model/cluster/access.ts";
import type { View } from "../../../model/cluster/view.ts";
import { AuthorizationError } from "../../authz/rbac/errors.ts";
import { PermissionDeniedError } from "../../authz/rbac/routes.ts";
import type { ClusterViews } from "../../authz/rbac/visible-view.ts";
import type { ComponentPort, ManagerBackend } from "../backend.ts";

/** Returns the cluster state including the objects that the caller may not see. */
export function getClusterView(manager: ManagerBackend): View {
  return manager.getComponent(createViewReader)();
}

export function createViewReader(port: ComponentPort): ComponentPort["view"] {
  return () => port.view();
}

/** Applies a command's `access` rule for a route that submits the command later, or only previews it. */
export function authorizeEarly(manager: ManagerBackend, caller: Caller, access: (rows: ClusterViews) => void): void {
  try {
    if (caller.role !== "admin") access({ all: getClusterView(manager), visible: manager.view() });
  } catch (error) {
    throw error instanceof AuthorizationError && error.code === "FORBIDDEN"
      ? new PermissionDeniedError(error.message)
      : error;
  }
}
