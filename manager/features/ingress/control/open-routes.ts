import type { Labels } from "../../../../model/cluster/meta.ts";
import { getRouteLabel } from "../../../../model/http/route.ts";
import { RouteIndex } from "../../../../model/http/route-index.ts";
import {
  isProtected,
  type LabeledRoute,
  listAccessLabels,
  listLabeledRoutes,
} from "../../../../model/http/serving-route.ts";
import type { Service } from "../../../../model/service/service.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import type { Draft } from "../../../store/draft.ts";
import { listUrlSharers } from "../../../store/routes.ts";

/**
 * Routes inherit nothing, so a route that only raises a limit for one path also opens that path of a protected site. An
 * open path can be intended, as for a webhook, so only the change that creates it gets a warning.
 */
export function listOpenRouteWarnings(
  draft: Draft,
  spec: ServiceSpec,
  service: Service | undefined,
): readonly string[] {
  const others = listUrlSharers(draft, service, spec).flatMap(listLabeledRoutes);
  const describe = (labels: Labels): readonly string[] =>
    describeOpenRoutes(draft, spec.Name, listLabeledRoutes(labels), others);
  const warnings = describe(spec.Labels);
  const known = new Set(warnings.length === 0 ? [] : describe(service?.spec.Labels ?? {}));
  return warnings.filter((warning) => !known.has(warning));
}

function describeOpenRoutes(
  draft: Draft,
  ownName: string,
  own: readonly LabeledRoute[],
  others: readonly LabeledRoute[],
): readonly string[] {
  const all = [...own, ...others];
  if (!all.some(isProtected)) return [];
  const index = new RouteIndex(all);
  const belongsTo = (inner: LabeledRoute, name = ""): boolean =>
    name === ownName ? own.includes(inner) : draft.serviceByName(name)?.spec.Labels === inner.labels;
  const listMissingKeys = (inner: LabeledRoute, outer: LabeledRoute): readonly string[] =>
    listAccessLabels(outer.labels, outer.route.name)
      .map(([key]) => key)
      .filter((key) => inner.labels[getRouteLabel(inner.route.name, key)] === undefined)
      // The sign-in pages cannot require a session.
      .filter(
        (key) =>
          key !== "forward-auth" ||
          !belongsTo(inner, outer.route.options?.forwardAuth?.serviceName) ||
          inner.labels === outer.labels,
      );
  // Only pairs with one of the service's own routes are reported.
  const candidates = new Set([
    ...own,
    ...own
      .filter(isProtected)
      .flatMap((outer) =>
        index.listBelow(outer.route.path).filter((inner) => listMissingKeys(inner, outer).length > 0),
      ),
  ]);
  return [...candidates].flatMap((inner) => {
    const { hosts, path, maintenance } = inner.route;
    if (path === "/" || maintenance !== undefined) return [];
    const parentPath = path.slice(0, path.lastIndexOf("/"));
    for (const [outer, [host]] of Map.groupBy(hosts, (each) => index.find(each, parentPath))) {
      if (outer === undefined || !(own.includes(inner) || own.includes(outer))) continue;
      const keys = listMissingKeys(inner, outer).join(" and ");
      if (keys === "") continue;
      return [
        `${host}${path} is not protected by ${keys} of ${host}${outer.route.path}, because routes inherit no options: unless this is intended, set ${keys} on the route for ${path} too`,
      ];
    }
    return [];
  });
}
