import type { Instant } from "../../../../base/clock.ts";
import type { RouteCertificate, RouteStatus, RouteSummary } from "../../../../model/api/route-responses.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { getAuthServiceState, groupByAuthService } from "../../../../model/http/auth-service.ts";
import { getCoveringWildcard } from "../../../../model/http/claims.ts";
import { getInheritedAccess, type Inheritance } from "../../../../model/http/inherited-access.ts";
import { describeKeptAccess, listKeptLabels } from "../../../../model/http/kept-access.ts";
import {
  accessKeys,
  getRouteId,
  getRouteLabel,
  type HttpRoute,
  isRestriction,
  routeKeys,
} from "../../../../model/http/route.ts";
import { describeMissingAuthRoute } from "../../../../model/http/route-options.ts";
import { countReadyBackends, getClosedPorts, isRouteClosed } from "../../../../model/http/route-ports.ts";
import { getRouteUrls } from "../../../../model/http/route-url.ts";
import { getStackName } from "../../../../model/image/lookup.ts";
import { getServiceSettings } from "../../../../model/labels/settings.ts";
import { isStopped } from "../../../../model/labels/stopped.ts";
import { formatHostnames } from "../../../../model/node/description.ts";
import { getServingService } from "../../../../model/release/hold.ts";
import type { Service } from "../../../../model/service/service.ts";
import { isUnconfirmed, selectBackends } from "../../../../model/task/backends.ts";
import { failsReadyCheck, getUnreadyCheckName } from "../../../../model/task/checks.ts";
import { type ClosedPorts, describeClosedPorts } from "../../../../model/task/closed-ports.ts";
import { isRunning, type Task } from "../../../../model/task/task.ts";
import { countRunning, findTaskProblems } from "../../../problems/task-problem.ts";
import { type CertificateState, getIssuerName, listRouteCertificates } from "./certificates.ts";
import { checkCertificate, checkProxies, checkRejections, checkRequests } from "./problems.ts";
import { ProxyReports } from "./proxies.ts";

/**
 * The maximum number of proxy problems to report. Every route repeats these problems, so the response would become very
 * large if the proxy failed on many nodes.
 */
const maxProxyProblems = 5;

/** The keys that have no field of their own in a summary. */
const listedKeys = routeKeys.filter((key) => !["host", "port", "path", "tls", "redirect-from"].includes(key));

