import type { SuspendedWork } from "../../../model/cluster/backup.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ManagerFeature } from "../feature.ts";
import { createCertificateController } from "./acme/io/certificate-controller.ts";
import { checkRouteHosts, listOutageWarnings } from "./api/host-check.ts";
import { ProxyPart } from "./assign/proxy-part.ts";
import { checkRoutes } from "./control/check-routes.ts";
import { commands } from "./control/commands.ts";
import { createPlaceholderController } from "./io/placeholder-controller.ts";
import { createPublicDnsController } from "./public-dns/io/controller.ts";

export const managerFeature: ManagerFeature = {
  commands,
  createControllers: (port) => [
    createCertificateController(port),
    createPublicDnsController(port),
    createPlaceholderController(port),
  ],
  assignments: { createProxy: (view, guard) => new ProxyPart(view, guard) },
  checkService: checkRoutes,
  checkCluster: checkRouteHosts,
  listOutageWarnings,
  findWorkToSuspend,
};

function findWorkToSuspend(view: View): SuspendedWork | undefined {
  const orders = usesAcme(view) ? ({ SuspendedOrders: true } as const) : undefined;
  return view.ingress()?.settings.dnsNames === undefined ? orders : { ...orders, SuspendedDns: true };
}

function usesAcme(view: View): boolean {
  const hasAutoRoute = ({ spec }: Service): boolean =>
    getServiceSettings(spec).routes.some(({ tls }) => tls.kind === "auto");
  return view.ingress()?.acmeAccount !== undefined || [...view.services()].some(hasAutoRoute);
}
