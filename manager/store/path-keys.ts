import type { HttpRoute } from "../../model/http/route.ts";

/* Index keys that find the routes above and below a path. The proxy ignores case, and matches whole segments. */

/** Returns the keys under which the route is indexed. */
export function listPathKeys({ path }: HttpRoute): readonly string[] {
  return [
    getPathKey(path),
    ...listPrefixes(path)
      .slice(0, -1)
      .map((prefix) => `below ${prefix}`),
  ];
}

/** Returns the key of the routes that have exactly this path. */
export function getPathKey(path: string): string {
  return `at ${listPrefixes(path).at(-1)}`;
}

/** Returns the keys of all routes whose path contains this route's path, or is within that path. */
export function listOverlapKeys({ path }: HttpRoute): readonly string[] {
  const prefixes = listPrefixes(path);
  return [...prefixes.map((prefix) => `at ${prefix}`), `below ${prefixes.at(-1)}`];
}

/** For "/a/b", returns "/", "/a/" and "/a/b/". */
function listPrefixes(path: string): readonly string[] {
  const full = path === "/" ? path : `${path.toLowerCase()}/`;
  return [...full.matchAll(/\//g)].map(({ index }) => full.slice(0, index + 1));
}
