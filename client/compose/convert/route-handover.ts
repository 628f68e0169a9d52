import {
  findLabeledRoute,
  findServingRoute,
  hasUrl,
  isLessRestricted,
  listAccessKeys,
  listLabeledRoutes,
} from "../../../model/http/serving-route.ts";
import type { Compose } from "../schema/compose-file.ts";
import { toServiceSpec } from "./service-spec.ts";

interface NamedLabels {
  readonly Name: string;
  readonly Labels: Readonly<Record<string, string>>;
}

/** A protected URL that a deploy moves to another service. */
export interface Handover {
  readonly url: string;
  readonly from: string;
  readonly to: string;
}

/**
 * Returns the handovers during which the URL must always have its own route. Its requests would otherwise match a
 * shorter prefix or a wildcard that does not restrict them.
 */
export function listHandovers(stack: string, compose: Compose, existing: readonly NamedLabels[]): readonly Handover[] {
  const listRoutes = ({ Name: name, Labels }: NamedLabels) =>
    listLabeledRoutes(Labels).map((route) => ({ ...route, name }));
  const before = existing.flatMap(listRoutes);
  const protectedRoutes = before.filter((route) => listAccessKeys(route).length > 0);
  if (protectedRoutes.length === 0) return [];
  const after = Object.keys(compose.services ?? {}).flatMap((key) =>
    listRoutes(toServiceSpec(stack, key, compose, { secrets: [], configs: [] })),
  );
  return protectedRoutes.flatMap((source) =>
    source.route.hosts.flatMap((host) => {
      const { path } = source.route;
      const successor = findLabeledRoute(after, host, path);
      if (successor === undefined || successor.name === source.name || listAccessKeys(successor).length === 0)
        return [];
      const hasWeakerFallback = [...before, ...after].some(
        (other) =>
          other !== successor &&
          !hasUrl(other.route, host, path) &&
          findServingRoute([other.route], host, path) !== undefined &&
          isLessRestricted(other, source),
      );
      return hasWeakerFallback ? [{ url: host + path, from: source.name, to: successor.name }] : [];
    }),
  );
}
