import type { RouteSummary } from "../../../../../model/api/route-responses.ts";
import type { ServiceRow } from "../../data/derive.ts";
import { type FetchState, useFetch } from "../../data/use-fetch.ts";

/** Fetches the routes in order to show their URLs. Refetches only when a service with routes changes. */
export function useRoutes(rows: readonly ServiceRow[]): FetchState<readonly RouteSummary[]> {
  const version = rows.flatMap(({ service }) => (service.hasRoutes ? [service.id + service.updatedAt] : [])).join();
  return useFetch("/skein/v1/routes", version);
}
