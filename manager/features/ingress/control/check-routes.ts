import { listNewReferences, proxyPorts } from "../../../../model/http/claims.ts";
import { decodeContent } from "../../../../model/http/file-content.ts";
import { ingressLabel, listIngressNodes } from "../../../../model/http/ingress-node.ts";
import { findBypassedPath } from "../../../../model/http/inherited-access.ts";
import { accessKeys, getRouteLabel, isRestriction } from "../../../../model/http/route.ts";
import { describeMissingAuthRoute, findAuthRoute } from "../../../../model/http/route-options.ts";
import { listLabeledRoutes, listWeakenedUrls } from "../../../../model/http/serving-route.ts";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import { getServiceSettings } from "../../../../model/labels/settings.ts";
import { isHostOrNoneNetwork } from "../../../../model/network/local.ts";
import { formatHostnames, isListening } from "../../../../model/node/description.ts";
import { isDownOrLocked } from "../../../../model/node/node.ts";
import type { Service } from "../../../../model/service/service.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { invalid } from "../../../../model/shared/error.ts";
import type { Draft } from "../../../store/draft.ts";
import { getNetworks } from "../../../store/index.ts";
import type { IndexedView } from "../../../store/reads.ts";
import {
  findBlockingConflict,
  findReferencedSecretOrConfig,
  getRoutes,
  hasRoutes,
  listRouteConflicts,
  listUrlSharers,
} from "../../../store/routes.ts";
import { isRevisionStep, rejectNewRisk, type ServiceCheck } from "../../feature.ts";

/**
 * Validates the HTTP routes of a spec returned by `resolveSpec`, and returns warnings. Conflicts within a stack are
 * tolerated during a stack deploy, because a deploy updates one service at a time. Without this exception, a deploy
 * could not move a host to another service or change the host's `tls` setting.
 */
export function checkRoutes(draft: Draft, spec: ServiceSpec, check: ServiceCheck): readonly string[] {
  const { service, isRollback } = check;
  if (isRollback === true && check.isDeploy !== true && service !== undefined)
    requireSafeRollback(draft, service, spec);
  if (getServiceSettings(spec).routes.length === 0) return [];
  rejectExclusiveNetwork(draft, spec);
  requireMatchingCertificates(draft, spec, check);
  requireAuthRoutes(draft, spec, check);
  rejectNewRisk((each) => describeBypassedPath(draft, each, service), spec, check);
  const blockingConflict = check.isDeploy === true ? undefined : findBlockingConflict(draft, spec, check.service);
  if (blockingConflict !== undefined) throw invalid(blockingConflict);
  if (isRevisionStep(check)) return [];
  const [conflict] = listRouteConflicts(draft, spec, check.service);
  return [
    ...(conflict === undefined ? [] : [describeHandover(conflict)]),
    ...(getRoutes(check.service).length > 0 ? [] : listNodeWarnings(check.beforeRevision ?? draft)),
    ...(check.service ? listStaleProxyWarnings(draft, check.service, spec) : []),
  ];
}

function describeBypassedPath(draft: Draft, spec: ServiceSpec, service: Service | undefined): string | undefined {
  const { routes } = getServiceSettings(spec);
  if (!routes.some(({ path, hosts }) => path !== "/" && hosts.some((host) => host.startsWith("*")))) return undefined;
  const bypass = findBypassedPath(spec.Labels, listUrlSharers(draft, service, spec).flatMap(listLabeledRoutes));
  if (bypass === undefined) return undefined;
  const { host, source, route, key } = bypass;
  return `label ${getRouteLabel(source.name, key)} would not protect ${host}${source.path}, because the route of an exact host takes precedence over a wildcard: add ${host} to ${getRouteLabel(source.name, "host")}, or set ${getRouteLabel(route.name, key)} to "off"`;
}

/** A proxy keeps its last configuration while skeind is stopped or disconnected, and its node then counts as down. */
function listStaleProxyWarnings(draft: Draft, before: Service, after: ServiceSpec): readonly string[] {
  const changedLabel = getServiceSettings(after)
    .routes.flatMap(({ name }) => accessKeys.map((key) => getRouteLabel(name, key)))
    .find((label) => isRestriction(after.Labels[label]) && after.Labels[label] !== before.spec.Labels[label]);
  const nodes = changedLabel === undefined ? [] : listIngressNodes(draft).filter(isDownOrLocked);
  if (nodes.length === 0) return [];
  return [
    `label ${changedLabel} does not apply yet on nodes that are down or locked, whose proxies may still serve requests: reconnect ${formatHostnames(nodes)}, or block ports ${proxyPorts.http} and ${proxyPorts.https} there`,
  ];
}

