import { assert } from "../../../base/assert.ts";

interface Pattern {
  readonly method: string;
  /** A pattern such as "/services/:id/logs". A trailing "*" matches the rest of the path. */
  readonly path: string;
}

interface RouteMatch<Route> {
  readonly route: Route;
  readonly params: Readonly<Record<string, string>>;
}

/**
 * Finds the first route that matches a method and path. Routes with literal segments must be listed before routes with
 * parameters.
 */
export type RouteMatcher<Route> = (method: string, path: string) => RouteMatch<Route> | undefined;

/** Groups the routes by method and first segment, because the matcher runs several times for every request. */
export function createMatcher<Route extends Pattern>(routes: readonly Route[]): RouteMatcher<Route> {
  const patterns = routes.map((route) => ({ route, patternSegments: route.path.split("/") }));
  for (const { route } of patterns) assert(/^\/[^:*]/.test(route.path), "a route's path starts with a literal segment");
  const groups = Map.groupBy(patterns, ({ route, patternSegments }) => `${route.method} ${patternSegments[1]}`);
  return (method, path) => {
    const segments = path.split("/");
    for (const { route, patternSegments } of groups.get(`${method} ${segments[1]}`) ?? []) {
      if (matchesPattern(patternSegments, segments)) return { route, params: extractParams(patternSegments, segments) };
    }
    return undefined;
  };
}

function matchesPattern(patternSegments: readonly string[], segments: readonly string[]): boolean {
  const hasWildcard = patternSegments.at(-1) === "*";
  if (hasWildcard ? segments.length < patternSegments.length : segments.length !== patternSegments.length) return false;
  return patternSegments.every((patternSegment, at) => {
    if (patternSegment === "*") return true;
    return patternSegment.startsWith(":") ? segments[at] !== "" : patternSegment === segments[at];
  });
}

function extractParams(patternSegments: readonly string[], segments: readonly string[]): Record<string, string> {
  const params: Record<string, string> = {};
  for (const [at, patternSegment] of patternSegments.entries()) {
    if (patternSegment === "*") params["*"] = segments.slice(at).join("/");
    else if (patternSegment.startsWith(":")) params[patternSegment.slice(1)] = decodeSegment(segments[at] ?? "");
  }
  return params;
}

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment; // Return a segment with invalid percent-encoding unchanged. The later lookup will then find nothing.
  }
}
