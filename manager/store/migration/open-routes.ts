import { getInheritedAccess } from "../../../model/http/inherited-access.ts";
import { getRouteLabel } from "../../../model/http/route.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { getRoutes } from "../routes.ts";
import type { StateMigration } from "./migration.ts";

/** Routes of format 1 inherited nothing, so a path such as a webhook's gets `off` for each restriction above it. */
export const keepOpenRoutes: StateMigration = (draft) => {
  const services = [...draft.services()];
  const access = getInheritedAccess(services);
  for (const service of services) {
    const labels = getRoutes(service).flatMap((route) =>
      access
        .list(service.spec, route)
        .flatMap(({ sources }) => [...sources.keys()].map((key) => getRouteLabel(route.name, key))),
    );
    if (labels.length === 0) continue;
    const stored = getRequestedService(service);
    const Labels = { ...stored.spec.Labels, ...Object.fromEntries(labels.map((label) => [label, "off"])) };
    draft.put("service", { ...stored, spec: { ...stored.spec, Labels }, keptOpenLabels: [...new Set(labels)] });
  }
};