/** Describes the routes of these services. Inherited options can differ by host: `host` selects one, instead of the first. */
export function summarizeRoutes(
  view: View,
  services: readonly Service[],
  now: Instant,
  host = "",
): readonly RouteSummary[] {
  const routedServices = services.filter(({ spec }) => getServiceSettings(spec).routes.length > 0);
  if (routedServices.length === 0) return [];
  const reports = new ProxyReports(view);
  const proxyProblems = checkProxies(view, reports, now).slice(0, maxProxyProblems);
  const staleProblems =
    reports.staleNodes.length === 0
      ? []
      : [
          `Route changes do not reach nodes that are down or locked, whose proxies may still serve an earlier configuration: reconnect or unlock ${formatHostnames(reports.staleNodes)}`,
        ];
  const protectedServices = groupByAuthService(view.services());
  const access = getInheritedAccess(view.services());
  const hostNames = [host, getCoveringWildcard(host)];
  const usedByOtherStacks = view.hiddenAuth?.listUsedServices();
  return routedServices.flatMap((service) => {
    const protectedNames = protectedServices.get(service.spec.Name);
    const { routes } = getServiceSettings(service.spec);
    const tasks = [...view.tasksOfService(service.id)];
    const desired = isStopped(service.spec) ? 0 : countRunning(view, service, tasks).desired;
    const unconfirmed = describeUnconfirmedBackends(service, tasks);
    return routes.map((route): RouteSummary => {
      const ready = countReadyBackends(service, route, tasks);
      const authProblem = findAuthProblem(view, route);
      const portProblems = listPortProblems(service, route, tasks);
      const isMissingTasks =
        route.maintenance === undefined && portProblems.length === 0 && ready < Math.max(desired, 1);
      const taskProblems = isMissingTasks && unconfirmed.length === 0 ? describeMissingTasks(view, service, now) : [];
      const certificates = listRouteCertificates(view, routes, route);
      const certificateProblems = certificates.flatMap((state) => checkCertificate(service, state, now));
      const requestProblems = checkRequests(reports, service, route);
      const problems = [
        ...requestProblems,
        ...certificateProblems,
        ...checkRejections(reports, service, route),
        ...proxyProblems,
      ];
      const isServed = reports.isServed(service.id, route);
      const isLoadingUsers = reports.isLoadingUsers(service.id, route);
      const keptLabels = listKeptLabels(service).filter((label) =>
        accessKeys.some((key) => label === getRouteLabel(route.name, key)),
      );
      const groups = access.list(service.spec, route);
      const inherited = groups.find(({ hosts }) => hosts.some((each) => hostNames.includes(each))) ?? groups[0];
      const options = listOptions(service, route, inherited);
      return {
        ID: getRouteId(service.id, route),
        Name: route.name,
        ServiceID: service.id,
        ServiceName: service.spec.Name,
        Stack: getStackName(service.spec.Labels),
        URLs: getRouteUrls(route),
        RedirectFrom: route.redirectFrom,
        Port: route.port,
        TLS: route.tls.kind,
        ...(options.length > 0 && { Options: Object.fromEntries(options) }),
        ReadyBackends: ready,
        DesiredBackends: desired,
        Certificates: certificates.map((state) => ({
          ...convertCertificate(state),
          ...(checkCertificate(service, state, now).length > 0 && { HasProblem: true as const }),
        })),
        Status: getStatus({
          isInMaintenance: route.maintenance !== undefined || inherited?.isClosed === true,
          hasFailed:
            !isServed ||
            (authProblem !== undefined && desired > 0) ||
            certificateProblems.some(({ level }) => level === "error"),
          isPending: isLoadingUsers || certificates.some(({ validity }) => validity === undefined),
          hasBackends: ready > 0,
          isFailing: requestProblems.length > 0,
          hasProblems:
            problems.length + staleProblems.length + taskProblems.length > 0 ||
            portProblems.some(({ isOverdue, wasOpen }) => isOverdue === true || wasOpen === true),
        }),
        ...(!isServed && { IsUnserved: true }),
        ...(isLoadingUsers && { IsLoadingUsers: true }),
        ...(authProblem !== undefined && { AuthProblem: authProblem }),
        ...(protectedNames !== undefined && { ProtectedServices: [...protectedNames].sort() }),
        ...(usedByOtherStacks?.has(service.spec.Name) === true && { ProtectsOtherStacks: true }),
        Problems: [
          ...(authProblem === undefined || problems.some(({ cause }) => cause.endsWith(authProblem))
            ? []
            : [`Forward authentication for ${route.hosts[0]} is unavailable: ${authProblem}`]),
          ...(isLoadingUsers
            ? [
                `The users in secret ${route.authSecretName} cannot log in yet: the proxy is loading the secret, which takes one password hash per user`,
              ]
            : []),
          ...(keptLabels.length === 0 ? [] : [`For ${route.hosts[0]}, ${describeKeptAccess(keptLabels)}`]),
          ...portProblems.map(
            (closed) => `A task of ${service.spec.Name} is not ready: ${describeClosedPorts(closed)}`,
          ),
          ...taskProblems,
          ...problems.map(({ title, cause }) => `${title}: ${cause}`),
          ...staleProblems,
          ...unconfirmed,
        ],
      };
    });
  });
}

