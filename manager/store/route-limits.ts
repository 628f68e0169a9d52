import { sum } from "../../base/collections.ts";
import { getQuotaOwner } from "../../model/http/quota.ts";
import { isReservation } from "../../model/http/reservation.ts";
import { getAllHosts } from "../../model/http/route.ts";
import { getServiceSettings } from "../../model/labels/settings.ts";
import type { Service, SharedSpec } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { invalid } from "../../model/shared/error.ts";
import { referenceKey } from "./index.ts";
import type { IndexedView } from "./reads.ts";

interface RouteLimit {
  readonly subject: string;
  readonly max: number;
  readonly list: (spec: SharedSpec) => ReadonlySet<string>;
  readonly index: "host" | "routeReference";
  readonly toKey: (name: string) => string;
  readonly fix: string;
}

/** All stacks share the proxies, which load a certificate for each host and run a process for each password file. */
const limits: readonly RouteLimit[] = [
  {
    subject: "host names (labels skein.http.host and skein.http.redirect-from)",
    max: 1_000,
    list: getHostNames,
    index: "host",
    toKey: (name) => name,
    fix: "remove host names, or replace them with a wildcard such as *.example.com",
  },
  {
    subject: "password secrets (label skein.http.auth)",
    max: 32,
    list: (spec) => new Set(getServiceSettings(spec).routes.flatMap(({ authSecretName }) => authSecretName ?? [])),
    index: "routeReference",
    toKey: (name) => referenceKey("secret", name),
    fix: "use the same secret for several routes",
  },
];

/** Each update of a proxy processes all URLs of the cluster. This many take about a second of CPU time. */
const maxUrls = 100_000;
/** The count reads all routed services. Doing that for each ordinary service would make a large deploy quadratic. */
const uncheckedUrls = 10;

/**
 * Throws if the spec takes its stack beyond a limit. A stack that already exceeds the limit can
 * still be updated, but cannot grow.
 */
export function requireRoutesWithinLimits(view: IndexedView, spec: ServiceSpec, own: Service | undefined): void {
  const { routes } = getServiceSettings(spec);
  if (routes.length === 0) return;
  const owner = getQuotaOwner(spec);
  const isSameOwner = (service: Service): boolean => getQuotaOwner(service.spec) === owner;
  const storedUrls = own !== undefined && isSameOwner(own) ? countUrls(own.spec) : 0;
  if (countUrls(spec) > Math.max(storedUrls, uncheckedUrls)) {
    // A reservation repeats the URLs of a service, so reservations have their own count.
    const others = view
      .find("service", "trait", "routed")
      .filter(
        (other) => other.id !== own?.id && isSameOwner(other) && isReservation(other.spec) === isReservation(spec),
      );
    const count = countUrls(spec) + sum(others.map((other) => countUrls(other.spec)));
    if (count > maxUrls)
      throw invalid(
        `the routes of ${owner} would have ${count} URLs (combinations of a host and a path), but the limit is ${maxUrls}; replace host names with a wildcard such as *.example.com`,
      );
  }
  for (const { subject, max, list, index, toKey, fix } of limits) {
    const isKnown = (name: string): boolean =>
      view.has("service", index, toKey(name), (other) => !isSameOwner(other) || !list(other.spec).has(name));
    // The count can grow only with a name that the stack does not have yet.
    if ([...list(spec)].every(isKnown)) continue;
    const services = view.find("service", "trait", "routed").filter(isSameOwner);
    const countNames = (specs: readonly SharedSpec[]): number => {
      const names = new Set<string>();
      for (const each of specs) for (const name of list(each)) names.add(name);
      return names.size;
    };
    const count = countNames([spec, ...services.flatMap((other) => (other.id === own?.id ? [] : [other.spec]))]);
    if (count > max && count > countNames(services.map((other) => other.spec)))
      throw invalid(`the routes of ${owner} would have ${count} ${subject}, but the limit is ${max}; ${fix}`);
  }
}

function countUrls(spec: SharedSpec): number {
  return sum(getServiceSettings(spec).routes.map(({ hosts }) => hosts.length));
}

const hostNames = new WeakMap<SharedSpec, ReadonlySet<string>>();

/** Returns the hosts and wildcards of all routes of the service, including the hosts that only redirect. */
export function getHostNames(spec: SharedSpec): ReadonlySet<string> {
  const names = hostNames.get(spec) ?? new Set(getServiceSettings(spec).routes.flatMap(getAllHosts));
  hostNames.set(spec, names);
  return names;
}
