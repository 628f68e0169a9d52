import { InheritedAccess } from "../../../model/http/inherited-access.ts";
import { accessKeys, getRouteLabel, parseStoredRoutes } from "../../../model/http/route.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import type { IndexedView } from "../../store/reads.ts";
import { getRoutes } from "../../store/routes.ts";

/**
 * Sets `inherit` on exactly those access keys that a preview takes from its parent. The proxy closes such a route if the
 * parent drops the protection, so production can change its wildcard without opening a preview or waiting for it.
 */
export function markParentAccess(
  view: IndexedView,
  parent: string,
  specs: readonly ServiceSpec[],
): readonly ServiceSpec[] {
  const routed = view.find("service", "stack", parent).filter((service) => getRoutes(service).length > 0);
  const access = new InheritedAccess([...routed.map(({ spec }) => spec), ...specs]);
  return specs.map((spec) => {
    const Labels = { ...spec.Labels };
    for (const route of parseStoredRoutes(spec.Labels)) {
      const groups = access.list(spec, route);
      for (const key of accessKeys) {
        const label = getRouteLabel(route.name, key);
        if (groups.some(({ sources }) => sources.get(key)?.labels[stackLabel] === parent)) Labels[label] = "inherit";
        else if (Labels[label] === "inherit") delete Labels[label];
      }
    }
    return { ...spec, Labels };
  });
}
