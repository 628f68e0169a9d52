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
  removeUnusedPlaceholders(draft, service.spec.Labels[stackLabel], context);
  return { ...result, warnings: [...result.warnings, ...warnings] };
}

function reserveExposedUrls(draft: Draft, removed: Service, context: Context): readonly string[] {
  const own = listLabeledRoutes(removed.spec.Labels);
  const others = listHostSharers(draft, removed).flatMap(listLabeledRoutes);
  const sources = new Set([
    ...listWeakenedUrls(own, [], others).map(({ source }) => source),
    ...(isDeployed(draft, removed.spec.Labels[stackLabel]) ? listOrphanedPaths(own, others) : []),
  ]);
  const exposed = own.filter((each) => sources.has(each));
  if (exposed.length === 0) return [];
  const { spec: old } = getRequestedService(removed);
  const withoutNetworks = { ...old, TaskTemplate: { ...old.TaskTemplate, Networks: [] } };
  const spec = toReservation(withoutNetworks, exposed);
  const earlier = draft.serviceByName(spec.Name);
  if (earlier !== undefined) removeService(draft, { kind: "removeService", id: earlier.id }, context);
  const endpoint = { ports: [], virtualIps: [] };
  draft.put("service", { id: context.mint<"service">(), meta: newMeta(context.now), spec, specVersion: 1, endpoint });
  const urls = exposed.map(({ route }) => `${route.hosts[0]}${route.path}`).join(", ");
  return [`${urls} shows the maintenance page. To let a public route serve it, run: skein service rm ${spec.Name}`];
}

/** Returns the protected paths that no route covers, as when `--prune` has just removed a renamed public service. */
function listOrphanedPaths(own: readonly LabeledRoute[], others: readonly LabeledRoute[]): readonly LabeledRoute[] {
  const routes = new RouteIndex([...own.filter((each) => !isProtected(each) || each.route.path === "/"), ...others]);
  return own.filter(
    (each) => isProtected(each) && each.route.hosts.some((host) => routes.find(host, each.route.path) === undefined),
  );
}

/** `docker stack deploy --prune` can remove all services of a stack, but only `docker stack rm` removes its networks. */
function isDeployed(draft: Draft, stack: string | undefined): boolean {
  const isOwn = ({ spec, removedAt }: Network): boolean => removedAt === undefined && spec.Labels[stackLabel] === stack;
  return stack !== undefined && [...draft.all("network")].some(isOwn);
}

/**
 * Removes the placeholders that a route has replaced. The gate asks before a new service replaces one with a public
 * route, so only `created` may do that. A stack revision has a step of its own for placeholders.
 */
export function removeReplacedPlaceholders(draft: Draft, created: ServiceSpec, context: Context): void {
  const own = getServiceSettings(created).routes;
  if (own.length === 0 || context.execute !== undefined) return;
  const isOwn = ({ host, path }: RouteUrl): boolean => own.some((route) => hasUrl(route, host, path));
  removePlaceholders(
    draft,
    created.Labels[stackLabel],
    context,
    (routes, each) => routes.replaces(each) && routes.listOpenUrls(each).every(isOwn),
  );
}

/** Removes the placeholders of a stack that is being removed. */
export function removeUnusedPlaceholders(draft: Draft, stack: string | undefined, context: Context): void {
  if (context.execute !== undefined) return;
  removePlaceholders(
    draft,
    stack,
    context,
    (routes, each) => !isDeployed(draft, stack) && !routes.needs(each) && routes.listOpenUrls(each).length === 0,
  );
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
