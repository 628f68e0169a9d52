import type { RouteSummary } from "../../model/api/route-responses.ts";

/** Returns a route's options as "key: value" lines. Each header gets its own line. */
export function listRouteOptions({ RedirectFrom, Options = {} }: RouteSummary): readonly string[] {
  return Object.entries({ "redirect-from": RedirectFrom.join(), ...Options }).flatMap(([key, value]) =>
    value.split("\n").flatMap((line) => (line.trim() === "" ? [] : `${key}: ${line}`)),
  );
}
