import { accessKeys, getRouteLabel, parseStoredRoutes } from "../../model/http/route.ts";
import type { Service } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";

/**
 * Adds the service's `keptOpenLabels` to a spec that lacks them. No compose file has these labels, so the next deploy
 * would otherwise close a webhook. A label is kept only while its route has the same path and no new host.
 */
export function withKeptOpenLabels(spec: ServiceSpec, service: Service | undefined): ServiceSpec {
  if (service?.keptOpenLabels === undefined) return spec;
  const { keptOpenLabels, spec: current } = service;
  const kept = parseStoredRoutes(spec.Labels)
    .filter(({ name, path, hosts }) =>
      parseStoredRoutes(current.Labels).some(
        (old) => old.name === name && old.path === path && hosts.every((host) => old.hosts.includes(host)),
      ),
    )
    .flatMap(({ name }) => accessKeys.map((key) => getRouteLabel(name, key)))
    .filter((label) => keptOpenLabels.includes(label) && current.Labels[label] === "off" && !(label in spec.Labels));
  if (kept.length === 0) return spec;
  return { ...spec, Labels: { ...spec.Labels, ...Object.fromEntries(kept.map((label) => [label, "off"])) } };
}
