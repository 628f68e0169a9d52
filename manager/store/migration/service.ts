import { getRequestedService } from "../../../model/release/hold.ts";
import { withoutRetryHint } from "../../../model/release/transitions.ts";
import { tolerateInvalidSpec } from "../../../model/service/invalid-spec.ts";
import { bindAuthToRegistry, decodeCredentials } from "../../../model/service/registry-auth.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import type { RowMigration } from "./migration.ts";

export const serviceMigration: RowMigration = {
  service: (service) =>
    [withBoundAuth, withFailure, withBindings].reduce(
      (row, convert) => tolerateInvalidSpec(() => convert(row), row),
      service,
    ),
};

/** The first builds stored credentials without their registry. */
function withBoundAuth(service: Service): Service {
  const { registryAuth, previousRegistryAuth, spec, previousSpec = spec } = getRequestedService(service);
  const bind = (auth: string, to: ServiceSpec): string =>
    decodeCredentials(auth)?.registry === undefined ? bindAuthToRegistry(auth, to) : auth;
  return {
    ...service,
    ...(registryAuth !== undefined && { registryAuth: bind(registryAuth, spec) }),
    ...(previousRegistryAuth !== undefined && { previousRegistryAuth: bind(previousRegistryAuth, previousSpec) }),
  };
}

/** Older versions stored only the message of a paused update. */
function withFailure(service: Service): Service {
  const status = service.updateStatus;
  if (status === undefined || status.failure !== undefined || !status.state.endsWith("paused")) return service;
  const { hold, message } = status;
  if (hold !== undefined && !hold.phase.endsWith("_failed")) return service;
  const taskId = hold?.releaseTaskId;
  const failure = { cause: hold === undefined ? message : withoutRetryHint(message), ...(taskId && { taskId }) };
  return { ...service, updateStatus: { ...status, failure } };
}

/** The first builds kept the ports of a standalone container only in its spec. */
function withBindings(service: Service): Service {
  if (service.attachedTo === undefined || service.standalone !== undefined) return service;
  const ports = getRequestedService(service).spec.EndpointSpec?.Ports ?? [];
  const bindings = ports.map(({ Protocol, TargetPort, PublishedPort = 0 }) => ({
    Protocol,
    TargetPort,
    PublishedPort,
  }));
  return { ...service, standalone: { bindings } };
}
