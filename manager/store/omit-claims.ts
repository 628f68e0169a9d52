import { omit } from "../../base/collections.ts";
import type { Labels } from "../../model/cluster/meta.ts";
import type { HostClaim } from "../../model/http/claims.ts";
import { getRouteLabel, parseStoredRoutes, routeKeys } from "../../model/http/route.ts";

/** Returns the labels without these hosts and paths. A route that has no host left is removed. */
export function omitClaims(original: Labels, claims: readonly HostClaim[]): Labels {
  let labels = original;
  for (const { name, hosts, redirectFrom } of parseStoredRoutes(original)) {
    for (const [key, allHosts] of [
      ["redirect-from", redirectFrom],
      ["host", hosts],
    ] as const) {
      const label = getRouteLabel(name, key);
      const remaining = allHosts.filter(
        (host) => !claims.some((claim) => claim.label === label && claim.host === host),
      );
      if (remaining.length === allHosts.length) continue;
      const unused = key === "host" ? routeKeys.map((each) => getRouteLabel(name, each)) : [label];
      labels = remaining.length === 0 ? omit(labels, unused) : { ...labels, [label]: remaining.join() };
    }
  }
  return labels;
}
