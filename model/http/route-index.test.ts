import { expect, test } from "vitest";
import { findAccessSources } from "./inherited-access.ts";
import { RouteIndex } from "./route-index.ts";
import {
  findServingRoute,
  type LabeledRoute,
  listLabeledRoutes,
  listWeakenedUrls,
  listWeakenedUrlsPausably,
} from "./serving-route.ts";

const paths = ["/", "/a", "/A/b", "/ab"];
const urls = ["a.test", "b.test", "*.test", "a.other"].flatMap((host) =>
  [...paths, "/a/b/c"].map((path) => ({ host, path })),
);

function createRoute(host: string, path: string, allow?: string): readonly LabeledRoute[] {
  const settings = { host, path, port: "80", ...(allow !== undefined && { allow }) };
  return listLabeledRoutes(
    Object.fromEntries(Object.entries(settings).map(([key, value]) => [`skein.http.${key}`, value])),
  );
}

function listCandidates(allow?: string): readonly LabeledRoute[] {
  return ["a.test", "*.test", "a.test,b.test"].flatMap((host) =>
    paths.flatMap((path) => createRoute(host, path, allow)),
  );
}

const [protectedRoutes, publicRoutes] = [listCandidates("10.0.0.0/8"), listCandidates()];

test("selects the same route as a scan, and prefers a protected route to an equal one", () => {
  for (const first of publicRoutes)
    for (const second of protectedRoutes) {
      const index = new RouteIndex([first, second]);
      const expected = urls.map(({ host, path }) => findServingRoute([second.route, first.route], host, path));
      expect(urls.map(({ host, path }) => index.find(host, path)?.route)).toEqual(expected);
      expect(urls.map(({ host, path }) => index.listMatches(host, path)[0]?.route)).toEqual(expected);
    }
});

function isProtectedAt(index: RouteIndex<LabeledRoute>, entry: LabeledRoute, host: string): boolean {
  return findAccessSources(index, entry, host).size > 0;
}

test("reports a weakened URL exactly if a scan of all URLs finds one", () => {
  const check = (before: LabeledRoute[], after: LabeledRoute[], others: LabeledRoute[]): void => {
    const [old, updated] = [new RouteIndex([...before, ...others]), new RouteIndex([...after, ...others])];
    const isWeakened = urls.some(({ host, path }) => {
      const [source, fallback] = [old.find(host, path), updated.find(host, path)];
      if (source === undefined || fallback === undefined) return false;
      return isProtectedAt(old, source, host) && !isProtectedAt(updated, fallback, host);
    });
    expect(listWeakenedUrls(before, after, others).length > 0).toBe(isWeakened);
  };
  for (const guarded of protectedRoutes)
    for (const open of [...publicRoutes, ...listCandidates("off")]) {
      check([guarded], [open], []);
      check([guarded], [], [open]);
      check([], [open], [guarded]);
    }
});

test("can pause after the URLs of each protected route", () => {
  const pauses = [...listWeakenedUrlsPausably(protectedRoutes, publicRoutes, [])];
  expect(pauses).toHaveLength(protectedRoutes.length);
});
