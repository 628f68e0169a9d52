import { invalid } from "../../base/error.ts";
import { getQuotaOwner } from "../../model/http/quota.ts";
import { getAllHosts, type HttpRoute } from "../../model/http/route.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import type { Service } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import type { IndexedView } from "./reads.ts";

interface RouteLimit {
  readonly subject: string;
  readonly max: number;
  readonly list: (route: HttpRoute) => readonly string[];
  readonly fix: string;
}

/** All stacks share the proxies, which load a certificate for each host and run a process for each password file. */
const limits: readonly RouteLimit[] = [
  {
    subject: "host names (labels skein.http.host and skein.http.redirect-from)",
    max: 1_000,
    list: getAllHosts,
    fix: "remove host names, or replace them with a wildcard such as *.example.com",
  },
  {
    subject: "password secrets (label skein.http.auth)",
    max: 32,
    list: ({ authSecretName }) => (authSecretName === undefined ? [] : [authSecretName]),
    fix: "use the same secret for several routes",
  },
];

/**
 * Throws if the spec takes its stack beyond a limit. A stack that 0.1 stored with more than the limit can
 * still be updated, but cannot grow.
 */
export function requireRoutesWithinLimits(view: IndexedView, spec: ServiceSpec, own: Service | undefined): void {
  const { routes } = getServiceSettings(spec);
  if (routes.length === 0) return;
  const owner = getQuotaOwner(spec);
  const services = view.find("service", "trait", "routed").filter((service) => getQuotaOwner(service.spec) === owner);
  const getRoutes = (service: Service): readonly HttpRoute[] => getServiceSettings(service.spec).routes;
  const before = services.flatMap(getRoutes);
  const after = [...services.filter(({ id }) => id !== own?.id).flatMap(getRoutes), ...routes];
  for (const { subject, max, list, fix } of limits) {
    const count = new Set(after.flatMap(list)).size;
    if (count > max && count > new Set(before.flatMap(list)).size)
      throw invalid(`the routes of ${owner} would have ${count} ${subject}, but the limit is ${max}; ${fix}`);
  }
}
