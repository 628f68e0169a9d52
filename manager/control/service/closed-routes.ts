import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import { getCoveringWildcard } from "../../../model/http/claims.ts";
import { isReservation } from "../../../model/http/reservation.ts";
import { RouteIndex } from "../../../model/http/route-index.ts";
import { hasUrl, listLabeledRoutes, listWeakenedUrls } from "../../../model/http/serving-route.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { toReservation } from "../../../model/stack/route-reservations.ts";
import type { Draft } from "../../store/draft.ts";
import { getRoutes, listHostSharers } from "../../store/routes.ts";
import { requireRow } from "../check.ts";
import type { Context } from "../context.ts";
import { removeService } from "./service.ts";

/*
 * `docker stack rm` removes services in any order, and its requests cannot carry a confirmation. If a public route would
 * get the protected URLs of a removed service, a reservation shows the maintenance page there.
 */

/** A stack revision needs no reservation here, because it removes services in a safe order. */
export function removeServiceAndCloseRoutes(
  draft: Draft,
  command: Command & { kind: "removeService" },
  context: Context,
): CommandResult {
  const service = requireRow(draft, "service", command.id);
  const result = removeService(draft, command, context);
  if (context.execute !== undefined || getRoutes(service).length === 0) return result;
  const warnings = reserveExposedUrls(draft, service, context);
  removeUnneededReservations(draft, service.spec.Labels[stackLabel], context);
  return { ...result, warnings: [...result.warnings, ...warnings] };
}

function reserveExposedUrls(draft: Draft, removed: Service, context: Context): readonly string[] {
  const own = listLabeledRoutes(removed.spec.Labels);
  const weakened = listWeakenedUrls(own, [], listHostSharers(draft, removed).flatMap(listLabeledRoutes));
  const exposed = own.filter((each) => weakened.some(({ source }) => source === each));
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

/** Removes the reservations whose URLs have a route again, or have no route that could get their requests. */
export function removeUnneededReservations(draft: Draft, stack: string | undefined, context: Context): void {
  if (context.execute !== undefined) return;
  const routed = draft.find("service", "trait", "routed").filter(({ spec }) => spec.Labels[stackLabel] === stack);
  // The reservations of a deploy have networks, and that deploy removes them.
  const reservations = routed.filter(
    (each) => isReservation(each.spec) && (getRequestedService(each).spec.TaskTemplate.Networks ?? []).length === 0,
  );
  if (reservations.length === 0) return;
  const index = new RouteIndex(
    routed.flatMap(({ spec }) => (isReservation(spec) ? [] : listLabeledRoutes(spec.Labels))),
  );
  for (const reservation of reservations) {
    const isNeeded = getRoutes(reservation).some((route) =>
      [...index.listUrls(route)].some(({ host, path }) => {
        // The route of an exact host inherits from a wildcard, and so does not replace it.
        const own = route.hosts.includes(host) ? host : (getCoveringWildcard(host) ?? host);
        const isReplaced = index.listMatches(own, route.path).some((other) => hasUrl(other.route, own, route.path));
        return !isReplaced && index.find(host, path) !== undefined;
      }),
    );
    if (!isNeeded) removeService(draft, { kind: "removeService", id: reservation.id }, context);
  }
}
