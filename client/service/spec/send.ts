import type { Service, ServiceUpdateResponse } from "../../../model/api/responses.ts";
import { type Api, ApiError } from "../../api/api.ts";
import type { ServiceSpec } from "../../api/service-spec.ts";
import { isDeepEqual } from "../../equal.ts";
import { CliError } from "../../error.ts";
import { indentContinuationLines } from "../../text/escape.ts";

interface SendOptions {
  readonly query?: Readonly<Record<string, string | undefined>>;
  readonly auth?: string | undefined;
}

interface UpdateResult {
  /** The service as it was before the update. */
  readonly before: Service;
  readonly warnings: readonly string[];
  /** Set if the tag could not be resolved. The service then keeps this pinned image. */
  readonly keptImage: string | undefined;
}

/**
 * Sends a new spec for a service that was read earlier. Retries the update if the service's version has changed but its
 * spec is the same, which happens when a rolling update finishes, for example. Fails if another client has changed the
 * spec.
 */
export async function sendSpec(
  api: Api,
  original: Service,
  spec: ServiceSpec,
  options: SendOptions = {},
): Promise<UpdateResult> {
  const { query, auth } = options;
  try {
    const response = await api.post<ServiceUpdateResponse>(`/services/${original.ID}/update`, {
      query: { version: String(original.Version.Index), ...query },
      body: spec,
      headers: auth === undefined ? {} : { "x-registry-auth": auth },
    });
    return {
      before: original,
      warnings: (response?.Warnings ?? []).map(indentContinuationLines),
      keptImage: response?.KeptImage,
    };
  } catch (error) {
    if (!(error instanceof ApiError) || !error.reason.includes("update out of sequence")) throw error;
    const current = await api.get<Service>(`/services/${original.ID}`);
    if (current.Version.Index === original.Version.Index) throw error;
    if (!isSpecUnchanged(current.Spec, original.Spec)) throw createConcurrentUpdateError(current);
    // Keep the autoscaler's replica count, unless this update changes it.
    const changesReplicaCount = !isDeepEqual(spec.Mode, original.Spec.Mode);
    return await sendSpec(api, current, changesReplicaCount ? spec : { ...spec, Mode: current.Spec.Mode }, options);
  }
}

/** Whether sending this spec would change nothing, except that it would retry an update that a failure has paused. */
export function wouldOnlyResumeUpdate({ Spec, UpdateStatus }: Service, spec: ServiceSpec): boolean {
  return UpdateStatus?.State.endsWith("paused") === true && UpdateStatus.Phase === undefined && isDeepEqual(Spec, spec);
}

/** Whether the spec is unchanged since it was read. Ignores the replica count of an autoscaled service. */
function isSpecUnchanged(current: ServiceSpec, original: ServiceSpec): boolean {
  const isAutoscaled = original.Labels?.["skein.autoscale"] !== undefined;
  return isDeepEqual(isAutoscaled ? { ...current, Mode: original.Mode } : current, original);
}

function createConcurrentUpdateError({ Spec: { Name } }: Service): CliError {
  return new CliError(
    `service ${Name} was modified concurrently by another client or a rollback, so this update was not applied. ` +
      `For details, run: skein service history ${Name}`,
  );
}
