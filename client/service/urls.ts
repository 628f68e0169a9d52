import type { Api } from "../api/api.ts";
import { encodeFilters } from "../api/filters.ts";

/** Returns a line for each URL of a service. Sends no request for a service without route labels. */
export async function fetchServiceUrls(api: Api, id: string, labels: object): Promise<readonly string[]> {
  if (!hasRouteLabels(labels)) return [];
  const filters = encodeFilters([], { service: [id] });
  const routes = await api.get("/skein/v1/routes", { filters });
  return routes.flatMap(({ URLs, ServiceName }) => URLs.map((url) => `Route ${url} -> ${ServiceName}`));
}

export function hasRouteLabels(labels: object = {}): boolean {
  return Object.keys(labels).some((label) => label.startsWith("skein.http."));
}
