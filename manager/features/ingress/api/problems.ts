import type { Instant } from "../../../../base/clock.ts";
import type { Problem } from "../../../../model/api/live.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { ingressLabel } from "../../../../model/http/ingress-node.ts";
import { getRouteId, type HttpRoute } from "../../../../model/http/route.ts";
import { getServiceSettings } from "../../../../model/labels/settings.ts";
import { getNodeArgument } from "../../../../model/node/argument.ts";
import { formatHostnames, getHostname } from "../../../../model/node/description.ts";
import type { Node } from "../../../../model/node/node.ts";
import type { Service } from "../../../../model/service/service.ts";
import { listVisibleServices } from "../../../api/rows.ts";
import { type CertificateState, listServiceCertificates, type Validity } from "./certificates.ts";
import { ProxyReports } from "./proxies.ts";

/** Skein cannot renew a certificate from a secret, so its owner needs time to get a new one. */
const customCertificateWarningMs = 14 * 24 * 3_600_000;
const maxListedNodes = 3;

/** Reports failed certificate orders and expiring certificates for a service's HTTP routes. */
export function findRouteCertificateProblems(view: View, service: Service, now: Instant): readonly Problem[] {
  const { routes } = getServiceSettings(service.spec);
  return listServiceCertificates(view, routes).flatMap((state) => checkCertificate(service, state, now));
}

/** Reports proxies that are not running, routes and certificates that a proxy has rejected, and failing routes. */
export function findProxyProblems(view: View): readonly Problem[] {
  const services = listVisibleServices(view).filter(({ spec }) => getServiceSettings(spec).routes.length > 0);
  if (services.length === 0) return [];
  const reports = new ProxyReports(view);
  const since = services.reduce((first, { meta }) => Math.min(first, meta.updatedAt), Number.POSITIVE_INFINITY);
  return [
    ...checkProxies(view, reports, since),
    ...services.flatMap((service) =>
      getServiceSettings(service.spec).routes.flatMap((route) => [
        ...checkRejections(reports, service, route),
        ...checkRequests(reports, service, route),
      ]),
    ),
  ];
}

/** Returns the problems that affect every route. */
export function checkProxies(view: View, reports: ProxyReports, since: Instant): readonly Problem[] {
  const { nodes, failedNodes, staleNodes } = reports;
  if (nodes.length > 0) return failedNodes.map(describeFailedProxy);
  const allNodes = [...view.nodes()];
  const spare = allNodes.find(({ status }) => status.state === "ready");
  const label = spare && `skein node update --label-add ${ingressLabel}=true ${getNodeArgument(spare, allNodes)}`;
  return [
    {
      id: "ingress-nodes",
      level: "error",
      about: { kind: "swarm", id: "", name: "ingress" },
      title: "No node serves the HTTP routes",
      cause:
        staleNodes.length === 0
          ? `the label ${ingressLabel} excludes every node`
          : `every ingress node is down: bring ${formatHostnames(staleNodes)} back${label ? ", or select another node" : ""}`,
      since: Math.max(since, ...staleNodes.map(({ status }) => status.downSince ?? 0)),
      command: label ?? "skein node ls",
    },
  ];
}

function describeFailedProxy(node: Node): Problem {
  const name = getHostname(node);
  return {
    id: `proxy/${node.id}`,
    level: "error",
    about: { kind: "node", id: node.id, name },
    title: `The HTTP proxy on ${name} is not running`,
    cause: node.description?.proxy?.error ?? "",
    since: node.meta.updatedAt,
    command: "skein route ls",
  };
}

export function checkRejections(reports: ProxyReports, service: Service, route: HttpRoute): readonly Problem[] {
  const rejections = reports.listRejections(service.id, route);
  const [first] = rejections;
  if (first === undefined) return [];
  const names = [...new Set(rejections.map(({ node }) => getHostname(node)))].sort();
  const subject = first.kind === "route" ? `the route for ${route.hosts[0]}` : `the certificate for ${first.id}`;
  return [
    {
      ...describeService(service),
      id: `route/${getRouteId(service.id, route)}`,
      level: "error",
      title: `The proxy on ${names.length > maxListedNodes ? `${names.length} nodes` : names.join(", ")} rejected ${subject}`,
      cause: first.reason,
      reporter: first.node.id,
      since: service.meta.updatedAt,
    },
  ];
}

export function checkRequests(reports: ProxyReports, service: Service, route: HttpRoute): readonly Problem[] {
  const failures = reports.listFailures(service.id, route);
  const [first] = failures;
  if (first === undefined) return [];
  const nodes = reports.nodes.length > 1 ? ` through ${formatHostnames(failures.map(({ node }) => node))}` : "";
  return [
    {
      ...describeService(service),
      id: `requests/${getRouteId(service.id, route)}`,
      level: "error",
      state: "requests failing",
      title: `Requests to ${route.hosts[0]}${route.path === "/" ? "" : route.path} are failing`,
      cause: `most requests${nodes} get ${first.reason}`,
      reporter: first.node.id,
      since: first.since,
      command: `skein route logs ${service.spec.Name}`,
      action: { kind: "requests" },
    },
  ];
}

/** Reports a problem with a certificate. The warning becomes an error when the certificate expires. */
export function checkCertificate(service: Service, state: CertificateState, now: Instant): readonly Problem[] {
  const found = describeCertificateProblem(state, now);
  if (found === undefined) return [];
  const level = state.validity !== undefined && now < state.validity.notAfter ? "warning" : "error";
  const id = `certificate/${service.id}/${state.source}/${state.name}`;
  return [{ ...describeService(service), id, level, since: service.meta.updatedAt, ...found }];
}

function describeCertificateProblem(
  { source, name, validity, failure }: CertificateState,
  now: Instant,
): (Pick<Problem, "title" | "cause"> & { readonly since?: Instant }) | undefined {
  const subject = source === "secret" ? `certificate in secret ${name}` : `certificate for ${name}`;
  const failed = failure && { cause: failure.message, since: failure.at };
  const replacementHint =
    "store a valid certificate chain and its private key in a new secret, and deploy the service again";
  if (validity === undefined) {
    if (source === "secret") return { title: `Failed to read the ${subject}`, cause: replacementHint };
    return failed && { title: `Failed to obtain a ${subject}`, ...failed };
  }
  const expiry = `${now < validity.notAfter ? "expires" : "expired"} on ${new Date(validity.notAfter).toISOString().slice(0, 10)}`;
  if (failed !== undefined) return { title: `Failed to renew the ${subject}, which ${expiry}`, ...failed };
  const since = validity.notAfter - getExpiryWarningMs(source, validity);
  if (now < since) return undefined;
  return {
    title: `The ${subject} ${expiry}`,
    cause: source === "secret" ? replacementHint : "its renewal is overdue",
    since,
  };
}

/**
 * Returns how early to warn before a certificate expires. Skein renews a certificate when a third of its lifetime
 * remains, so the renewal is overdue if only a sixth remains.
 */
function getExpiryWarningMs(source: CertificateState["source"], { notBefore, notAfter }: Validity): number {
  const lifetimeMs = notAfter - notBefore;
  if (source === "secret") return Math.min(customCertificateWarningMs, lifetimeMs / 3);
  // After a jump of the clock, an internal certificate also covers the skipped time.
  return Math.min(lifetimeMs, source === "internal" ? 90 * 24 * 3_600_000 : lifetimeMs) / 6;
}

function describeService({ id, spec: { Name: name } }: Service): Pick<Problem, "about" | "command"> {
  return { about: { kind: "service", id, name }, command: `skein service explain ${name}` };
}
