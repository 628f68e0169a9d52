import type { View } from "../../../../model/cluster/view.ts";
import { toAssignedRoute } from "../../../../model/http/assigned-route.ts";
import type { IssuedCertificate } from "../../../../model/http/certificate.ts";
import { listRouteReferences, type RouteReference } from "../../../../model/http/claims.ts";
import { decodeContent } from "../../../../model/http/file-content.ts";
import type { InheritedAccess } from "../../../../model/http/inherited-access.ts";
import { getProxyFileId, type ProxyFileItem, type RoutesItem } from "../../../../model/http/proxy-items.ts";
import {
  findFallbackPort,
  getTaskPort,
  isRouteClosed,
  selectRouteTasks,
  withServingBackendSettings,
} from "../../../../model/http/route-ports.ts";
import { getServiceSettings } from "../../../../model/labels/settings.ts";
import type { SecretOrConfigSpec } from "../../../../model/service/secret.ts";
import type { Service } from "../../../../model/service/service.ts";
import { listDnsOnlyTasks, routesToPrimary, selectBackends } from "../../../../model/task/backends.ts";
import { compareByAddress, toBackends } from "../../../assign/shared-items.ts";
import { getRoutes } from "../../../store/routes.ts";
import { listRequiredCertificates } from "../acme/required-certificates.ts";

interface RouteItems {
  readonly item: RoutesItem;
  /** The files that the routes use, by ID. */
  readonly files: ReadonlyMap<string, ProxyFileItem>;
}

/** Builds the assignments for the HTTP routes of one service. */
export function buildRouteItems(
  view: View,
  service: Service,
  access: InheritedAccess,
  findSpec: (reference: RouteReference) => SecretOrConfigSpec | undefined,
): RouteItems {
  const files = new Map<string, ProxyFileItem>();
  const certificates: RoutesItem["certificates"][number][] = [];
  const routes = getRoutes(service);
  for (const { id, host } of listRequiredCertificates(view, routes)) {
    const issued = view.certificate(id)?.issued;
    if (issued === undefined) continue;
    const file = getCertificateFile(id, issued);
    files.set(file.id, file);
    certificates.push({ host, fileId: file.id });
  }
  for (const reference of listRouteReferences(routes)) {
    const spec = findSpec(reference);
    if (spec === undefined) continue; // A missing file fails only its own route.
    const fileId = getProxyFileId(reference.kind, reference.name);
    files.set(fileId, { kind: "proxyFile", id: fileId, content: decodeContent(spec) });
    if (reference.use === "tls") certificates.push(...reference.hosts.map((host) => ({ host, fileId })));
  }
  return { item: { ...buildRoutes(view, service, access), certificates }, files };
}

const certificateFiles = new WeakMap<IssuedCertificate, ProxyFileItem>();

/** Returns the same item while the certificate is unchanged, so that it is not encoded again when a task changes. */
function getCertificateFile(id: string, issued: IssuedCertificate): ProxyFileItem {
  const file = certificateFiles.get(issued) ?? {
    kind: "proxyFile",
    id: getProxyFileId("certificate", id),
    content: `${issued.chain}\n${issued.key}`,
  };
  certificateFiles.set(issued, file);
  return file;
}

function buildRoutes(view: View, service: Service, access: InheritedAccess): Omit<RoutesItem, "certificates"> {
  const { id, meta, spec } = service;
  const allTasks = [...view.tasksOfService(id)];
  const routes = getRoutes(service).flatMap((route) => {
    const backends = selectRouteTasks(service, route, allTasks)
      .flatMap((task) => {
        // The proxies track a port that was open before themselves, so they use it again even if there is no leader.
        const isUsable = task.status.closedPorts?.wasOpen === true || !isRouteClosed(service, route, task);
        const port = isUsable ? getTaskPort(service, route, task) : findFallbackPort(service, route, task);
        return port === undefined ? [] : toBackends(view, task, port);
      })
      .map(({ taskId, address, port }) => ({ taskId, address, port }))
      .sort(compareByAddress);
    return access
      .apply(spec, withServingBackendSettings(service, route))
      .map((part) => ({ ...toAssignedRoute(part), backends }));
  });
  const replicas =
    spec.Mode.Replicated === undefined
      ? Math.max(1, selectBackends(service, allTasks).length)
      : (spec.Mode.Replicated.Replicas ?? 1);
  const secondaries = routesToPrimary(service, allTasks)
    ? listDnsOnlyTasks(service, allTasks).flatMap(({ gatewayAddress }) => gatewayAddress ?? [])
    : [];
  return {
    kind: "routes",
    serviceId: id,
    serviceName: spec.Name,
    createdAt: meta.createdAt,
    version: meta.version,
    replicas: getServiceSettings(spec).isStopped ? 0 : replicas,
    routes,
    ...(secondaries.length > 0 && { secondaries: secondaries.sort() }),
  };
}
