import { isDeepStrictEqual } from "node:util";
import type { Service, ServiceUpdateResponse } from "../../model/api/responses.ts";
import { type Api, ApiFailure } from "../api/client.ts";
import type { ServiceSpec } from "../api/service-spec.ts";
import { CliFailure } from "../failure.ts";
import { quoted } from "../text/visible.ts";

interface SendOptions {
  readonly query?: Readonly<Record<string, string | undefined>>;
  readonly auth?: string | undefined;
}

interface Sent {
  /** The service as it was before the update. */
  readonly before: Service;
  readonly warnings: readonly string[];
  /** The pinned image that the service keeps, because the tag could not be resolved. */
  readonly keptImage: string | undefined;
}

/**
 * Updates the spec of a service that was read earlier. Retries if only the version changed, for example because a
 * rolling update finished. Fails if another client changed the spec.
 */
export async function sendSpec(api: Api, read: Service, spec: ServiceSpec, options: SendOptions = {}): Promise<Sent> {
  const { query, auth } = options;
  try {
    const answer = await api.post<ServiceUpdateResponse>(`/services/${read.ID}/update`, {
      query: { version: String(read.Version.Index), ...query },
      body: spec,
      headers: auth === undefined ? {} : { "x-registry-auth": auth },
    });
    return { before: read, warnings: (answer?.Warnings ?? []).map(quoted), keptImage: answer?.KeptImage };
  } catch (error) {
    if (!(error instanceof ApiFailure) || !error.reason.includes("update out of sequence")) throw error;
    const now = await api.get<Service>(`/services/${read.ID}`);
    if (now.Version.Index === read.Version.Index) throw error;
    if (!isAsRead(now.Spec, read.Spec)) throw changedMeanwhile(now);
    // Keep the autoscaler's replica count, unless this update changes it.
    const isScaled = !isDeepStrictEqual(spec.Mode, read.Spec.Mode);
    return await sendSpec(api, now, isScaled ? spec : { ...spec, Mode: now.Spec.Mode }, options);
  }
}

/** Whether the spec is unchanged since it was read. Ignores the replica count of an autoscaled service. */
function isAsRead(now: ServiceSpec, read: ServiceSpec): boolean {
  const isAutoscaled = read.Labels?.["skein.autoscale"] !== undefined;
  return isDeepStrictEqual(isAutoscaled ? { ...now, Mode: read.Mode } : now, read);
}

function changedMeanwhile({ Spec: { Name } }: Service): CliFailure {
  return new CliFailure(
    `service ${Name} was modified concurrently by another client or a rollback, so this update was not applied. ` +
      `For details, run: skein service history ${Name}`,
  );
}
