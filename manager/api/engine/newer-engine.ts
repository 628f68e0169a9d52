import { parseFilters } from "../filters.ts";
import { splitUrl } from "../http/api-version.ts";

/** From this API version on, volume prune skips named volumes unless `all` is set. */
const anonymousPruneMinor = 42;

/**
 * Translates a client's URL (without version prefix) for an engine whose oldest API version is newer than the client's.
 * Only volume prune needs a change.
 */
export function translateForNewerEngine(
  url: string,
  { clientMinor, engineMinor }: { readonly clientMinor: number; readonly engineMinor: number },
): string {
  const { path, query } = splitUrl(url);
  if (path !== "/volumes/prune" || clientMinor >= anonymousPruneMinor || engineMinor < anonymousPruneMinor) return url;
  const filters = Object.fromEntries(parseFilters(new URLSearchParams(query).get("filters") ?? ""));
  return `${path}?${new URLSearchParams({ filters: JSON.stringify({ ...filters, all: ["true"] }) })}`;
}
