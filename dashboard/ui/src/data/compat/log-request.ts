import { isUnknownRouteMessage } from "../../../../../client/compat/routes.ts";
import { ApiResponseError, toResponseError } from "../api.ts";
import type { LogQuery } from "../log-stream.ts";
import { getAuthHeaders } from "../session.ts";

/** Uses Docker's route whenever that route is sufficient, because older managers have no other route. */
export async function requestLogs(query: LogQuery, params: URLSearchParams, signal: AbortSignal): Promise<Response> {
  const { path, service = "", search = "", includesRemoved = false } = query;
  const request = (url: string): Promise<Response> => fetch(`/api${url}`, { signal, headers: getAuthHeaders() });
  const needsSkeinRoute = includesRemoved || path.startsWith("/stacks/");
  if (needsSkeinRoute || search !== "") {
    const more = { services: service, grep: search, "ignore-case": "1", all: String(includesRemoved) };
    const response = await request(`/skein/v1${path}/logs?${params}&${new URLSearchParams(more)}`);
    if (response.ok) return response;
    const error = await toResponseError(response);
    if (!isUnknownRouteMessage(error.message)) throw error;
    if (needsSkeinRoute)
      throw new ApiResponseError(404, "A manager runs an older version of Skein, which cannot read these logs.");
  }
  return request(`${path}/logs?${params}`);
}
