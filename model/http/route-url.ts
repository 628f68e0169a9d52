import type { HttpRoute } from "./route.ts";

/** Returns the URL of each host of a route. */
export function getRouteUrls({ hosts, path, tls }: HttpRoute): readonly string[] {
  return hosts.map((host) => `${tls.kind === "off" ? "http" : "https"}://${host}${path === "/" ? "" : path}`);
}
