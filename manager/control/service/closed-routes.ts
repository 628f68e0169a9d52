import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import { RouteIndex, type RouteUrl } from "../../../model/http/route-index.ts";
import {
  hasUrl,
  isProtected,
  type LabeledRoute,
  listLabeledRoutes,
  listWeakenedUrls,
} from "../../../model/http/serving-route.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import type { Network } from "../../../model/network/network.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { toReservation } from "../../../model/stack/route-reservations.ts";
import type { Draft } from "../../store/draft.ts";
import { listPlaceholders, UnreservedRoutes } from "../../store/placeholders.ts";
import { getRoutes, listHostSharers } from "../../store/routes.ts";
import { requireRow } from "../check.ts";
import type { Context } from "../context.ts";
import { removeService } from "./service.ts";

/*
 * `docker stack rm` removes services in any order, and its requests cannot carry a confirmation. If a public route would
 * get the protected URLs of a removed service, a placeholder shows the maintenance page there.
 */

/** A stack revision needs no placeholder here, because it removes services in a safe order. */
export function removeServiceAndCloseRoutes(
  draft: Draft,
  command: Command & { kind: "removeService" },
  context: Context,
): CommandResult {
  const service = requireRow(draft, "service", command.id);
  const result = removeService(draft, command, context);
  if (context.execute !== undefined) return result;
  const warnings = getRoutes(service).length === 0 ? [] : reserveExposedUrls(draft, service, context);
  if (!(stackLabel in service.spec.Labels)) removeUnusedPlaceholders(draft, undefined, context);
  return { ...result, warnings: [...result.warnings, ...warnings] };
}

function reserveExposedUrls(draft: Draft, removed: Service, context: Context): readonly string[] {
  const own = listLabeledRoutes(removed.spec.Labels);
  const others = listHostSharers(draft, removed).flatMap(listLabeledRoutes);
  const weakened = new Set(listWeakenedUrls(own, [], others).map(({ source }) => source));
  const remaining = new RouteIndex(others);
  // `docker stack deploy --prune` may be about to create the public service that takes such a URL.
  const isVacant = ({ route }: LabeledRoute): boolean =>
    stackLabel in removed.spec.Labels && route.hosts.some((host) => remaining.find(host, route.path) === undefined);
  const exposed = own.filter((each) => weakened.has(each) || (isProtected(each) && isVacant(each)));
  if (exposed.length === 0) return [];
  const { spec: old } = getRequestedService(removed);
  const withoutNetworks = { ...old, TaskTemplate: { ...old.TaskTemplate, Networks: [] } };
  const spec = toReservation(withoutNetworks, exposed);
  const earlier = draft.serviceByName(spec.Name);
  if (earlier !== undefined) removeService(draft, { kind: "removeService", id: earlier.id }, context);
  const endpoint = { ports: [], virtualIps: [] };
  draft.put("service", { id: context.mint<"service">(), meta: newMeta(context.now), spec, specVersion: 1, endpoint });
  if (weakened.size === 0) return [];
  const urls = exposed.map(({ route }) => `${route.hosts[0]}${route.path}`).join(", ");
  return [`${urls} shows the maintenance page. To let a public route serve it, run: skein service rm ${spec.Name}`];
}

/**
 * Removes the placeholders that a route has replaced. The gate asks before a new public route replaces one, so only the
 * URLs that `spec` adds may do that. A stack revision has a step of its own for placeholders.
 */
export function removeReplacedPlaceholders(draft: Draft, spec: ServiceSpec, context: Context, before?: Service): void {
  const own = getServiceSettings(spec).routes;
  if (own.length === 0 || context.execute !== undefined) return;
  const isOwn = ({ host, path }: RouteUrl): boolean =>
    own.some((route) => hasUrl(route, host, path)) && !getRoutes(before).some((route) => hasUrl(route, host, path));
  removePlaceholders(
    draft,
    spec.Labels[stackLabel],
    context,
    (routes, each) => routes.replaces(each) && routes.listOpenUrls(each).every(isOwn),
  );
}

/** Removes the unused placeholders of a stack that has no network left, as at the end of `docker stack rm`. */
export function removeUnusedPlaceholders(draft: Draft, stack: string | undefined, context: Context): void {
  if (context.execute !== undefined) return;
  const isOwn = ({ spec, removedAt }: Network): boolean => removedAt === undefined && spec.Labels[stackLabel] === stack;
  const hasNetwork = (): boolean => stack !== undefined && [...draft.all("network")].some(isOwn);
  removePlaceholders(draft, stack, context, (routes, each) => !hasNetwork() && routes.isUnused(each));
}

function removePlaceholders(
  draft: Draft,
  stack: string | undefined,
  context: Context,
  isDone: (routes: UnreservedRoutes, placeholder: Service) => boolean,
): void {
  const placeholders = listPlaceholders(draft, stack);
  if (placeholders.length === 0) return;
  const routes = new UnreservedRoutes(draft, stack);
  for (const placeholder of placeholders)
    if (isDone(routes, placeholder)) removeService(draft, { kind: "removeService", id: placeholder.id }, context);
}
