import { getAuthServiceState } from "../../../../model/http/auth-service.ts";
import { getRouteLabel } from "../../../../model/http/route.ts";
import { describeMissingAuthRoute } from "../../../../model/http/route-options.ts";
import { getServiceSettings } from "../../../../model/labels/settings.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { invalid } from "../../../../model/shared/error.ts";
import type { Draft } from "../../../store/draft.ts";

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
