import type { ReactNode } from "react";
import { wouldOnlyResumeUpdate } from "../../../../../client/service/spec/send.ts";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { Service } from "../../../../../model/api/responses.ts";
import type { ServiceSpec } from "../../../../../model/service/spec.ts";
import { callApi } from "../../data/api.ts";
import { sendChange } from "../../data/refresh.ts";

/** Applies a change to the service's current spec, and shows the managers' warnings. */
export async function updateService(
  id: string,
  change: (spec: ServiceSpec) => Partial<ServiceSpec>,
  signal: AbortSignal,
): Promise<void> {
  const service = await callApi<Service>(`/services/${id}`, { signal });
  const body = { ...service.Spec, ...change(service.Spec) };
  if (wouldOnlyResumeUpdate(service, body)) return;
  await sendChange(`/services/${id}/update?version=${service.Version.Index}`, { body, signal });
}

/**
 * Whether a failure paused the update. Returns false for an update that is waiting for a release command or a
 * promotion. Such an update is also reported as paused, but a spec change does not resume it.
 */
export function isUpdatePaused({ update }: LiveService): boolean {
  return update?.state === "paused" && update.hold === undefined;
}

/** Explains how a change to a label or the replica count affects a paused update. */
export function PausedUpdateWarning({ service }: { readonly service: LiveService }): ReactNode {
  return (
    isUpdatePaused(service) && (
      <p className="error warning">
        The update of {service.name} is paused because a task failed. If the new tasks have recovered, changing a value
        here resumes the update. Otherwise it stays paused, unless you scale the service to zero. To return to the
        previous version, roll the update back first.
      </p>
    )
  );
}
