import { parseStoredRoutes } from "../../../model/http/route.ts";
import { getRouteUrls } from "../../../model/http/route-url.ts";
import { formatRouteUrl } from "../../service/urls.ts";
import type { Compose } from "../schema/compose-file.ts";
import { toServiceSpec } from "./service-spec.ts";

/** Returns a line for each URL of a stack. */
export function formatStackUrls(stack: string, compose: Compose): readonly string[] {
  return Object.keys(compose.services ?? {}).flatMap((key) => {
    const { Name, Labels } = toServiceSpec(stack, key, compose, { secrets: [], configs: [] });
    return parseStoredRoutes(Labels)
      .flatMap(getRouteUrls)
      .map((url) => formatRouteUrl(url, Name));
  });
}
