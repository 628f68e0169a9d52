import { parseStoredRoutes } from "../../model/http/route.ts";
import { getRouteUrls } from "../../model/http/route-url.ts";

type Labels = Readonly<Record<string, string>>;

/** Returns a line for each URL of a service. It needs no request, so it also works while a certificate is pending. */
export function formatRouteUrls(service: string, labels: Labels): readonly string[] {
  return parseStoredRoutes(labels)
    .flatMap(getRouteUrls)
    .map((url) => `Route ${url} -> ${service}`);
}
