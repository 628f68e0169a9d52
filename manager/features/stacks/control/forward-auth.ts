import { invalid, precondition } from "../../../../base/error.ts";
import { getAuthServiceState } from "../../../../model/http/auth-service.ts";
import { getRouteLabel } from "../../../../model/http/route.ts";
import { describeMissingAuthRoute } from "../../../../model/http/route-options.ts";
import { getServiceSettings } from "../../../../model/labels/settings.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { listAuthServices } from "../../../../model/stack/spec.ts";
import type { Draft } from "../../../store/draft.ts";
import { getRoutes } from "../../../store/routes.ts";

/* Keeps a revision from leaving routes without their authentication service, because such routes deny every request. */

/** Throws if a route would still name one of the pruned services. */
export function requireUnusedForAuth(
  draft: Draft,
  stack: string,
  specs: readonly ServiceSpec[],
  pruned: readonly string[],
): void {
  const replacedNames = new Set([...specs.map(({ Name }) => Name), ...pruned]);
  for (const name of pruned.filter((each) => getRoutes(draft.serviceByName(each)).length > 0)) {
    // A name without the stack's prefix remains in the file if only the service was renamed.
    const namesInFile = [name, name.slice(stack.length + 1)];
    const users = [
      ...specs.filter(({ Labels }) => listAuthServices(Labels).some((target) => namesInFile.includes(target))),
      ...draft
        .find("service", "trait", "routed")
        .map(({ spec }) => spec)
        .filter(({ Name, Labels }) => !replacedNames.has(Name) && listAuthServices(Labels).includes(name)),
    ];
    if (users.length === 0) continue;
    throw precondition(
      `failed to prune service ${name}: it is the forward-auth service of ${users.map(({ Name }) => Name).join(", ")}. ` +
        "Deploy without --prune, change forward-auth of those services, and then deploy with --prune",
    );
  }
}

/** Throws if a new `forward-auth` value has no target after the last step. Each single step tolerates that. */
export function requireAuthServices(outcome: Draft, specs: readonly ServiceSpec[]): void {
  for (const spec of specs) {
    for (const { name, options: { forwardAuth } = {} } of getServiceSettings(spec).routes) {
      const label = getRouteLabel(name, "forward-auth");
      const isNew = spec.Labels[label] !== outcome.base.serviceByName(spec.Name)?.spec.Labels[label];
      if (isNew && forwardAuth !== undefined && getAuthServiceState(outcome, forwardAuth) === "missing")
        throw invalid(`service ${spec.Name}: label ${label}: ${describeMissingAuthRoute(forwardAuth)}`);
    }
  }
}
