import type { Pausable } from "../../../../base/pausable.ts";
import { getRouteLabel } from "../../../../model/http/route.ts";
import { isProtected, listLabeledRoutes } from "../../../../model/http/serving-route.ts";
import type { SharedSpec } from "../../../../model/service/service.ts";
import { invalid } from "../../../../model/shared/error.ts";
import { listRouteConflicts } from "../../../store/routes.ts";
import type { Transition } from "../warnings/transition.ts";

/** Throws if the proxies would reject a new route after the last step. Each single step tolerates that. */
export function* rejectRouteConflicts(
  { after: view, changed }: Transition,
  unlisted: readonly string[],
): Pausable<void> {
  const leftovers = new Set(unlisted);
  for (const { name, before, after } of changed) {
    yield;
    if (after === undefined) continue;
    // A new service has no claims yet, but must not conflict with its own final row.
    const own = before ?? { ...after, spec: { ...after.spec, Labels: {} } };
    for (const conflict of listRouteConflicts(view, after.spec, own)) {
      const holder = / service (\S+);/.exec(conflict)?.[1] ?? "";
      const leftover = leftovers.has(holder) ? view.serviceByName(holder)?.spec : undefined;
      if (leftover !== undefined && protectsUrl(after.spec, leftover, conflict)) continue;
      const fix =
        leftover === undefined ? "" : `, or deploy with --prune to remove ${holder}, which is not in the file`;
      throw invalid(`service ${name}: ${conflict}${fix}`);
    }
  }
}

/** The proxies prefer a protected route to an older public one. A rejection would leave the URL public. */
function protectsUrl(spec: SharedSpec, leftover: SharedSpec, conflict: string): boolean {
  const own = listLabeledRoutes(spec.Labels).find(({ route }) =>
    conflict.startsWith(`label ${getRouteLabel(route.name, "host")}:`),
  );
  if (own === undefined || !isProtected(own) || !conflict.includes("is already in use")) return false;
  return !listLabeledRoutes(leftover.Labels).some((other) => other.route.path === own.route.path && isProtected(other));
}
