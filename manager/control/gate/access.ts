import { isInRange, parseIpRange } from "../../../base/ip/range.ts";
import { flatMapPausably, type Pausable } from "../../../base/pausable.ts";
import { type Loss, toLossName } from "../../../model/cluster/loss.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import { findAccessSources, indexAccessSettings } from "../../../model/http/inherited-access.ts";
import {
  hasUrl,
  type LabeledRoute,
  listLabeledRoutes,
  listWeakenedUrlsPausably,
} from "../../../model/http/serving-route.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { parsePublishOn, publishOnLabel } from "../../../model/labels/load-balancing.ts";
import type { Service } from "../../../model/service/service.ts";
import { listPlaceholders, type OpenUrl, UnreservedRoutes } from "../../store/placeholders.ts";
import { getRoutes, listUrlSharers } from "../../store/routes.ts";
import type { ServiceTransition, Transition } from "./transition.ts";

/** Lists the URLs and published ports that more clients can reach after the write. */
export function* listLostAccess(transition: Transition): Pausable<readonly Loss[]> {
  return [
    ...(yield* listOpenedRoutes(transition)),
    ...listReopenedUrls(transition),
    ...transition.changed.flatMap(listOpenedPorts),
  ];
}

/** Lists the URLs that a placeholder closed, and that become public. A placeholder does not record the restrictions. */
function listReopenedUrls({ before: view, after: outcome, services, changed }: Transition): readonly Loss[] {
  const routed = changed.flatMap(({ before, after }) =>
    after && getRoutes(after).length > 0 ? { before, after } : [],
  );
  const anyRouted = services.find(({ after }) => getRoutes(after).length > 0)?.after;
  if (anyRouted === undefined) return [];
  const stack = anyRouted.spec.Labels[stackLabel];
  const placeholders = listPlaceholders(view, stack);
  if (placeholders.length === 0) return [];
  const routes = new UnreservedRoutes(outcome, stack);
  const has = (service: Service | undefined, { host, path }: OpenUrl): boolean =>
    getRoutes(service).some((route) => hasUrl(route, host, path));
  return placeholders.flatMap((placeholder): readonly Loss[] => {
    const { Name } = placeholder.spec;
    const [first, ...more] = routes
      .listOpenUrls(placeholder)
      .filter(
        (url) =>
          !has(outcome.serviceByName(Name), url) ||
          routed.some(({ before, after }) => has(after, url) && !has(before, url)),
      );
    if (first === undefined) return [];
    const url = first.path === "/" ? first.host : first.host + first.path;
    const Service = routed.find(({ after }) => after.spec.Labels === first.serving.labels)?.after.spec.Name;
    const Message = `${describeOpening(Service, url, more.length)}, which the placeholder ${Name} has blocked since its protected service was removed: to keep the protection, set allow, auth or forward-auth on the route that serves it`;
    return [{ Kind: "access", Name: toLossName("access", url), ...(Service !== undefined && { Service }), Message }];
  });
}

function describeOpening(service: string | undefined, url: string, moreCount: number): string {
  return `${service === undefined ? "the change" : `service ${service}`} opens ${url}${moreCount === 0 ? "" : ` and ${moreCount} more`}`;
}

