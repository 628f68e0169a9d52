import type { View } from "../../../../model/cluster/view.ts";
import { listIngressNodes } from "../../../../model/http/ingress-node.ts";
import { duplicateRouteReason, type FailingRoute, type Rejection } from "../../../../model/http/node-status.ts";
import { getAllHosts, getRouteId, type HttpRoute } from "../../../../model/http/route.ts";
import { isDownOrLocked, type Node } from "../../../../model/node/node.ts";
import { getRoutes } from "../../../store/routes.ts";

export interface NodeRejection extends Rejection {
  readonly node: Node;
}

interface NodeFailure extends FailingRoute {
  readonly node: Node;
}

/** The proxy health reports of the ingress nodes. Nodes that are down are ignored, because their reports are stale. */
export class ProxyReports {
  readonly nodes: readonly Node[];
  /** The nodes on which the proxy does not run. */
  readonly failedNodes: readonly Node[];
  /** The nodes that are down or locked. Their proxies may still run, with the last configuration that they received. */
  readonly staleNodes: readonly Node[];
  readonly #rejections: ReadonlyMap<string, readonly NodeRejection[]>;
  readonly #failures: ReadonlyMap<string, readonly NodeFailure[]>;
  readonly #view: View;

  constructor(view: View) {
    this.#view = view;
    const all = listIngressNodes(view);
    this.nodes = all.filter((node) => !isDownOrLocked(node));
    this.staleNodes = all.filter(isDownOrLocked);
    this.failedNodes = this.nodes.filter((node) => node.description?.proxy?.error !== undefined);
    const rejections = this.nodes.flatMap((node) =>
      (node.description?.proxy?.rejections ?? []).map((rejection) => ({ ...rejection, node })),
    );
    this.#rejections = Map.groupBy(rejections, ({ kind, id }) => `${kind}/${id}`);
    const failures = this.nodes.flatMap((node) =>
      (node.description?.proxy?.failingRoutes ?? []).map((failure) => ({ ...failure, node })),
    );
    this.#failures = Map.groupBy(
      failures.sort((left, right) => left.since - right.since),
      ({ id }) => id,
    );
  }

  /** Whether at least one proxy runs and has accepted the route. */
  isServed(serviceId: string, route: HttpRoute): boolean {
    const rejectingNodes = this.listRejections(serviceId, route).map(({ node }) => node);
    return new Set([...this.failedNodes, ...rejectingNodes]).size < this.nodes.length;
  }

  /** Whether a proxy is still loading the route's users. */
  isLoadingUsers(serviceId: string, route: HttpRoute): boolean {
    if (route.authSecretName === undefined) return false;
    const id = getRouteId(serviceId, route);
    return this.nodes.some((node) => node.description?.proxy?.loadingRoutes?.includes(id) === true);
  }

  /** Returns the reports of the nodes on which most requests of this route fail, oldest first. */
  listFailures(serviceId: string, route: HttpRoute): readonly NodeFailure[] {
    return this.#failures.get(getRouteId(serviceId, route)) ?? [];
  }

  /** Returns the errors from nodes whose proxy rejected this route or a certificate for one of its hosts. */
  listRejections(serviceId: string, route: HttpRoute): readonly NodeRejection[] {
    if (this.#rejections.size === 0) return [];
    const hosts = route.tls.kind === "off" ? [] : getAllHosts(route);
    const id = getRouteId(serviceId, route);
    const keys = [`route/${id}`, `route/${id}/redirect`, ...hosts.map((host) => `certificate/${host}`)];
    const rejections = keys.flatMap((key) => this.#rejections.get(key) ?? []);
    const others = rejections.filter(({ reason }) => reason !== duplicateRouteReason);
    // A deploy ends by pruning the previous owner of a URL, and checks its routes before the nodes have reported again.
    return others.length < rejections.length && this.#hasRival(serviceId, route) ? rejections : others;
  }

  #hasRival(serviceId: string, route: HttpRoute): boolean {
    const [path, hosts] = [route.path.toLowerCase(), new Set(getAllHosts(route))];
    const isRival = (other: HttpRoute): boolean =>
      other.path.toLowerCase() === path && getAllHosts(other).some((host) => hosts.has(host));
    return [...this.#view.services()].some((other) => other.id !== serviceId && getRoutes(other).some(isRival));
  }
}
