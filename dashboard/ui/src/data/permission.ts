import { type AccessRole, type Caller, hasRequiredRole } from "../../../../model/cluster/access.ts";
import { useClusterSelector } from "./live.ts";

/**
 * Whether the caller has at least this role for objects in this stack. Pass "" for objects that belong to no stack.
 * Callers who are limited to certain stacks cannot change such objects. If `stack` is undefined, only the role is
 * checked.
 */
export function hasPermission(caller: Caller | undefined, role: AccessRole, stack?: string): boolean {
  return (
    hasRequiredRole(caller?.role ?? "view", role) && (stack === undefined || caller?.stacks?.includes(stack) !== false)
  );
}

export function usePermission(role: AccessRole, stack?: string): boolean {
  return useClusterSelector(({ caller }) => hasPermission(caller, role, stack));
}
