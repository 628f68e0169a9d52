// Compatibility: stored data up to 0.2.

import { type HttpRoute, parseStoredRoutes } from "../http/route.ts";
import { getServiceSettings } from "../labels/settings.ts";
import { getRequestedService } from "../release/hold.ts";
import { withoutRetryHint } from "../release/transitions.ts";
import { bindAuthToRegistry, decodeCredentials } from "../service/registry-auth.ts";
import type { ConfiguredService, Service } from "../service/service.ts";
import type { ServiceSpec } from "../service/spec.ts";
import type { AutomaticRollback, UpdateFailure } from "../service/update-failure.ts";
import type { Task } from "../task/task.ts";

/**
 * Returns the failure that paused the service's update or rollback. Returns undefined if the update is only waiting for
 * its release command or canary promotion.
 */
export function getUpdateFailure({ updateStatus }: Service): UpdateFailure | undefined {
  if (updateStatus?.state !== "paused" && updateStatus?.state !== "rollback_paused") return undefined;
  const { hold, failure, message } = updateStatus;
  // A leader that runs an older version stores only the message, and not `failure`.
  if (hold === undefined) return failure ?? { cause: message };
  if (hold.phase !== "release_failed" && hold.phase !== "canary_failed") return undefined;
  const { releaseTaskId: taskId } = hold;
  return failure ?? { cause: withoutRetryHint(message), ...(taskId !== undefined && { taskId }) };
}

/** Returns the last automatic rollback if it should still be shown to users. */
export function getAutomaticRollback({ automaticRollback, specVersion }: Service): AutomaticRollback | undefined {
  // Check that the rollback record is still current. A leader that runs an older version does not remove the record
  // when the service is updated again.
  return automaticRollback?.restoredSpecVersion === specVersion ? automaticRollback : undefined;
}

/**
 * Whether this change makes the object exceed the limit. An older version may have stored an object that already
 * exceeds the limit. Such an object can still be changed, for example scaled down or drained.
 */
export function newlyExceedsLimit(maxBytes: number, bytes: number, storedBytes: number): boolean {
  return bytes > maxBytes && storedBytes <= maxBytes;
}

/**
 * Returns the result of `read`, or `fallback` if `read` throws. An older version may have stored an invalid spec. Such
 * a spec must not prevent a Raft entry from being applied, or a user from replacing the spec.
 */
export function tolerateInvalidSpec<Result>(read: () => Result, fallback: Result): Result {
  try {
    return read();
  } catch {
    return fallback;
  }
}

/** Compares two specs, and treats an invalid stored spec as different. */
export function compareSpecsSafely(
  isAlike: (before: ServiceSpec, after: ServiceSpec) => boolean,
  before: ServiceSpec,
  after: ServiceSpec,
): boolean {
  return tolerateInvalidSpec(() => isAlike(before, after), false);
}

/**
 * Returns the route ports of an outdated task if a leader that runs an older version has stored the update. Such a
 * leader does not record `olderRoutePorts`.
 */
export function inferRoutePorts(
  service: Service,
  task: Pick<Task, "specVersion" | "serviceLabels">,
): readonly HttpRoute[] {
  const { previousSpec, previousSpecVersion } = getRequestedService(service);
  return previousSpec !== undefined && task.specVersion === previousSpecVersion
    ? getServiceSettings(previousSpec).routes
    : parseStoredRoutes(task.serviceLabels);
}

/**
 * Older versions stored credentials without recording their registry. This function adds the registry, and must be
 * called before the service's spec changes.
 */
export function withRegistryBoundAuth(service: ConfiguredService): ConfiguredService {
  const { registryAuth, previousRegistryAuth, spec, previousSpec = spec } = service;
  const ensureBoundToRegistry = (auth: string, to: ServiceSpec): string =>
    decodeCredentials(auth)?.registry === undefined ? bindAuthToRegistry(auth, to) : auth;
  return {
    ...service,
    ...(registryAuth !== undefined && { registryAuth: ensureBoundToRegistry(registryAuth, spec) }),
    ...(previousRegistryAuth !== undefined && {
      previousRegistryAuth: ensureBoundToRegistry(previousRegistryAuth, previousSpec),
    }),
  };
}
