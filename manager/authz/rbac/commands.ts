import type { ServiceId, TaskId } from "../../../base/id.ts";
import { listBackedUpVolumes } from "../../../model/backup/stored-backup.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { View } from "../../../model/cluster/view.ts";
import { localDrivers } from "../../../model/network/local.ts";
import type { NetworkSpec } from "../../../model/network/network.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ClusterViews } from "./cluster-views.ts";
import { notFoundError, permissionError } from "./errors.ts";
import { coversStack } from "./images.ts";
import {
  listReachableVolumes,
  requireMovableVolumes,
  requireOwnData,
  requireOwnRepository,
  requireUnprivileged,
} from "./own-data.ts";
import { requireOwnLabels, requireOwnStack } from "./own-names.ts";
import { listNetworkPrivileges, listTaskPrivileges } from "./privileges.ts";
import { authorizeNewReferences } from "./service-spec.ts";
import { belongsToOwnStack, VisibleView } from "./visible-view.ts";

/**
 * Throws unless the caller may use this command on the objects that it names. The error names the missing permission.
 * `all` is the unfiltered cluster state before the command. `authorizeServiceChange` then checks what the command did.
 */
export function authorizeCommand(caller: Caller, command: Command, all: View): void {
  if (caller.role === "admin") return;
  if (caller.role === "view") throw permissionError(caller, "the deploy role");
  const rows = { all, visible: new VisibleView(caller, all) };
  switch (command.kind) {
    case "createService": {
      requireOwnStack(caller, "service", command.spec, all);
      // A deploy may send a create request for a service that exists. The leader then updates that service.
      const existing = rows.visible.serviceByName(command.spec.Name);
      authorizeNewReferences(caller, command.spec, { ...rows, before: existing && getRequestedService(existing).spec });
      break;
    }
    case "updateService": {
      const before = getRequestedService(requireService(rows, command.id)).spec;
      if (!command.rollback) authorizeNewReferences(caller, command.spec, { ...rows, before });
      break;
    }
    case "moveService":
      requireMovableVolumes(caller, requireService(rows, command.id), rows);
      break;
    case "forwardPort":
      requireService(rows, command.id);
      requireTaskPrivileges(caller, command.taskId, all);
      break;
    case "rollBackService":
    case "cancelMove":
    case "removeService":
    case "stopService":
    case "restartService":
    case "promoteService":
    case "dismissRollback":
    case "rebalanceService":
      requireService(rows, command.id);
      break;
    case "saveLayer":
    case "discardLayers":
    case "stageImage":
    case "tagImage":
    case "removeImage":
      if (!coversStack(caller, command.stack))
        throw permissionError(caller, "permission to change images of other stacks");
      break;
    case "backUpService":
    case "verifyBackup":
    case "restoreService":
    case "recoverService": {
      const service = requireService(rows, command.id);
      const backups = "backups" in command ? command.backups : "backup" in command ? [command.backup] : [];
      // A backup may contain a volume that the service no longer mounts. A restore would load it into another volume.
      const volumes = [...listReachableVolumes(all, service), ...backups.flatMap(listBackedUpVolumes)];
      requireOwnData(caller, service, volumes, all);
      if (backups.some((backup) => backup.service !== service.spec.Name)) requireUnprivileged(caller, service, all);
      if ("repository" in command) requireOwnRepository(caller, command.repository);
      break;
    }
    case "cancelBackupRun": {
      const run = [...rows.visible.backupRuns()].find(({ id }) => id === command.id);
      if (run === undefined) throw notFoundError("backup run", command.id);
      if (run.service === undefined) throw permissionError(caller, "the admin role");
      break;
    }
    case "createNetwork":
      requireOverlay(caller, command.spec);
      requireOwnStack(caller, "network", command.spec, all);
      break;
    case "removeNetwork": {
      const network = rows.visible.network(command.id);
      if (network !== undefined && network.kind !== "predefined") requireOverlay(caller, network.spec);
      if (!belongsToOwnStack(caller, network?.spec.Labels ?? {}))
        throw permissionError(
          caller,
          `permission to remove network ${network?.spec.Name ?? command.id}, which is not in the granted stacks`,
        );
      break;
    }
    case "createSecret":
    case "createConfig":
      requireOwnStack(caller, command.kind === "createSecret" ? "secret" : "config", command.spec, all);
      break;
    case "updateSecret":
    case "removeSecret":
      if (rows.visible.secret(command.id) === undefined) throw notFoundError("secret", command.id);
      if (command.kind === "updateSecret") requireOwnLabels(caller, "secret", command.spec);
      break;
    case "updateConfig":
    case "removeConfig":
      if (rows.visible.config(command.id) === undefined) throw notFoundError("config", command.id);
      if (command.kind === "updateConfig") requireOwnLabels(caller, "config", command.spec);
      break;
    default:
      throw permissionError(caller, "the admin role");
  }
}

function requireService({ visible }: ClusterViews, id: ServiceId): Service {
  const service = visible.service(id);
  if (service === undefined) throw notFoundError("service", id);
  return service;
}

/**
 * Only admins may manage networks with a Docker Engine driver such as macvlan, because such networks change the
 * interfaces and routes of the hosts.
 */
function requireOverlay(caller: Caller, { Ingress, Driver }: NetworkSpec): void {
  if (Ingress) throw permissionError(caller, "the admin role, which is required for the ingress network");
  if (localDrivers.includes(Driver))
    throw permissionError(caller, `the admin role, which is required for ${Driver} networks`);
}

/**
 * Throws unless the caller may forward a port to this task. A forwarded connection originates inside the container, so
 * it requires the same privileges as `docker exec`.
 */
function requireTaskPrivileges(caller: Caller, id: TaskId, all: View): void {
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
