import type { Service, Task } from "../../model/api/responses.ts";
import type { Api } from "../api/client.ts";
import { encodeFilters } from "../api/filters.ts";
import { computeConvergence } from "../service/convergence.ts";

/** Whether the service is an unscheduled job with a failed task that its restart policy will not retry. */
export async function hasFailedRun(api: Api, service: Service): Promise<boolean> {
  if (service.JobStatus === undefined || service.Spec.Labels["skein.schedule"] !== undefined) return false;
  const tasks = await api.get<readonly Task[]>("/tasks", { filters: encodeFilters([], { service: [service.ID] }) });
  return computeConvergence({ target: { id: service.ID }, service, tasks, nodes: [] }).slots.some(
    ({ hasFailedPermanently: hasFailed }) => hasFailed,
  );
}
