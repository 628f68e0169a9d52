import type { View } from "../../../model/cluster/view.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ManagerFeature } from "../feature.ts";
import { createCertificateController } from "./acme/io/certificate-controller.ts";
import { ProxyPart } from "./assign/proxy-part.ts";
import { checkRoutes } from "./control/check-routes.ts";
import { commands } from "./control/commands.ts";

export const managerFeature: ManagerFeature = {
  commands,
  createControllers: (port) => [createCertificateController(port)],
  assignments: { createProxy: (view, guard) => new ProxyPart(view, guard) },
  checkService: checkRoutes,
  findWorkToSuspend: (view) => (usesAcme(view) ? { SuspendedOrders: true } : undefined),
};

function usesAcme(view: View): boolean {
  const hasAutoRoute = ({ spec }: Service): boolean =>
    getServiceSettings(spec).routes.some(({ tls }) => tls.kind === "auto");
  return view.ingress()?.acmeAccount !== undefined || [...view.services()].some(hasAutoRoute);
}
