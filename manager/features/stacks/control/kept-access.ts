import { getRouteLabel, routeKeys } from "../../../../model/http/route.ts";
import { listLabeledRoutes, listWeakenedUrls } from "../../../../model/http/serving-route.ts";
import { describeKeptSettings, keepAccess } from "../../../../model/service/kept-settings.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";

/**
 * A rollback can remove a protected route, whose URLs a route of another service then serves. Adds the restrictions to
 * that service's entry in `specs`, and returns a sentence for each such service. The `others` do not change.
 */
export function keepStackAccess(
  specs: Map<string, ServiceSpec>,
  before: readonly ServiceSpec[],
  others: readonly ServiceSpec[],
): readonly string[] {
  const listRoutes = (all: readonly ServiceSpec[]) => all.flatMap(({ Labels }) => listLabeledRoutes(Labels));
  const names = new Map([...specs.values()].map(({ Labels, Name }) => [Labels, Name]));
  const weakened = listWeakenedUrls(listRoutes(before), listRoutes([...specs.values(), ...others]), []);
  return [...Map.groupBy(weakened, ({ source }) => source)].flatMap(([{ labels, route }, urls]) =>
    [...new Set(urls.map(({ fallback }) => names.get(fallback.labels) ?? ""))].flatMap((name) => {
      const target = specs.get(name);
      if (target === undefined) return [];
      // Routes of different services are unrelated, even if they have the same name.
      const source = routeKeys.flatMap((key) => {
        const value = labels[getRouteLabel(route.name, key)];
        return value === undefined ? [] : [[getRouteLabel("protected", key), value]];
      });
      const { spec, kept } = keepAccess(target, Object.fromEntries(source), []);
      specs.set(name, spec);
      return describeKeptSettings(name, kept);
    }),
  );
}