/** Returns the reasons why a route has fewer backends than it should. A task that is starting normally needs no reason. */
function describeMissingTasks(view: View, service: Service, now: Instant): readonly string[] {
  const { Name: name, Mode } = service.spec;
  if (isStopped(service.spec)) return [`${name} is stopped`];
  if (Mode.Replicated?.Replicas === 0) return [`${name} is scaled to 0 replicas`];
  const problems = findTaskProblems(view, getServingService(service), now, []);
  const unready = [...view.tasksOfService(service.id)].find((task) => isRunning(task) && failsReadyCheck(task));
  return [
    ...problems.map(({ title, cause }) => `${title}: ${cause}`),
    ...(unready
      ? [`A task of ${name} fails its ${getUnreadyCheckName(unready)}: ${unready.status.checks?.ready?.output}`]
      : []),
  ];
}

function describeUnconfirmedBackends(service: Service, tasks: readonly Task[]): readonly string[] {
  return selectBackends(service, tasks).some(isUnconfirmed)
    ? [`${service.spec.Name} cannot be confirmed as running, because its node is down; requests still go to that node`]
    : [];
}

function listOptions(
  { spec }: Service,
  route: HttpRoute,
  inherited: Inheritance | undefined,
): readonly (readonly [key: string, value: string])[] {
  return listedKeys.flatMap((key) => {
    if (key === "maintenance" && inherited?.isClosed === true) return [[key, "true"] as const];
    const accessKey = accessKeys.find((each) => each === key);
    const source = (accessKey && inherited?.sources.get(accessKey)) ?? { labels: spec.Labels, route };
    const value = source.labels[getRouteLabel(source.route.name, key)];
    return value === undefined || (accessKey !== undefined && !isRestriction(value)) ? [] : [[key, value] as const];
  });
}

/** Returns the reason why the route's authentication service cannot respond to checks. */
function findAuthProblem(view: View, { options: { forwardAuth } = {} }: HttpRoute): string | undefined {
  if (forwardAuth === undefined) return undefined;
  const { serviceName } = forwardAuth;
  if (view.hiddenAuth?.isHidden(serviceName) === true) {
    return view.hiddenAuth.isReady(forwardAuth)
      ? undefined
      : `service ${serviceName} of another stack cannot respond: ask an administrator to check that service`;
  }
  switch (getAuthServiceState(view, forwardAuth)) {
    case "ready":
      return undefined;
    case "missing":
      return describeMissingAuthRoute(forwardAuth);
    case "maintenance":
      return `the route of service ${serviceName} is in maintenance mode: remove its maintenance key`;
    case "no-tasks":
      return `service ${serviceName} has no ready task. Run: skein service explain ${serviceName}`;
  }
}

/** Returns at most one entry, because the replicas of a service usually have the same problem. */
function listPortProblems(service: Service, route: HttpRoute, tasks: readonly Task[]): readonly ClosedPorts[] {
  const all = tasks.flatMap((task) => (isRouteClosed(service, route, task) && getClosedPorts(service, task)) || []);
  const worst = all.find(({ isOverdue }) => isOverdue) ?? all[0];
  return worst === undefined ? [] : [worst];
}

function getStatus(
  state: Readonly<
    Record<"hasFailed" | "isPending" | "isInMaintenance" | "hasBackends" | "isFailing" | "hasProblems", boolean>
  >,
): RouteStatus {
  if (state.hasFailed) return "failed";
  if (state.isPending) return "pending";
  if (state.isInMaintenance) return "maintenance";
  if (!state.hasBackends) return "no-backends";
  if (state.isFailing) return "failing";
  return state.hasProblems ? "degraded" : "ready";
}

export function convertCertificate({ name, validity, chain, failure }: CertificateState): RouteCertificate {
  const issuer = chain === undefined ? undefined : getIssuerName(chain);
  return {
    Name: name,
    ...(validity && { NotAfter: new Date(validity.notAfter).toISOString() }),
    ...(issuer !== undefined && { Issuer: issuer }),
    ...(failure && {
      Failure: {
        Code: failure.code,
        Message: failure.message,
        ...(failure.retryAt > failure.at && { RetryAt: new Date(failure.retryAt).toISOString() }),
      },
    }),
  };
}