/** Returns the protected URLs that a less restricted route would serve if the service had this spec. */
function listWeakenedBy(draft: Draft, service: Service, spec: ServiceSpec): ReturnType<typeof listWeakenedUrls> {
  const others = listUrlSharers(draft, service, spec).flatMap(listLabeledRoutes);
  return listWeakenedUrls(listLabeledRoutes(service.spec.Labels), listLabeledRoutes(spec.Labels), others);
}

/** A rollback changes one service, so it cannot undo a deploy that has moved a URL between two services. */
function requireSafeRollback(draft: Draft, service: Service, spec: ServiceSpec): void {
  const exposed = listWeakenedBy(draft, service, spec).find(
    ({ source, current, fallback }) =>
      source.labels !== service.spec.Labels || (fallback.labels !== spec.Labels && fallback !== current),
  );
  const cause =
    findBlockingConflict(draft, spec, service)?.split("; use ")[0] ??
    (exposed && `${exposed.host}${exposed.path} would move to a service that lacks its access restrictions`);
  if (cause === undefined) return;
  const restoreAll =
    spec.Labels[stackLabel] === undefined
      ? "To restore the routes, change the labels of both services"
      : "To restore the routes too, use skein stack rollback, or deploy the earlier compose file";
  throw invalid(
    `${cause}, so service ${spec.Name} was not rolled back. ${restoreAll}. To restore only the image, run: skein service update --image ${spec.TaskTemplate.ContainerSpec.Image} ${spec.Name}`,
  );
}

/** Turns a conflict into a notice without a fix, because the deploy may be about to update or remove the other service. */
function describeHandover(conflict: string): string {
  const [cause = conflict] = conflict.replace("is already in use by", "is also routed to").split("; use ");
  return `${cause}. The older of the two services gets the requests until one of them is updated or removed, unless only the newer route is protected`;
}

/** A deploy may create a service of its own stack later. Until then, the proxies report the route and deny its requests. */
function requireAuthRoutes(draft: Draft, spec: ServiceSpec, { service, isDeploy }: ServiceCheck): void {
  const { routes } = getServiceSettings(spec);
  for (const { name, options: { forwardAuth } = {} } of routes) {
    const label = getRouteLabel(name, "forward-auth");
    if (forwardAuth === undefined || spec.Labels[label] === service?.spec.Labels[label]) continue;
    if (isDeploy === true && forwardAuth.serviceName.startsWith(`${spec.Labels[stackLabel]}_`)) continue;
    const other = draft.serviceByName(forwardAuth.serviceName);
    const otherRoutes = other?.spec.Name === forwardAuth.serviceName ? getRoutes(other) : [];
    if (findAuthRoute(spec.Name === forwardAuth.serviceName ? routes : otherRoutes, forwardAuth) === undefined)
      throw invalid(`label ${label}: ${describeMissingAuthRoute(forwardAuth)}`);
  }
}

function rejectExclusiveNetwork(draft: Draft, spec: ServiceSpec): void {
  const network = getNetworks({ spec })
    .map(({ Target }) => draft.get("network", Target))
    .find(isHostOrNoneNetwork);
  if (network === undefined) return;
  throw invalid(
    `HTTP routes (skein.http.* labels) cannot reach tasks on network ${network.spec.Name}: use an overlay network, or no network`,
  );
}

function requireMatchingCertificates(draft: Draft, spec: ServiceSpec, { service, context }: ServiceCheck): void {
  for (const reference of listNewReferences(getServiceSettings(spec).routes, getRoutes(service))) {
    const secret = reference.use === "tls" ? findReferencedSecretOrConfig(draft, reference) : undefined;
    const problem = secret && context.findCertificateProblem?.(decodeContent(secret.spec), reference.hosts);
    if (problem !== undefined) throw invalid(`label ${reference.label}: secret ${reference.name} ${problem}`);
  }
}

function listNodeWarnings(draft: IndexedView): readonly string[] {
  const nodes = listIngressNodes(draft);
  // Check for port conflicts only if no route exists yet. Once a route exists, the proxies themselves listen on the
  // ports, and each proxy reports its own failure to bind them.
  const nodesWithPortConflict = hasRoutes(draft)
    ? []
    : nodes.filter((node) => Object.values(proxyPorts).some((port) => isListening(node, port)));
  const warnings: string[] = [];
  if (nodes.length === 0) warnings.push(`no node serves routes: check the nodes' ${ingressLabel} labels`);
  if (nodesWithPortConflict.length > 0) {
    warnings.push(
      `a host process on ${formatHostnames(nodesWithPortConflict)} uses port ${proxyPorts.http} or ${proxyPorts.https}, so routes are not served there: stop the process, or set the node label ${ingressLabel}=false`,
    );
  }
  return warnings;
}
