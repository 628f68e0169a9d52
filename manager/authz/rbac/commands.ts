import type { Caller } from "../../../model/cluster/access.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { View } from "../../../model/cluster/view.ts";
import { localDrivers } from "../../../model/network/local.ts";
import type { NetworkSpec } from "../../../model/network/network.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { NetworkId, ServiceId, TaskId } from "../../../model/shared/id.ts";
import { notFoundError, permissionError } from "./errors.ts";
import { requireOwnStack } from "./own-names.ts";
import { listNetworkPrivileges, listTaskPrivileges } from "./privileges.ts";
import { authorizeNewReferences } from "./service-spec.ts";
import type { ClusterViews } from "./visible-view.ts";
import { belongsToOwnStack } from "./visible-view.ts";

/* Permission checks for the `access` field of command definitions. Each error names the missing permission. */

export function requireOwnService({ id }: { readonly id: ServiceId }, _: Caller, rows: ClusterViews): void {
  requireService(rows, id);
}

export function authorizeCreateService(
  { spec }: Command & { kind: "createService" },
  caller: Caller,
  rows: ClusterViews,
): void {
  requireOwnStack(caller, "service", spec, rows.all);
  // A deploy may send a create request for a service that exists. The leader then updates that service.
  const existing = rows.visible.serviceByName(spec.Name);
  authorizeNewReferences(caller, spec, { ...rows, before: existing && getRequestedService(existing).spec });
}

export function authorizeUpdateService(
  { id, spec, rollback }: Command & { kind: "updateService" },
  caller: Caller,
  rows: ClusterViews,
): void {
  const before = getRequestedService(requireService(rows, id)).spec;
  if (!rollback) authorizeNewReferences(caller, spec, { ...rows, before });
}

export function requireOwnNetwork({ id }: { readonly id: NetworkId }, caller: Caller, { visible }: ClusterViews): void {
  const network = visible.network(id);
  if (network !== undefined && network.kind !== "predefined") requireOverlay(caller, network.spec);
  if (!belongsToOwnStack(caller, network?.spec.Labels ?? {}))
    throw permissionError(
      caller,
      `permission to remove network ${network?.spec.Name ?? id}, which is not in the granted stacks`,
    );
}

export function requireService({ visible }: ClusterViews, id: ServiceId): Service {
  const service = visible.service(id);
  if (service === undefined) throw notFoundError("service", id);
  return service;
}

/**
 * Only admins may manage networks with a Docker Engine driver such as macvlan, because such networks change the
 * interfaces and routes of the hosts.
 */
export function requireOverlay(caller: Caller, { Ingress, Driver }: NetworkSpec): void {
  if (Ingress) throw permissionError(caller, "the admin role, which is required for the ingress network");
  if (localDrivers.includes(Driver))
    throw permissionError(caller, `the admin role, which is required for ${Driver} networks`);
}

/**
 * Throws unless the caller may forward a port to this task. A forwarded connection originates inside the container, so
 * it requires the same privileges as `docker exec`.
 */
export function requireTaskPrivileges(caller: Caller, id: TaskId, all: View): void {
  const task = all.task(id);
  if (task === undefined) throw notFoundError("task", id);
  if (caller.privileged === true) return;
  const rows = task.attachments.flatMap(({ networkId }) => all.network(networkId) ?? []);
  const networks = rows.map(({ spec }) => spec.Name);
  const [privilege] = [...listTaskPrivileges(caller, { spec: task.spec, networks }), ...listNetworkPrivileges(rows)];
  if (privilege !== undefined)
    throw permissionError(
      caller,
      `permission to use ${privilege}, which this task has (\`skein access grant --privileged\`)`,
    );
}
