import { getCoveringWildcard } from "../../model/http/claims.ts";
import { findAccessSources, indexAccessSettings } from "../../model/http/inherited-access.ts";
import { isReservation } from "../../model/http/reservation.ts";
import { hasHost, RouteIndex, type RouteUrl } from "../../model/http/route-index.ts";
import { hasUrl, type LabeledRoute, listLabeledRoutes } from "../../model/http/serving-route.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import { isPlaceholder } from "../../model/service/placeholder.ts";
import type { Service } from "../../model/service/service.ts";
import type { IndexedView } from "./reads.ts";
import { getRoutes } from "./routes.ts";

export function listPlaceholders(view: IndexedView, stack: string | undefined): readonly Service[] {
  return listRoutedServices(view, stack).filter(isPlaceholder);
}

/** Returns the placeholders among the services whose URLs no route would serve. A deploy in progress may still add one. */
export function selectUnusedPlaceholders(view: IndexedView, services: readonly Service[]): readonly Service[] {
  const stacks = Map.groupBy(services.filter(isPlaceholder), ({ spec }) => spec.Labels[stackLabel]);
  return [...stacks].flatMap(([stack, placeholders]) => {
    const revision = stack === undefined ? undefined : view.stack(stack)?.revisions.at(-1);
    if (revision !== undefined && revision.finishedAt === undefined) return [];
    const routes = new UnreservedRoutes(view, stack);
    return placeholders.filter((each) => routes.isUnused(each));
  });
}

export interface OpenUrl extends RouteUrl {
  readonly serving: LabeledRoute;
}

/** The routes of a stack without its reservations, which shows what would happen if a placeholder were removed. */
export class UnreservedRoutes {
  readonly #routes: RouteIndex<LabeledRoute>;
  readonly #settings: RouteIndex<LabeledRoute>;

  constructor(view: IndexedView, stack: string | undefined) {
    const routes = listRoutedServices(view, stack).flatMap(({ spec }) =>
      isReservation(spec) ? [] : listLabeledRoutes(spec.Labels),
    );
    [this.#routes, this.#settings] = [new RouteIndex(routes), indexAccessSettings(routes)];
  }

  /** Whether one of the placeholder's URLs has no route of its own, although another route could get its requests. */
  needs(placeholder: Service): boolean {
    return getRoutes(placeholder).some((route) =>
      [...this.#routes.listUrls(route)].some(({ host, path }) => {
        // The route of an exact host inherits from a wildcard, and so does not replace it.
        const own = hasHost(route, host) ? host : (getCoveringWildcard(host) ?? host);
        return !this.#hasUrl(own, route.path) && this.#routes.find(host, path) !== undefined;
      }),
    );
  }

  /** Whether the placeholder could be removed without opening or redirecting a URL. */
  isUnused(placeholder: Service): boolean {
    return !this.needs(placeholder) && this.listOpenUrls(placeholder).length === 0;
  }

  /** Whether each of the placeholder's URLs has a route of its own. */
  replaces(placeholder: Service): boolean {
    return getRoutes(placeholder).every(({ hosts, path }) => hosts.every((host) => this.#hasUrl(host, path)));
  }

  #hasUrl(host: string, path: string): boolean {
    return this.#routes.listMatches(host, path).some(({ route }) => hasUrl(route, host, path));
  }

  /** Returns the placeholder's URLs that a route would serve without any restriction. */
  listOpenUrls(placeholder: Service): readonly OpenUrl[] {
    return getRoutes(placeholder).flatMap(({ hosts, path }) =>
      hosts.flatMap((host) => {
        const serving = this.#routes.find(host, path);
        const isOpen = serving !== undefined && findAccessSources(this.#settings, serving, host).size === 0;
        return isOpen ? [{ host, path, serving }] : [];
      }),
    );
  }
}

function listRoutedServices(view: IndexedView, stack: string | undefined): readonly Service[] {
  return view.find("service", "trait", "routed").filter(({ spec }) => spec.Labels[stackLabel] === stack);
}
