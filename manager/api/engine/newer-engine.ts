import { parseFilters } from "../filters.ts";
import { splitUrl } from "../http/api-version.ts";

/** From this API version on, volume prune skips named volumes unless `all` is set. */
const anonymousVolumePruneApiMinor = 42;

/**
 * Translates a client's URL (without the version prefix) for an engine that no longer supports the client's API
 * version. Only the URL of a volume prune request has to be changed.
 */
export function translateForNewerEngine(
  url: string,
  { clientMinor, engineMinor }: { readonly clientMinor: number; readonly engineMinor: number },
): string {
  const { path, query } = splitUrl(url);
  if (
    path !== "/volumes/prune" ||
    clientMinor >= anonymousVolumePruneApiMinor ||
    engineMinor < anonymousVolumePruneApiMinor
  )
    return url;
  const filters = Object.fromEntries(parseFilters(new URLSearchParams(query).get("filters") ?? ""));
  return `${path}?${new URLSearchParams({ filters: JSON.stringify({ ...filters, all: ["true"] }) })}`;
}