/** Compares the routes of all changed services at once, because a URL can move from one service to another. */
function* listOpenedRoutes({ before: view, changed }: Transition): Pausable<readonly Loss[]> {
  const routed = changed.filter(({ before, after }) => getRoutes(before).length + getRoutes(after).length > 0);
  const owners = new Map<Labels, string>();
  for (const { name, before, after } of routed)
    for (const service of [before, after]) if (service !== undefined) owners.set(service.spec.Labels, name);
  const sharers = new Set(
    yield* flatMapPausably(routed, ({ before, after }) => {
      const spec = (after ?? before)?.spec;
      return spec === undefined ? [] : listUrlSharers(view, before, spec).filter((labels) => !owners.has(labels));
    }),
  );
  const old = yield* flatMapPausably(routed, listPreviousRoutes);
  const updated = yield* flatMapPausably(routed, ({ after }) => listLabeledRoutes(after?.spec.Labels ?? {}));
  const others = yield* flatMapPausably(sharers, listLabeledRoutes);
  const weakened = yield* listWeakenedUrlsPausably(old, updated, others);
  if (weakened.length === 0) return [];
  const settings = indexAccessSettings([...updated, ...others]);
  // A route can have 100 hosts, so each route reports only its first URL for the same cause.
  const bySource = Map.groupBy(weakened, ({ source }) => source);
  return yield* flatMapPausably(bySource, ([source, urls]) => {
    const openings = urls.flatMap(({ host, path, fallback, keys }) => {
      const successors = findAccessSources(settings, fallback, host);
      const Service = owners.get(source.labels) ?? owners.get(fallback.labels);
      return keys.flatMap((key) => {
        const successor = successors.get(key);
        // Other passwords or another sign-in service still restrict the route.
        if (successor !== undefined && key !== "allow") return [];
        const added = listOutside(successor?.route.allow ?? [], source.route.allow ?? []).filter(isWide);
        if (successor?.route.allow !== undefined && added.length === 0) return [];
        return [{ url: path === "/" ? host : host + path, key, added, Service }];
      });
    });
    const causes = Map.groupBy(openings, ({ key, added }) => [key, ...added].join("+"));
    return [...causes].flatMap(([cause, [first, ...more]]): readonly Loss[] => {
      if (first === undefined) return [];
      const { url, key, added, Service } = first;
      const subject = describeOpening(Service, url, more.length);
      const Message =
        added.length === 0
          ? `${subject}, which is protected by ${key}: to keep the protection, set ${key} on the route that serves it`
          : `${subject} to ${added.join(", ")}: to keep the protection, restore the allow list`;
      return [
        {
          Kind: "access",
          Name: toLossName("access", `${url}+${cause}`),
          ...(Service !== undefined && { Service }),
          Message,
        },
      ];
    });
  });
}

/**
 * Returns the service's previous routes, as if they already had the hosts that the write adds. A new or renamed host
 * leads to the same pages, so it needs the restrictions that all previous hosts of its route had.
 */
function listPreviousRoutes({ before, after }: ServiceTransition): readonly LabeledRoute[] {
  const old = listLabeledRoutes(before?.spec.Labels ?? {});
  const known = new Set(old.flatMap(({ route }) => route.hosts));
  const aliases = getRoutes(after).flatMap(({ name, port, hosts }) => {
    const previous = old.find(({ route }) => route.name === name && route.port === port)?.route;
    const added = hosts.filter((host) => !known.has(host));
    return previous === undefined || added.length === 0 ? [] : [{ previous, added }];
  });
  return old.map(({ labels, route }) => {
    const added = aliases
      .filter(
        ({ previous }) => previous.port === route.port && previous.hosts.every((host) => route.hosts.includes(host)),
      )
      .flatMap((alias) => alias.added);
    return {
      labels,
      route: added.length === 0 ? route : { ...route, hosts: [...new Set([...route.hosts, ...added])] },
    };
  });
}

function listOpenedPorts({ name, before, after }: ServiceTransition): readonly Loss[] {
  if (before === undefined || after === undefined) return [];
  const [old, next] = [before, after].map(({ spec }) => parsePublishOn(spec.Labels));
  const published = new Set(before.spec.EndpointSpec?.Ports?.map(({ TargetPort }) => TargetPort));
  const ports = (after.spec.EndpointSpec?.Ports ?? [])
    .map((port) => port.TargetPort)
    .filter((port) => published.has(port));
  if (old === undefined || ports.length === 0) return [];
  const added = listOutside(next ?? ["all"], old);
  if (added.length === 0) return [];
  const Message = `service ${name} publishes port ${[...new Set(ports)].join(", ")} on ${next === undefined ? "all addresses" : added.join(", ")} instead of only ${old.join(", ")}: to keep the restriction, restore the address of the port, or the label ${publishOnLabel}`;
  return [{ Kind: "access", Name: toLossName("access", [name, "ports", ...added].join("+")), Service: name, Message }];
}

/** Adding the address or the subnet of one more person or office is routine, and leaves the URL restricted. */
function isWide(block: string): boolean {
  return (parseIpRange(block)?.prefix ?? 0) < (block.includes(":") ? 64 : 24);
}

/** Returns the addresses and subnets that are within none of the `allowed` blocks. */
function listOutside(blocks: readonly string[], allowed: readonly string[]): readonly string[] {
  const ranges = allowed.flatMap((block) => parseIpRange(block) ?? []);
  return blocks
    .map((block) => block.trim())
    .filter((block) => {
      const own = parseIpRange(block);
      return !own || !ranges.some((range) => range.prefix <= own.prefix && isInRange(`${own.address}`, range));
    });
}
